import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ResponseMemoryPool,
  ResponseReservation,
} from '../../../../src/kafka/network/response-memory-pool.ts';
import { BATCH_BYTES, logBed } from '../../../support/kafka/log-bed.ts';
import { NoRoom } from '../../../support/kafka/no-room.ts';

describe("a response from a log's tail in memory", () => {
  it('holds four times as much for a follower as for a consumer, within the same budget', async () => {
    const { env, log } = await logBed([0], {}, { hotTailBytes: 1e6 });
    log.updateHighWatermark(1);
    const held = (['high-watermark', 'log-end'] as const).map((isolation) => {
      const pool = new ResponseMemoryPool(32 * BATCH_BYTES);
      const room = new ResponseReservation(pool, false, env.clock);
      for (let read = 0; read < 6; read++)
        log.read({ startOffset: 0, maxBytes: 1e6, isolation, minOneMessage: true, room });
      return pool.usedBytes / BATCH_BYTES;
    });
    assert.deepEqual(held, [1, 4]);
  });

  it('takes no memory for a consumer whose connection prefers the file', async () => {
    const { log } = await logBed([0], {}, { hotTailBytes: 1e6 });
    log.updateHighWatermark(1);
    const room = Object.assign(new NoRoom(), { prefersFile: () => true, take: () => assert.fail() });
    const read = log.read({
      startOffset: 0,
      maxBytes: 1e6,
      isolation: 'high-watermark',
      minOneMessage: true,
      room,
    });
    assert.deepEqual([read.chunks, read.bytes], [[], BATCH_BYTES]);
  });

  it('takes no memory once its connection has closed', async () => {
    const { env, log } = await logBed([0], {}, { hotTailBytes: 1e6 });
    log.updateHighWatermark(1);
    const pool = new ResponseMemoryPool(1e6);
    const room = new ResponseReservation(pool, false, env.clock);
    room.close();
    const read = log.read({
      startOffset: 0,
      maxBytes: 1e6,
      isolation: 'high-watermark',
      minOneMessage: true,
      room,
    });
    assert.deepEqual([read.chunks, pool.usedBytes], [[], 0]);
  });
});
