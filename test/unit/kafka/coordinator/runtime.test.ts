import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TimeSlicer } from '../../../../src/base/time-slicer.ts';
import { CoordinatorRuntime } from '../../../../src/kafka/coordinator/runtime.ts';
import type {
  CoordinatorResult,
  RecordPosition,
  ShardContext,
} from '../../../../src/kafka/coordinator/shard.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { errorName, flush, MemoryPartitionLog, warningsTo } from '../../../support/kafka/group-harness.ts';
import { settle } from '../../../support/settle.ts';
import { inTurns, VirtualTime } from '../../../support/virtual-time.ts';

const WRITE_TIMEOUT_MS = 5000;
const batchOf = (...keys: (string | null)[]) =>
  buildBatch(keys.map((key) => ({ timestamp: 0, key: key === null ? null : Buffer.from(key), value: null })));

/** A runtime whose records and timer events are strings, and whose shards list their calls. */
function runtimeWith(batches: readonly Buffer[] = [], budgetUs = Infinity) {
  const time = new VirtualTime();
  const log = new MemoryPartitionLog();
  const pace = new TimeSlicer(time, budgetUs);
  const calls: string[] = [];
  const warnings: string[] = [];
  const note = (text: string): undefined => void calls.push(text);
  const runtime = new CoordinatorRuntime({
    clock: time,
    timers: time,
    pace,
    log: warningsTo(warnings),
    partitionLog: log,
    writeTimeoutMs: WRITE_TIMEOUT_MS,
    loadBufferBytes: 1,
    compression: 'none',
    codec: {
      write: (record: string, keyWriter) => {
        if (record === 'bug') throw new TypeError('bug');
        keyWriter.utf8(record);
      },
      decode: (key) => {
        if (String(key) === 'bug') throw new TypeError('bug');
        return String(key) === 'unknown' ? undefined : String(key);
      },
    },
    createShard: ({ timers }: ShardContext<string>) => ({
      timers,
      replay: (record: string, { producerId }: RecordPosition) =>
        note(producerId === undefined ? record : `${record} of ${producerId}`),
      replayEndTransaction: (producerId: bigint, committed: boolean) =>
        note(`${committed ? 'commit' : 'abort'} ${producerId}`),
      *loaded() {
        if (calls.includes('inconsistent')) throw new Error('inconsistent');
        note('loaded');
        yield* [100, 100];
      },
      unloaded: () => note('unloaded'),
      timer: note,
    }),
  });
  for (const batch of batches) log.appendRaw(batch);
  log.onHighWatermark = (offset) => runtime.highWatermarkAdvanced(0, offset);
  const result = (
    records: string[],
    more: Partial<CoordinatorResult<string>> = {},
  ): CoordinatorResult<string> => ({
    records,
    settled: () => note('settled'),
    committed: (error) => note(errorName(error)),
    ...more,
  });
  return {
    time,
    log,
    pace,
    runtime,
    warnings,
    result,
    /** The calls since the last time. */
    taken: () => calls.splice(0).join(', '),
    write: (...args: Parameters<typeof result>) =>
      runtime.write(
        0,
        () => result(...args),
        (error) => note(errorName(error)),
      ),
    setTimer: (name: string, deadlineMs: number) =>
      runtime.writeEverywhere(({ timers }) => void timers.set(name, deadlineMs, name)),
  };
}

async function active(budgetUs?: number) {
  const parts = runtimeWith([], budgetUs);
  await inTurns(parts.time, parts.runtime.elect(0, 5));
  assert.equal(parts.taken(), 'loaded');
  return parts;
}

