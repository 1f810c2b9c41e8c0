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

for (const [node, expected] of [
  ['24.0.0', 'true'],
  ['27.0.0', 'false'],
]) {
  it(`a broker on Node ${node} starts a minor GC after 8 MB of traffic: ${expected}`, () => {
    const program = `
      import { GCProfiler } from 'node:v8';
      import { tuneEngineForBroker } from '${builtUrl('src/env/node/processes.js')}';
      import { SocketReader } from '${builtUrl('src/env/node/socket-reader.js')}';
      Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${node}' } });
      tuneEngineForBroker();
      const reader = new SocketReader();
      reader.open(() => {});
      const bytes = Buffer.alloc(8_000_000);
      reader.onread.callback(bytes.length, bytes);
      const profiler = new GCProfiler();
      profiler.start();
      reader.onread.callback(bytes.length - 1, bytes);
      reader.onread.callback(1, bytes);
      process.stdout.write(String(profiler.stop().statistics.some(({ gcType }) => gcType === 'Scavenge')));`;
    const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
    assert.deepEqual([String(stdout), String(stderr)], [expected, '']);
  });
}
