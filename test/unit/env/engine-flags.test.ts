import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { builtUrl } from '../../support/built.ts';

/** Tunes V8 in a new process that reports this version of Node. Returns whether any flag changed, and V8's errors. */
function tuneAs(node: string) {
  const program = `
    import { cachedDataVersionTag } from 'node:v8';
    import { tuneEngineForBroker } from '${builtUrl('src/env/node/processes.js')}';
    Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${node}' } });
    const before = cachedDataVersionTag();
    tuneEngineForBroker();
    process.stdout.write(cachedDataVersionTag() === before ? 'unchanged' : 'changed');`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
  return [String(stdout), String(stderr)];
}

it("V8 accepts a broker's flags", () => assert.deepEqual(tuneAs('24.0.0'), ['changed', '']));

it("a broker on an untested Node keeps V8's defaults", () =>
  assert.deepEqual(tuneAs('27.0.0'), ['unchanged', '']));
