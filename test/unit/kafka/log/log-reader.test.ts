import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { TimeSlicer } from '../../../../src/base/time-slicer.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logEnv } from '../../../support/kafka/log-env.ts';
import { NoRoom } from '../../../support/kafka/no-room.ts';

const options = { startOffset: 3, maxBytes: 2000, isolation: 'log-end', minOneMessage: true } as const;

/** A log whose page cache serves the given number of reads, and then none. */
async function logWith({ hits = 0, hotTailBytes = 0, batches = 200 }) {
  const env = logEnv();
  const calls = { hits, blocking: 0 };
  const open = env.disk.open.bind(env.disk);
  mock.method(env.disk, 'open', (...args: Parameters<typeof open>) => {
    const file = open(...args);
    if (!file.path.endsWith('.log')) return file;
    const read = file.read.bind(file);
    file.readCached = (target, position) => calls.hits-- > 0 && read(target, position) === target.length;
    file.readAsync = (target, position) => Promise.resolve().then(() => read(target, position));
    file.read = (target, position) => {
      calls.blocking += 1;
      return read(target, position);
    };
    return file;
  });
  const manager = await loadedManager(env, { hotTailBytes });
  const log = manager.getOrCreate({ topic: 't', partition: 0 }, { isNew: true, topicId: undefined });
  // Only a log that has a reader caches its tail.
  log.read({ ...options, startOffset: 0 });
  for (let count = 0; count < batches; count++) log.appendAsLeader(testBatch({ valueBytes: 500 }), 0);
  await log.writes.settled();
  calls.blocking = 0;
  return { log, calls };
}

describe('a read that must not wait for the disk', () => {
  for (const hits of [0, 1, 2]) {
    it(`gives the same when the page cache has ${hits} of its 2 chunks, at once with both`, async () => {
      const { log, calls } = await logWith({ hits });
      const reading = log.readSoon(options);
      assert.equal(reading instanceof Promise, hits < 2);
      const result = await reading;
      assert.equal(calls.blocking, 0);
      assert.deepEqual(result, log.read(options));
    });
  }

  it('restarts when a truncation has put other batches where it was', async () => {
    const { log } = await logWith({});
    const later = { ...options, startOffset: 100 };
    const reading = log.readSoon(later);
    log.truncateTo(1);
    for (let count = 0; count < 200; count++) log.appendAsLeader(testBatch({ valueBytes: 777 }), 0);
    assert.deepEqual(await reading, log.read(later));
  });

  it('leaves large reads to another thread', async () => {
    const { log } = await logWith({ hits: 100 });
    const reading = log.readSoon({ ...options, maxBytes: 1e6 });
    assert.ok(reading instanceof Promise);
    assert.ok((await reading).bytes > 100_000);
  });

  it('does not wait either when the hot tail has the records but the response has no memory for them', async () => {
    const { log, calls } = await logWith({ hotTailBytes: 1e6 });
    const room = new NoRoom();
    assert.ok(log.isHot(options));
    const { slice } = await log.readSoon({ room, ...options });
    assert.deepEqual([slice?.length, calls.blocking], [log.read(options).bytes, 0]);
  });
});

describe('a timestamp search', () => {
  for (const valueBytes of [200, 4000]) {
    it(`takes one read from the page cache with values of ${valueBytes} bytes`, async () => {
      const { log, calls } = await logWith({ batches: 0 });
      for (let timestamp = 0; timestamp < 80; timestamp += 4)
        log.appendAsLeader(testBatch({ count: 4, timestamp, valueBytes }), 0);
      await log.writes.settled();
      for (let timestamp = 0; timestamp < 80; timestamp++) {
        calls.hits = 1;
        assert.deepEqual(log.offsetForTimestampSoon(timestamp), {
          timestamp,
          offset: timestamp,
          leaderEpoch: 0,
        });
      }
    });
  }

  for (const hits of [0, Number.POSITIVE_INFINITY]) {
    it(`finds the first match among mixed sizes and unordered timestamps, with ${hits} cached reads`, async () => {
      const { log } = await logWith({ hits, batches: 0 });
      const timestamps: number[] = [];
      for (let batch = 0; batch < 60; batch++) {
        const timestamp = 4 * batch + ((batch * 7) % 11);
        const valueBytes = [10, 5000, 700, 3000, 5000, 20, 30_000][batch % 7] ?? 0;
        log.appendAsLeader(testBatch({ count: 3, timestamp, valueBytes }), 0);
        timestamps.push(timestamp, timestamp + 1, timestamp + 2);
      }
      await log.writes.settled();
      log.updateHighWatermark(log.logEnd);
      for (const start of [0, 7, 94]) {
        log.maybeIncrementLogStartOffset(start, 'test');
        for (let target = 0; target < 255; target++) {
          const expected = timestamps.findIndex(
            (timestamp, offset) => timestamp >= target && offset >= start,
          );
          assert.equal(
            (await log.offsetForTimestamp(target))?.offset ?? -1,
            expected,
            `${target} from ${start}`,
          );
        }
      }
    });
  }

  it('charges decompression to the turn, and leaves a very large batch to later turns', async () => {
    const { log } = await logWith({ hits: 100, batches: 0 });
    for (const timestamp of [1, 3]) {
      const record = { timestamp, key: null, value: Buffer.alloc(timestamp * 1e6) };
      log.appendAsLeader(buildBatch([record], { compression: 'gzip' }), 0);
      await log.writes.settled();
      const pace = new TimeSlicer({ soon: () => undefined });
      const found = log.offsetForTimestampSoon(timestamp, pace);
      assert.deepEqual([pace.isSpent, found instanceof Promise], [true, timestamp === 3]);
      assert.equal((await found)?.timestamp, timestamp);
    }
  });
});
