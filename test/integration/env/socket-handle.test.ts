import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { test } from 'node:test';
import { hasNativeHandle } from '../../../src/env/node/socket-handle.ts';

test('a socket that an HTTP mock has patched does not count as native', async (t) => {
  const server = createServer((accepted) => accepted.end()).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  t.after(() => socket.destroy());
  await once(socket, 'connect');
  assert.equal(hasNativeHandle(socket), true);
  Object.assign(socket, { _writeGeneric: Reflect.get(socket, '_writeGeneric') });
  assert.equal(hasNativeHandle(socket), false);
});
