import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { BuildCopy } from '../../mutation/build-copy.ts';
import { NAMED_MUTATIONS } from '../../mutation/named/index.ts';
import { type FailingSeed, mutatedSources, type NamedMutation } from '../../mutation/named/mutation.ts';
import { ensureBuilt } from '../../support/built.ts';
import { runTask } from '../run-task.ts';

describe('a named mutation', () => {
  let copy: BuildCopy;
  before(() => {
    ensureBuilt();
    copy = new BuildCopy();
  });
  after(() => copy.remove());

  function runNode(mutations: readonly NamedMutation[], ...args: string[]) {
    copy.restore();
    for (const [file, source] of mutatedSources(mutations)) copy.replace(file, source);
    const { stdout, stderr } = spawnSync(process.execPath, ['--import=./tools/test-engine.mjs', ...args], {
      cwd: copy.root,
      env: { ...process.env, STREAMKEEPER_SEEDS: 'all', NODE_TEST_CONTEXT: undefined },
      encoding: 'utf8',
      timeout: 240_000,
    });
    return stdout + stderr;
  }

  function violatedInvariant(mutation: NamedMutation, task: FailingSeed): string {
    const url = pathToFileURL(copy.compiled('test/swarm/run-task.ts'));
    const program = `import { runTask } from ${JSON.stringify(url)};
      console.log((await runTask(${JSON.stringify(task)})).failure?.invariant ?? 'nothing');`;
    return runNode([mutation], '--input-type=module', '--eval', program).trim();
  }

  for (const mutation of NAMED_MUTATIONS) {
    for (const { file, name, error, alsoWithout } of mutation.tests ?? []) {
      it(`${mutation.name} fails ${name} in ${file}`, () => {
        const output = runNode(
          NAMED_MUTATIONS.filter((each) => each === mutation || each.name === alsoWithout),
          '--test-reporter=tap',
          `--test-name-pattern=${name}`,
          copy.compiled(file),
        );
        const report = /^ *not ok .*?\n(.*?)^ *stack:/ms.exec(output)?.[1] ?? '';
        assert.match(report, /ERR_ASSERTION/, `no assertion failed:\n${report || output}`);
        assert.match(report, error);
      });
    }

    const { name, simulation } = mutation;
    if (simulation === undefined) continue;
    const { system, seed, steps, invariant } = simulation;
    it(`${name} violates "${invariant}" in ${system}, with a seed that otherwise passes`, async () => {
      const violated = violatedInvariant(mutation, simulation);
      const search = `npm run sim -- --search --without ${name} --system ${system} --steps ${steps}`;
      assert.equal(violated, invariant, `seed ${seed} violates ${violated}. Find a new seed with: ${search}`);
      const { failure } = await runTask(simulation);
      assert.equal(failure, undefined, failure?.text);
    });
  }
});
