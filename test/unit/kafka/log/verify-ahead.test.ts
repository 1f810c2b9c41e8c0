import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { LogConfig } from '../../../../src/kafka/log/common/log-config.ts';
import type { ReadOptions } from '../../../../src/kafka/log/common/log-types.ts';
import {
  ResponseMemoryPool,
  ResponseReservation,
} from '../../../../src/kafka/network/response-memory-pool.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { ioError, logBed } from '../../../support/kafka/log-bed.ts';
import { settle } from '../../../support/settle.ts';

const VALUE_BYTES = 10_000;
const BATCH_BYTES = testBatch({ valueBytes: VALUE_BYTES }).length;
/** Each fetch asks for two batches, which take two chunks of the pool. */
const FETCH_BYTES = 2 * BATCH_BYTES;
const PATH = `/data/t-0/${'0'.repeat(20)}.log`;

/** A log of ten batches, and one consumer's connection. */
async function consumerBed(t: TestContext, config: Partial<LogConfig> = {}) {
  const { env, manager, log } = await logBed([], { retentionMs: -1, ...config }, { hotTailBytes: 0 });
  const fill = async (): Promise<void> => {
    while (log.logEndOffset < 10) log.appendAsLeader(testBatch({ valueBytes: VALUE_BYTES }), 0);
    log.updateHighWatermark(log.logEndOffset);
    await log.flush();
  };
  await fill();
  const pool = new ResponseMemoryPool(2 ** 20);
  const lent = t.mock.method(pool, 'lend');
  const connect = () => new ResponseReservation(pool, true, env.clock);
  const room = connect();
  const read = (startOffset: number, options: Partial<ReadOptions> = {}) => {
    const usual = { maxBytes: FETCH_BYTES, isolation: 'high-watermark', minOneMessage: true, room } as const;
    return log.readAsync({ ...usual, startOffset, ...options });
  };
  /** Sends the response. Returns the number of chunks that are read afterward. */
  const respond = async (): Promise<number> => {
    const before = lent.mock.callCount();
    room.clear();
    room.ahead.start();
    await settle();
    return lent.mock.callCount() - before;
  };
  /** Returns the numbers of chunks that are read before and after the response. */
  const fetch = async (startOffset: number, options: Partial<ReadOptions> = {}): Promise<number[]> => {
    const before = lent.mock.callCount();
    await read(startOffset, options);
    return [lent.mock.callCount() - before, await respond()];
  };
  /** Leaves the verification of offsets 4 and 5 planned. */
  const readTwice = async (): Promise<void> => {
    await fetch(0);
    await read(2);
  };
  const damage = (offset: number): void => {
    const file = env.disk.open(PATH, 'write');
    file.write([Buffer.from('!')], offset * BATCH_BYTES + 1000);
    file.close();
  };
  const { records } = log.cleanable.segments.first ?? assert.fail();
  const readAsync = records.readAsync.bind(records);
  const reads = t.mock.method(records, 'readAsync');
  /** The next read of the file starts only when the returned function is called. */
  const stallNextRead = (): (() => void) => {
    let resume = (): void => undefined;
    const resumed = new Promise<void>((resolve) => {
      resume = resolve;
    });
    reads.mock.mockImplementationOnce((target, position) => resumed.then(() => readAsync(target, position)));
    return resume;
  };
  const actions = { fill, connect, read, respond, fetch, readTwice, damage, stallNextRead };
  return { env, manager, log, pool, room, lent, reads, ...actions };
}

