/**
 * The floor: the minimum that a Node server must do for a load. It frames a Produce request, checks the CRC of
 * its batches, appends them to a file and responds. It serves fetches from memory. It implements just enough of
 * Kafka's protocol for the benchmark's tools, and trusts them.
 * usage: main.js DIRECTORY [PORT]
 */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { createServer, Socket } from 'node:net';
import { ByteReader } from '../../../src/base/byte-reader.ts';
import { ByteWriter } from '../../../src/base/byte-writer.ts';
import { tuneEngineForBroker } from '../../../src/env/node/processes.ts';
import { frame } from '../../../src/wire/kafka/frame.ts';
import { ResponseHeader, readRequestHeader } from '../../../src/wire/kafka/headers.ts';
import { writeAppended } from './partition.ts';
import { answers, self } from './responses.ts';

/** Half of it holds the largest request. */
const BUFFER_BYTES = 4 * 1024 * 1024;

/** Reads requests into one buffer, and handles them in place. */
function serve(accepted: Socket): void {
  const bytes = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  let start = 0;
  let end = 0;
  const callback = (count: number): boolean => {
    end += count;
    socket.cork();
    while (start + 4 <= end) {
      const next = start + 4 + bytes.readInt32BE(start);
      if (next > end) break;
      answer(bytes.subarray(start + 4, next), socket);
      start = next;
    }
    // The requests of one read share a write, and their responses stay corked until it has returned.
    writeAppended();
    socket.uncork();
    if (start === end || start > BUFFER_BYTES / 2) {
      end = bytes.copy(bytes, 0, start, end);
      start = 0;
    }
    return true;
  };
  // Only a socket created by the program can be given a read buffer, so the handle is moved to a new one.
  const handle: unknown = Reflect.get(accepted, '_handle');
  Reflect.set(accepted, '_handle', null);
  const options = {
    handle,
    onread: { buffer: () => bytes.subarray(end), callback },
    readable: true,
    writable: true,
  };
  const socket = new Socket(options);
  socket.on('error', () => socket.destroy()).resume();
}

/** The pending fetch of a connection. Responses keep their order, so the next request ends the wait. */
const waits = new WeakMap<Socket, (() => void) | undefined>();

function answer(request: Buffer, socket: Socket): void {
  const reader = new ByteReader(request);
  const { api, header } = readRequestHeader(reader);
  const { requestApiKey, requestApiVersion: version, correlationId } = header;
  const known = answers.get(requestApiKey);
  assert.ok(api !== undefined && known !== undefined, `no handler for API key ${requestApiKey}`);
  const reply = (body: unknown): void => {
    const writer = new ByteWriter();
    ResponseHeader.at(api.responseHeaderVersion(version)).write(writer, { correlationId });
    api.response.at(version).write(writer, body);
    socket.cork();
    for (const chunk of frame(writer.chunks())) socket.write(chunk);
    socket.uncork();
  };
  waits.get(socket)?.();
  waits.set(socket, known.handle(api.request.at(version).read(reader), reply));
}

const [directory, port = '0'] = process.argv.slice(2);
assert.ok(directory !== undefined, 'usage: main.js DIRECTORY [PORT]');
mkdirSync(directory, { recursive: true });
process.chdir(directory);
tuneEngineForBroker();
const server = createServer({ pauseOnConnect: true, noDelay: true }, serve);
server.listen(Number(port), self.host, () => {
  const address = server.address();
  assert.ok(address !== null && typeof address === 'object');
  self.port = address.port;
  console.log(`Kafka ${self.host}:${self.port}`);
});
