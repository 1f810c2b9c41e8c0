import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Connection } from '../../../../src/env/net.ts';
import { QuorumConnection } from '../../../../src/zookeeper/server/quorum/quorum-connection.ts';
import { settle } from '../../../support/settle.ts';
import { VirtualTime } from '../../../support/virtual-time.ts';

function withQueuedPacket() {
  const time = new VirtualTime();
  const events: string[] = [];
  const socket = {
    write: (buffers: Buffer[]) => events.push(buffers.join('')),
    destroy: () => events.push('destroyed'),
  };
  const connection = new QuorumConnection(socket as unknown as Connection, {
    env: { clock: time, timers: time },
    host: { turn: (action) => action(), hasPeerOutput: (output) => time.soon(() => output.flush()) },
    maxDataBytes: 100,
    packet: () => {},
    isReady: () => true,
    readTimeoutMs: () => undefined,
    failed: assert.ifError,
    closed: () => events.push('closed'),
  });
  connection.send(Buffer.from('commit'));
  return { time, events, connection };
}

describe('QuorumConnection sends its queued packets', () => {
  it('in one write when the server flushes', () => {
    const { time, events, connection } = withQueuedPacket();
    connection.send(Buffer.from(' ping'));
    time.advance(0);
    assert.deepEqual(events, ['commit ping']);
  });

  it('when they are no longer held back', async () => {
    const { time, events, connection } = withQueuedPacket();
    connection.holdBack(Promise.resolve());
    time.advance(0);
    assert.equal(events.length, 0);
    await settle();
    time.advance(0);
    assert.deepEqual(events, ['commit']);
  });

  it('before it is destroyed', () => {
    const { events, connection } = withQueuedPacket();
    connection.destroy();
    assert.deepEqual(events, ['commit', 'destroyed']);
  });

  it('before it closes because of a malformed packet', () => {
    const { events, connection } = withQueuedPacket();
    connection.data(Buffer.alloc(32, 0x7f));
    assert.deepEqual(events, ['commit', 'destroyed', 'closed']);
  });
});
