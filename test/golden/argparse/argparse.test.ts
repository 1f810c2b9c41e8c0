import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parseArgs } from '../../../src/cli/argparse/parse-args.ts';
import { kafkaFeaturesOptions as features } from '../../../src/cli/options/kafka-features.ts';
import { kafkaProducerPerfTestOptions as producerPerformance } from '../../../src/cli/options/kafka-producer-perf-test.ts';
import { ToolExit } from '../../../src/cli/tool/tool.ts';
import { repositoryPath } from '../../support/paths.ts';

const folder = repositoryPath('test/golden/argparse');

interface Answer {
  args: string[];
  exitCode: number;
  printsHelp: boolean;
  error: string;
}

/** Exit codes and errors of the Apache commands that use argparse4j. */
describe('a command line as argparse4j reads it', () => {
  for (const [name, spec] of [
    ['kafka-producer-perf-test', producerPerformance],
    ['kafka-features', features],
  ] as const) {
    const answers = JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8')) as Answer[];
    for (const { args, exitCode, printsHelp, error: message } of answers) {
      it(`${name} ${args.join(' ')}`, () => {
        assert.throws(
          () => parseArgs(spec, args),
          (error) => {
            assert.ok(error instanceof ToolExit, String(error));
            assert.equal(error.stdout !== '', printsHelp);
            assert.equal(
              (error.stderr.split('error:')[1] ?? '').replace(/\s/g, ''),
              message.replace(/\s/g, ''),
            );
            assert.equal(error.exitCode, exitCode);
            return true;
          },
        );
      });
    }
  }

  it('gives values with their defaults', () => {
    const needed = ['--topic=a', '--num-records', '5', '--throughput', '-1', '--record-size=10'];
    const values = parseArgs(producerPerformance, [...needed, '--producer-props', 'a=b', 'c=d', '--print-m']);
    assert.equal(values.required('topic'), 'a');
    assert.equal(values.number('throughput'), -1);
    assert.equal(values.text('payload-file'), undefined);
    assert.equal(values.text('payload-delimiter'), '\\n');
    assert.deepEqual(values.all('producer-props'), ['a=b', 'c=d']);
    assert.equal(values.has('print-metrics'), true);
    const upgrade = ['--bootstrap-server', 'x:1', 'upgrade', '--feature', 'a=1', '--feature', 'b=2'];
    assert.equal(parseArgs(features, upgrade).verb, 'upgrade');
    assert.deepEqual(parseArgs(features, upgrade).all('feature'), ['a=1', 'b=2']);
  });
});
