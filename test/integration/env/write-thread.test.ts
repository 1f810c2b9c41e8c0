import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { Worker } from 'node:worker_threads';
import { NodeDisk } from '../../../src/env/node/node-disk.ts';
import { WriteThread } from '../../../src/env/node/write-thread.ts';
import { writeAsync } from '../../../src/env/off-thread.ts';
import { Workspace } from '../../../tools/workspace.ts';

/** Appends to 200 files, round after round, until a round has gone through the write thread. */
async function withBacklog(t: TestContext) {
  const workspace = new Workspace('write-thread');
  const disk = new NodeDisk();
  disk.distrust(workspace.path);
  const files = Array.from({ length: 200 }, (_, index) =>
    disk.open(join(workspace.path, `${index}`), 'write'),
  );
  t.after(() => {
    for (const file of files) file.close();
    workspace.remove();
  });
  let rounds = 0;
  const round = async () => {
    const suffix = Buffer.from(`-${rounds++};`);
    await Promise.all(
      files.map((file, index) => writeAsync(file, [Buffer.from(`${index}`), suffix], file.size())),
    );
  };
  const writes = t.mock.method(WriteThread.prototype, 'write').mock;
  while (writes.callCount() < files.length) await round();
  const expected = (index: number) => Array.from({ length: rounds }, (_, at) => `${index}-${at};`).join('');
  return { disk, files, round, expected, writes };
}

it('small writes to many files share one message to the write thread, and each reaches its file', async (t) => {
  const { files, round, expected } = await withBacklog(t);
  const messages = t.mock.method(Worker.prototype, 'postMessage').mock;
  await round();
  assert.equal(messages.callCount(), 1);
  for (const [index, file] of files.entries()) assert.equal(readFileSync(file.path, 'utf8'), expected(index));
});

it('a write that fails in the write thread rejects with the code and the path', async (t) => {
  const { disk, files, writes } = await withBacklog(t);
  const path = files[0]?.path ?? '';
  const readOnly = disk.open(path, 'read');
  files.push(readOnly);
  writes.resetCalls();
  await assert.rejects(async () => writeAsync(readOnly, [Buffer.from('x')], 0), {
    code: /EBADF|EPERM/,
    path,
  });
  assert.equal(writes.callCount(), 1);
});
