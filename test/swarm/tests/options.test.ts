import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { repositoryPath } from '../../support/paths.ts';
import { commandFor, readOptions } from '../options.ts';

describe('the command line of the simulation', () => {
  it('removes safety rules in the systems that use them, by a list or by repeated options', () => {
    const options = readOptions(['--without', 'noHoles,truncatesByEpoch', '--without', 'historyBeforeAck']);

    assert.deepEqual(options?.without, ['noHoles', 'truncatesByEpoch', 'historyBeforeAck']);
    assert.deepEqual(
      options.chosen.map(({ name }) => name),
      ['kafka-cluster', 'zookeeper-standalone', 'zookeeper-ensemble', 'zookeeper-reconfig'],
    );
  });

  it('selects one system by its exact name, and several by a prefix', () => {
    const chosen = (system: string) => readOptions(['--system', system])?.chosen.map(({ name }) => name);
    assert.deepEqual(chosen('streams'), ['streams']);
    assert.deepEqual(chosen('streams-all'), ['streams', 'streams-equivalence', 'streams-defaults']);
    assert.deepEqual(chosen('zookeeper'), chosen('zookeeper-all'));
  });

  it('accepts the examples of its documentation', () => {
    const page = readFileSync(repositoryPath('docs/internals/simulation.md'), 'utf8');
    const examples = page.match(/(?<=npm run sim -- |^\| `)--[^`\n]+/gm) ?? [];

    assert.ok(examples.length > 5);
    for (const example of [...examples, '--system streams --seed 28 --verbose'])
      assert.doesNotThrow(() => readOptions(example.split(' ')), example);
  });

  it('selects the server systems by one name', () => {
    const names = readOptions(['--system', 'servers'])?.chosen.map(({ name }) => name) ?? [];

    for (const name of ['kafka', 'kafka-cluster', 'zookeeper-ensemble'])
      assert.ok(names.includes(name), name);
    for (const name of ['recipes', 'kafka-handlers', 'clients-run']) assert.ok(!names.includes(name), name);
  });

  it('rejects an unknown rule, and lists the known ones', () => {
    assert.throws(
      () => readOptions(['--without', 'luck']),
      /unknown rule; choose from .*historyBeforeEpoch, .*truncatesByEpoch/,
    );
    assert.throws(() => readOptions(['--system', 'kafka', '--without', 'noHoles']), /does not use noHoles/);
  });

  it('tries only the rules that the systems use', () => {
    const rules = readOptions(['--search', '--system', 'kafka-all'])?.search ?? [];

    assert.ok(rules.includes('truncatesByEpoch'));
    assert.ok(!rules.includes('noHoles'));
  });

  it('searches only for the rules of --without', () => {
    assert.deepEqual(readOptions(['--search', '--without', 'noHoles'])?.search, ['noHoles']);
  });

  it('repeats a run with its removed rules', () => {
    const task = { system: 'kafka-cluster', seed: 3, steps: 1500 };

    assert.match(
      commandFor(task, ['truncatesByEpoch']),
      / --system kafka-cluster --seed 3 --steps 1500 --without truncatesByEpoch$/,
    );
  });
});