describe('verification ahead of a consumer', () => {
  it('starts after its second fetch, reads each range once, and ends with the log', async (t) => {
    const { fetch, pool } = await consumerBed(t);
    const chunks: number[][] = [];
    for (const offset of [0, 2, 4, 6, 8]) chunks.push(await fetch(offset));
    assert.deepEqual(chunks, [
      [2, 0],
      [2, 2],
      [0, 2],
      [0, 2],
      [0, 0],
    ]);
    assert.equal(pool.usedBytes, 0);
  });

  it('is not done for a follower, a seek, a slow consumer, or one near the high watermark', async (t) => {
    const { env, log, fetch } = await consumerBed(t);
    const ahead = async (offset: number, options = {}) => (await fetch(offset, options))[1];
    for (const offset of [0, 2, 4]) assert.equal(await ahead(offset, { isolation: 'log-end' }), 0);
    for (const offset of [0, 2, 4]) assert.equal(await ahead(offset, { maxBytes: BATCH_BYTES - 1 }), 0);
    for (const offset of [0, 4, 0]) assert.equal(await ahead(offset), 0);
    await env.pass(501);
    assert.equal(await ahead(2), 0);
    log.updateHighWatermark(7);
    assert.equal(await ahead(4), 0);
  });

  it('gives a result once, and only to the same connection and range', async (t) => {
    const { fetch, read, connect } = await consumerBed(t);
    for (const offset of [0, 2]) await fetch(offset);
    assert.deepEqual(await fetch(4, { room: connect() }), [2, 0]);
    assert.deepEqual(await fetch(4), [0, 2]);
    assert.deepEqual(await fetch(4), [2, 0]);
    await fetch(6);
    assert.equal((await read(8, { maxBytes: BATCH_BYTES })).bytes, BATCH_BYTES);
  });

  it('gives no result beyond the high watermark', async (t) => {
    const { log, fetch, read } = await consumerBed(t);
    for (const offset of [0, 2]) await fetch(offset);
    log.updateHighWatermark(5);
    assert.equal((await read(4)).bytes, BATCH_BYTES);
  });

  it('expires a second after the fetch before it, however late the bytes were read', async (t) => {
    for (const [pauseMs, chunks] of [
      [999, 0],
      [1000, 2],
    ] as const) {
      const { env, readTwice, respond, fetch } = await consumerBed(t);
      await readTwice();
      await env.pass(900);
      assert.equal(await respond(), 2);
      await env.pass(pauseMs - 900);
      assert.equal((await fetch(4))[0], chunks);
    }
  });

  it('does not outlive a truncation', async (t) => {
    const { log, fetch, fill, damage, read } = await consumerBed(t);
    for (const offset of [0, 2]) await fetch(offset);
    log.truncateTo(4);
    await fill();
    damage(4);
    await assert.rejects(read(4), { error: 'CORRUPT_MESSAGE' });
  });

  it('does not outlive a cleaning', async (t) => {
    const { env, log, fetch, read } = await consumerBed(t, { compact: true, minCleanableDirtyRatio: 0 });
    log.roll();
    const old = log.cleanable.segments.first;
    // The cleaner pauses for 15 s between its rounds.
    await env.pass(14_900);
    for (const offset of [0, 2]) await fetch(offset);
    await env.pass(100);
    assert.notEqual(log.cleanable.segments.first, old);
    assert.equal((await read(4)).bytes, BATCH_BYTES, 'only the last record of the key remains');
  });

  it('leaves damage to the fetch, which reports it', async (t) => {
    for (const damaged of [4, 5]) {
      const { log, readTwice, respond, damage, read } = await consumerBed(t);
      await readTwice();
      damage(damaged);
      assert.notEqual(await respond(), 0);
      if (damaged === 5) assert.equal((await read(4)).bytes, BATCH_BYTES);
      await assert.rejects(read(damaged), { error: 'CORRUPT_MESSAGE' });
      assert.equal(log.damage?.firstOffset, damaged);
    }
  });

  it('leaves a disk error to the fetch, which reports it', async (t) => {
    const { pool, readTwice, respond, reads, read } = await consumerBed(t);
    await readTwice();
    reads.mock.mockImplementation(() => Promise.reject(ioError('ESTALE')));
    assert.deepEqual([await respond(), pool.usedBytes], [1, 0]);
    await assert.rejects(read(4), { error: 'KAFKA_STORAGE_ERROR' });
  });

  it('counts in the budget, and is awaited by the fetch of its range', async (t) => {
    const { pool, lent, readTwice, respond, stallNextRead, read } = await consumerBed(t);
    await readTwice();
    const resume = stallNextRead();
    await respond();
    assert.equal(pool.usedBytes, pool.chunkBytes);
    lent.mock.resetCalls();
    const reading = read(4);
    await settle();
    resume();
    assert.deepEqual([(await reading).bytes, lent.mock.callCount()], [FETCH_BYTES, 1]);
  });

  it('is skipped while half of the budget is in use', async (t) => {
    const { pool, readTwice, respond, fetch } = await consumerBed(t);
    await readTwice();
    pool.take(pool.freeBytes / 2);
    assert.deepEqual([await respond(), await fetch(4)], [0, [2, 0]]);
  });

  it('reads no more once its connection has closed', async (t) => {
    const { room, pool, lent, readTwice, respond, stallNextRead } = await consumerBed(t);
    await readTwice();
    const resume = stallNextRead();
    await respond();
    room.close();
    lent.mock.resetCalls();
    resume();
    await settle();
    assert.deepEqual([lent.mock.callCount(), pool.usedBytes], [0, 0]);
  });

  it('neither delays a shutdown nor keeps the file open', async (t) => {
    const { manager, pool, reads, readTwice, respond, stallNextRead } = await consumerBed(t);
    await readTwice();
    const resume = stallNextRead();
    await respond();
    await manager.shutdown();
    resume();
    await assert.rejects(reads.mock.calls.at(-1)?.result ?? assert.fail(), /is closed/);
    await settle();
    assert.equal(pool.usedBytes, 0);
  });
});
