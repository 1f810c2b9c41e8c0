import assert from 'node:assert/strict';
import { test } from 'node:test';
import { otherProtocolHint } from '../../../src/base/other-protocol.ts';
import { oversized } from '../../../src/kafka/authentication/sasl-session.ts';
import { FrameSplitter } from '../../../src/wire/kafka/frame.ts';
import { decodeInitialMessage } from '../../../src/wire/zookeeper/election.ts';
import { FrameAssembler } from '../../../src/wire/zookeeper/frame-assembler.ts';
import { PacketParser } from '../../../src/zookeeper/zab/packet-parser.ts';

const HTTP = Buffer.from('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
const TLS = Buffer.from(`1603010200010001fc0303${'5a'.repeat(32)}`, 'hex');

const READERS = {
  Kafka: (bytes: Buffer) => new FrameSplitter(1000).push(bytes),
  'ZooKeeper client': (bytes: Buffer) => new FrameAssembler(1000).read(bytes),
  election: decodeInitialMessage,
  quorum: (bytes: Buffer) => {
    const parser = new PacketParser(1000);
    parser.push(bytes);
    parser.next();
  },
};

for (const [port, read] of Object.entries(READERS)) {
  test(`the ${port} port names HTTP and TLS in its error`, () => {
    assert.throws(() => read(HTTP), /seems to use HTTP/);
    assert.throws(() => read(TLS), /seems to use TLS/);
  });
}

test('a SASL listener names HTTP once it has four bytes', () => {
  const sasl = { maxFrameBytes: 2 } as Parameters<typeof oversized>[1];
  assert.match(oversized(HTTP.subarray(0, 4), sasl).reason, /seems to use HTTP/);
  assert.match(oversized(HTTP.subarray(0, 3), sasl).reason, /size \(2\)$/);
});

test('HTTP methods and responses get a hint, and other lengths get none', () => {
  for (const start of ['HEAD', 'POST', 'PUT /', 'DELETE', 'OPTIONS', 'PATCH', 'CONNECT', 'PRI *', 'HTTP/1.1'])
    assert.match(otherProtocolHint(Buffer.from(start).readInt32BE(0)), /HTTP/, start);
  for (const length of [-1, 0x1603, 200_000_000]) assert.equal(otherProtocolHint(length), '');
});
