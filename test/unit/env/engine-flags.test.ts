import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { builtUrl } from '../../support/built.ts';

/** Tunes V8 in a new process that reports this version of Node. Returns whether any flag changed, and V8's errors. */
function tuneAs(node: string, calls = 'tuneEngineForBroker(); keepYoungGenerationSmall();') {
  const program = `
    import { cachedDataVersionTag } from 'node:v8';
    import { collectYoungGenerationEarly, keepYoungGenerationSmall, tuneEngineForBroker } from '${builtUrl('src/env/node/processes.js')}';
    Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${node}' } });
    const before = cachedDataVersionTag();
    ${calls}
    process.stdout.write(cachedDataVersionTag() === before ? 'unchanged' : 'changed');`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
  return [String(stdout), String(stderr)];
}

it("V8 accepts a broker's flags", () => assert.deepEqual(tuneAs('24.0.0'), ['changed', '']));

it("a broker on an untested Node keeps V8's defaults", () =>
  assert.deepEqual(tuneAs('27.0.0'), ['unchanged', '']));

it('the young generation is collected early only on Node 26', () => {
  const results = ['24.0.0', '26.0.0', '27.0.0'].map((node) =>
    tuneAs(node, 'collectYoungGenerationEarly();'),
  );
  assert.deepEqual(results, [
    ['unchanged', ''],
    ['changed', ''],
    ['unchanged', ''],
  ]);
});
