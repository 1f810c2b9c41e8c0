import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { Worker } from 'node:worker_threads';
import type { DiskFile } from '../../../src/env/disk.ts';
import { MemoryDisk } from '../../../src/env/memory/memory-disk.ts';
import type { Connection, Listener } from '../../../src/env/net.ts';
import { cLibrary } from '../../../src/env/node/c-library.ts';
import { nodeClock } from '../../../src/env/node/node-clock.ts';
import { NodeDisk } from '../../../src/env/node/node-disk.ts';
import { NodeNet } from '../../../src/env/node/node-net.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { builtUrl } from '../../support/built.ts';
import { unlessLinux } from '../../support/system-features.ts';

/** More than the buffers of two sockets hold. */
const CONTENT = randomBytes(32 * 1024 * 1024);

describe('a file that is sent without being read', {
  skip: unlessLinux('sendfile(2)') || (cLibrary.get() === undefined && 'koffi is not installed'),
}, () => {
  let workspace: Workspace;
  let file: DiskFile;
  let listener: Listener;
  let server: Connection;
  let client: Socket;

  beforeEach(async () => {
    workspace = new Workspace('send-file');
    file = new NodeDisk().open(join(workspace.path, 'records'), 'create');
    file.write([CONTENT], 0);
    let accept: (connection: Connection) => void = () => undefined;
    const accepted = new Promise<Connection>((resolve) => {
      accept = resolve;
    });
    listener = await new NodeNet().listen({ host: '127.0.0.1', port: 0 }, accept);
    client = connect(listener.port, '127.0.0.1');
    server = await accepted;
    server.start({ data: () => undefined, close: () => undefined });
  });
  afterEach(async () => {
    client.destroy();
    server.destroy();
    file.close();
    await listener.close();
    workspace.remove();
  });

  it('fills the socket buffer, in order with other writes', async () => {
    server.write([Buffer.from('head')], false, true);
    let sent = 0;
    for (let count = -1; count !== 0; sent += count)
      count = (await server.sendFile?.(file, 7 + sent, CONTENT.length - 7 - sent)) ?? assert.fail('declined');
    assert.ok(sent > 0 && sent < CONTENT.length - 7, `${sent} bytes were taken`);
    server.write([Buffer.from('end')]);
    server.end();
    const received = Buffer.concat(await client.toArray());
    assert.ok(
      received.equals(
        Buffer.concat([Buffer.from('head'), CONTENT.subarray(7, 7 + sent), Buffer.from('end')]),
      ),
    );
  });

  it('is declined behind bytes that are queued, and for a file that the system does not know', () => {
    const inMemory = new MemoryDisk(nodeClock).open('/records', 'create');
    assert.equal(server.sendFile?.(inMemory, 0, 1), undefined);
    server.write([Buffer.from('head')]);
    assert.equal(server.sendFile?.(file, 0, 1), undefined);
  });

  it('is declined where the file or the connection is wrapped', () => {
    const wrapped: DiskFile = Object.create(file, { readAsync: { value: () => assert.fail() } });
    assert.equal(server.sendFile?.(wrapped, 0, 1), undefined);
    server.write = () => assert.fail();
    assert.equal(server.sendFile?.(file, 0, 1), undefined);
  });

  it('is declined in a worker thread, whose end would leave the socket open', async () => {
    const module = builtUrl('src/env/node/send-file.js');
    const program = `import(${JSON.stringify(module)}).then(({ sendFile }) =>
      require('node:worker_threads').parentPort.postMessage(sendFile({}, { inThread: () => 'sent' }, 0, 1)))`;
    assert.deepEqual(await once(new Worker(program, { eval: true }), 'message'), [undefined]);
  });

  it('outlives the closing of socket and file, and leaves no descriptor', async () => {
    const descriptors = () => readdirSync('/proc/self/fd').length;
    const before = descriptors();
    const closed = once(client, 'close');
    const chunks: Buffer[] = [];
    client.on('data', (bytes: Buffer) => chunks.push(bytes));
    const sending = server.sendFile?.(file, 0, 1000);
    server.destroy();
    file.close();
    assert.equal(await sending, 1000);
    await closed;
    assert.deepEqual(Buffer.concat(chunks), CONTENT.subarray(0, 1000));
    assert.equal(descriptors(), before - 3, 'those of the file and of both sockets are gone');
  });
});