describe('a coordinator partition', () => {
  it('is served only once the loaded log is committed', async () => {
    const { runtime, log, write, result, taken } = runtimeWith([batchOf('a'), batchOf('b')]);
    write(['early']);
    runtime.writeOnceLoaded(0, () => result(['early']));
    log.commit(0);
    await runtime.elect(0, 5);
    runtime.writeOnceLoaded(0, () => result(['c']));
    log.commit(1);
    write(['early']);
    assert.deepEqual(
      [taken(), runtime.activeShards(), runtime.activeShard(0)],
      ['NOT_COORDINATOR, a, b, COORDINATOR_LOAD_IN_PROGRESS', [], undefined],
    );
    log.commit();
    assert.equal(taken(), 'loaded, c, settled, NONE');
  });

  it('is not activated by a high watermark that arrives before the log is read', async () => {
    const { runtime, log, taken } = runtimeWith([batchOf('a')]);
    const elected = runtime.elect(0, 5);
    log.commit();
    await elected;
    assert.equal(taken(), 'a, loaded');
  });

  it('skips unusable records with a warning each', async () => {
    const { runtime, taken, warnings } = runtimeWith([batchOf('a', null, 'unknown', 'b')]);
    await runtime.elect(0, 5);
    assert.deepEqual(
      [taken(), warnings],
      ['a, b, loaded', ['skipping a record without a key', 'skipping a record of an unknown type']],
    );
  });

  for (const readError of [undefined, ErrorCode.CORRUPT_MESSAGE]) {
    it(`is not served after a ${readError ? 'read error' : 'bug in the codec'}`, async () => {
      const { runtime, log, write, result, taken } = runtimeWith([batchOf('bug')]);
      log.readError = readError;
      await runtime.elect(0, 5);
      write(['a']);
      runtime.writeEverywhere(() => result(['b']));
      assert.equal(runtime.status(0), 'failed');
      runtime.close();
      assert.deepEqual([taken(), runtime.status(0)], ['NOT_COORDINATOR', 'absent']);
    });
  }

  it('is not served if its shard cannot be initialized, until the next election', async () => {
    const { runtime, warnings } = runtimeWith([batchOf('inconsistent')]);
    await runtime.elect(0, 5);
    assert.deepEqual([runtime.status(0), warnings.length], ['failed', 1]);
    await runtime.elect(0, 6);
    assert.equal(warnings.length, 2);
  });

  it('continues to load a second after a storage error, where it stopped', async () => {
    const { runtime, log, time, taken } = runtimeWith([batchOf('a'), batchOf('b')]);
    const elected = runtime.elect(0, 5);
    const read = log.read.bind(log);
    log.read = async (partition, from, maxBytes) =>
      from === 1 ? { error: ErrorCode.KAFKA_STORAGE_ERROR } : read(partition, from, maxBytes);
    await elected;
    log.read = read;
    for (const [ms, expected] of [
      [999, 'a'],
      [1, 'b, loaded'],
    ] as const) {
      time.advance(ms);
      await settle();
      assert.equal(taken(), expected);
    }
  });

  it('is not served after a read error that cannot pass, until the next election', async () => {
    const { runtime, log, time, warnings } = runtimeWith([batchOf('a')]);
    log.readError = ErrorCode.UNKNOWN_SERVER_ERROR;
    await runtime.elect(0, 5);
    log.readError = undefined;
    time.advance(60_000);
    await settle();
    assert.deepEqual([runtime.status(0), warnings.length], ['failed', 1]);
    await runtime.elect(0, 6);
    assert.equal(runtime.status(0), 'active');
  });

  it('loads a large batch over several turns, and stops at a resignation', async () => {
    const { runtime, time, taken } = runtimeWith([batchOf(...Array(100).fill('a'))], 1);
    const elected = runtime.elect(0, 5);
    await flush();
    assert.ok(taken().split(', ').length < 100);
    runtime.resign(0, 6);
    await inTurns(time, elected);
    assert.equal(taken(), '');
  });

  it('is not activated after a resignation during its initialization', async () => {
    const { runtime, time, log, result, taken } = runtimeWith([], 1);
    const elected = runtime.elect(0, 5);
    await flush();
    runtime.writeOnceLoaded(0, () => result(['a']));
    runtime.resign(0, 6);
    await inTurns(time, elected);
    assert.deepEqual([taken(), log.endOffset], ['loaded', 0]);
  });

  it('keeps its state in a new epoch, and ignores elections and resignations of older ones', async () => {
    const { runtime, taken } = await active();
    await runtime.elect(0, 6);
    runtime.resign(0, 5);
    assert.equal(taken(), '');
    runtime.resign(0, 6);
    assert.equal(taken(), 'unloaded');
    runtime.resign(0, 7);
    await runtime.elect(0, 6);
    assert.equal(taken(), '');
    runtime.resign(0, undefined);
    await runtime.elect(0, 0);
    assert.equal(taken(), 'loaded');
  });

  it('is initialized once, even if the high watermark advances meanwhile', async () => {
    const { runtime, time, log, taken } = runtimeWith([], 1);
    const elected = runtime.elect(0, 5);
    await flush();
    log.commit(1);
    await inTurns(time, elected);
    assert.equal(taken(), 'loaded');
  });

  it('replays nothing from a read that ends after a resignation', async () => {
    const { runtime, log, taken } = runtimeWith([batchOf('a')]);
    const read = log.read.bind(log);
    log.read = (...args) => {
      runtime.resign(0, 6);
      return read(...args);
    };
    await runtime.elect(0, 5);
    assert.equal(taken(), '');
  });
});

describe('a write of a coordinator', () => {
  it('succeeds at once without records', async () => {
    const { write, taken, time } = await active();
    write([]);
    assert.deepEqual([taken(), time.timersSet], ['settled, NONE', 0]);
  });

  it('times out once at its own deadline, and is still replayed', async () => {
    const { write, log, time, taken } = await active();
    log.commitAtOnce = false;
    write(['a']);
    time.advance(1);
    write(['b']);
    for (const ms of [WRITE_TIMEOUT_MS - 1, 1]) {
      time.advance(ms);
      assert.equal(taken(), 'REQUEST_TIMED_OUT');
    }
    log.commit();
    assert.equal(taken(), 'a, settled, b, settled');
  });

  it('is split only if it allows that, and succeeds with its last batch', async () => {
    const { write, log, taken } = await active();
    log.maxBytes = 105;
    write(['a', 'b', 'c']);
    write(['d', 'e', 'f'], { splittable: true });
    assert.deepEqual(
      [taken(), log.batches.map(({ nextOffset }) => nextOffset)],
      ['a, b, c, settled, NONE, d, e, f, settled, NONE', [3, 5, 6]],
    );
  });

  it('cannot be followed by another one after a resignation', async () => {
    const { runtime, write, result, log, taken, time, setTimer } = await active();
    log.commitAtOnce = false;
    setTimer('session', 10);
    write(['a'], { committed: () => result(['b']) });
    runtime.resign(0, 6);
    assert.deepEqual(
      [taken(), log.endOffset, time.timersSet],
      ['unloaded, settled, settled, NOT_LEADER_OR_FOLLOWER', 1, 0],
    );
  });

  it('finishes its turn before a resignation or write that it causes', async () => {
    const { runtime, write, result, taken } = await active();
    runtime.writeEverywhere(() => {
      runtime.resign(0, 6);
      runtime.close();
      write(['b']);
      return result(['a']);
    });
    assert.equal(taken(), 'a, settled, NONE, unloaded, NOT_COORDINATOR');
  });

  it('waits for the next turn if 128 others were committed with it', async () => {
    const { write, log, time, taken } = await active();
    const succeeded = () => taken().split('NONE').length - 1;
    log.commitAtOnce = false;
    for (let count = 0; count < 130; count++) write(['a']);
    log.commit(129);
    log.commit();
    assert.equal(succeeded(), 128);
    time.advance(0);
    assert.equal(succeeded(), 2);
  });

  it('does not hide a bug in the codec', async () => {
    const { write } = await active();
    assert.throws(() => write(['bug']), TypeError);
  });

  for (const outcome of ['commit', 'abort']) {
    it(`in a transaction is replayed with its ${outcome} marker, also after a reload`, async () => {
      const { runtime, write, taken } = await active();
      const producer = { producerId: 7n, producerEpoch: 0 };
      write(['a'], { transaction: { ...producer, verification: undefined } });
      write([], { end: { ...producer, committed: outcome === 'commit', coordinatorEpoch: 0 } });
      assert.equal(taken(), `a of 7, settled, NONE, ${outcome} 7, settled, NONE`);
      runtime.close();
      await runtime.elect(0, 6);
      assert.equal(taken(), `unloaded, a of 7, ${outcome} 7, loaded`);
    });
  }
});

describe('the timers of a coordinator', () => {
  it('share one wake-up, which an earlier deadline replaces', async () => {
    const { time, setTimer, taken } = await active();
    setTimer('late', 20);
    setTimer('early', 10);
    assert.equal(time.timersSet, 1);
    for (const expected of [
      ['early', 1],
      ['late', 0],
    ]) {
      time.advance(10);
      assert.deepEqual([taken(), time.timersSet], expected);
    }
  });

  for (const [budgetUs, expected] of [
    [Infinity, 'a, b, unloaded'],
    [1, 'a, unloaded'],
  ] as const) {
    it(`yield to other work after a budget of ${budgetUs} microseconds`, async () => {
      const { runtime, time, setTimer, taken } = await active(budgetUs);
      for (const name of ['a', 'b']) setTimer(name, 10);
      time.after(10, () => runtime.close());
      time.advance(10);
      assert.equal(taken(), expected);
    });
  }

  it('wait while the budget is spent, and do not fire after a resignation', async () => {
    const { runtime, time, pace, setTimer, taken } = await active(1);
    time.after(10, () => pace.spend(1));
    setTimer('a', 10);
    time.after(10, () => runtime.close());
    time.advance(10);
    assert.equal(taken(), 'unloaded');
  });
});
