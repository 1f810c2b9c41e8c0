import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { offsetFileName } from '../../../../src/kafka/log/common/file-names.ts';
import type { LogConfig } from '../../../../src/kafka/log/common/log-config.ts';
import type { LogError } from '../../../../src/kafka/log/common/log-error.ts';
import type { ReadOptions } from '../../../../src/kafka/log/common/log-types.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import {
  ResponseMemoryPool,
  ResponseReservation,
} from '../../../../src/kafka/network/response-memory-pool.ts';
import { BatchField, batchesOf } from '../../../../src/wire/kafka/records/batch.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { endMarker, testBatch } from '../../../support/kafka/log-batches.ts';
import { BATCH_BYTES, corrupted, logBed, replicatedBatch } from '../../../support/kafka/log-bed.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';
import { NoRoom } from '../../../support/kafka/no-room.ts';
import { A } from '../../../support/kafka/replica-bed.ts';

const PER_SEGMENT = 6;
const RECORDS = 2 * PER_SEGMENT;
const SMALL_SEGMENTS = { segmentBytes: PER_SEGMENT * BATCH_BYTES, indexIntervalBytes: BATCH_BYTES };
const READ = { maxBytes: 1e7, isolation: 'high-watermark', minOneMessage: true } as const;
const range = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index);

/** A log that was filled and then shut down cleanly. */
async function storedLog(fill: (log: UnifiedLog) => void, more: Partial<LogConfig> = {}) {
  const config = { retentionMs: -1, ...more };
  const { env, manager, log } = await logBed([], config);
  fill(log);
  await manager.shutdown();
  const pathOf = (suffix: string, baseOffset = 0) => `/data/t-0/${offsetFileName(baseOffset, suffix)}`;
  /** Changes bits of a byte. Another call undoes that. */
  const flip = (path: string, position: number, mask = 1): void => {
    const byte = env.disk.readFile(path).readUInt8(position) ^ mask;
    const file = env.disk.open(path, 'write');
    file.write([Buffer.of(byte)], position);
    file.close();
  };
  const load = async (after: 'a clean shutdown' | 'a crash' = 'a clean shutdown') => {
    if (after === 'a crash') env.disk.remove('/data/.kafka_cleanshutdown');
    const loaded = await loadedManager(env, { configFor: () => logConfig(config) });
    const log = loaded.get(A) ?? assert.fail('the log was not loaded');
    log.updateHighWatermark(log.logEndOffset);
    return { log, manager: loaded };
  };
  return { env, pathOf, flip, load };
}

function numbered(log: UnifiedLog): void {
  for (const offset of range(0, RECORDS)) log.appendAsLeader(testBatch({ timestamp: 1000 + offset }), 0);
}

/** Reads as a consumer that verifies nothing. Returns the original offsets of the batches, and then any error. */
async function consume(log: UnifiedLog, from: number, options: Partial<ReadOptions> = {}) {
  const got: unknown[] = [];
  for (let startOffset = from; startOffset < log.logEndOffset; ) {
    const read = await log
      .readAsync({ ...READ, ...options, startOffset })
      .catch(({ error }: LogError) => error);
    if (typeof read === 'string') return [...got, read];
    const bytes = read.slice === undefined ? Buffer.concat(read.chunks) : Buffer.alloc(read.bytes);
    await read.slice?.readInto(bytes, 0);
    assert.notEqual(read.bytes, 0);
    for (const batch of batchesOf(bytes)) {
      assert.deepEqual([batch.isValid(), Number(batch.maxTimestamp)], [true, 1000 + batch.baseOffset]);
      got.push(batch.baseOffset);
      startOffset = batch.nextOffset;
    }
  }
  return got;
}

/** The byte of a batch that changes, and its bits. */
const FLIPS: Record<string, [number, number]> = {
  'a bit of a value': [BATCH_BYTES - 2, 1],
  'the lowest bit of a base offset': [7, 1],
  'the second bit of a base offset': [7, 2],
  'the third bit of a base offset': [7, 4],
  'a high bit of a base offset': [2, 1],
  'a bit of a length': [BatchField.length + 3, 16],
};

for (const [name, [byte, mask]] of Object.entries(FLIPS)) {
  describe(`after ${name} has changed`, () => {
    for (const damaged of range(0, PER_SEGMENT))
      it(`in batch ${damaged}, a consumer gets the batches before it and then an error`, async () => {
        const { pathOf, flip, load } = await storedLog(numbered, SMALL_SEGMENTS);
        flip(pathOf('.log'), damaged * BATCH_BYTES + byte, mask);
        for (const options of [
          {},
          { room: new NoRoom() },
          { maxBytes: 1 },
          { maxBytes: 1, room: new NoRoom() },
        ]) {
          const { log, manager } = await load();
          // A read that starts at the damage cannot rely on the end of an earlier one.
          assert.deepEqual(await consume(log, damaged, options), ['CORRUPT_MESSAGE']);
          assert.deepEqual(await consume(log, 0, options), [...range(0, damaged), 'CORRUPT_MESSAGE']);
          assert.deepEqual(await consume(log, PER_SEGMENT, options), range(PER_SEGMENT, RECORDS));
          assert.equal(log.damage?.path, pathOf('.log'));
          await manager.shutdown();
        }
      });

    it('among flushed records, recovery after a crash keeps the later ones', async () => {
      const { pathOf, flip, load } = await storedLog(numbered);
      flip(pathOf('.log'), 2 * BATCH_BYTES + byte, mask);
      const { log } = await load('a crash');
      assert.deepEqual([log.logEndOffset, log.sizeBytes], [RECORDS, RECORDS * BATCH_BYTES]);
      assert.deepEqual(await consume(log, 0), [0, 1, 'CORRUPT_MESSAGE']);
      assert.deepEqual(await consume(log, 3), range(3, RECORDS));
    });
  });
}

it('recovery truncates at damage above the recovery point, also after it has passed earlier damage', async () => {
  const { env, pathOf, flip, load } = await storedLog(numbered);
  const checkpoint = env.disk.open('/data/recovery-point-offset-checkpoint', 'write');
  checkpoint.truncate(0);
  checkpoint.write([Buffer.from('0\n1\nt 0 6\n')], 0);
  checkpoint.close();
  for (const batch of [5, 8]) flip(pathOf('.log'), (batch + 1) * BATCH_BYTES - 2);
  const { log } = await load('a crash');
  assert.deepEqual([log.damage?.firstOffset, await consume(log, 6)], [5, [6, 7]]);
});

describe('recovery after a crash, with a damaged batch among the flushed ones,', () => {
  const ordinary = (offset: number) => replicatedBatch(offset, 0, { timestamp: 1000 + offset });

  /** Changes the checksum of the second of three batches, which has this value. */
  async function recoveredAround(value: Buffer) {
    const { pathOf, flip, load } = await storedLog(
      (log) => {
        log.appendAsLeader(ordinary(0), 0);
        log.appendAsLeader(buildBatch([{ timestamp: 1001, key: null, value }]), 0);
        log.appendAsLeader(testBatch({ timestamp: 1002 }), 0);
      },
      { maxMessageBytes: 2 ** 21 },
    );
    flip(pathOf('.log'), BATCH_BYTES + BatchField.crc);
    const { log } = await load('a crash');
    return [await consume(log, 0), await consume(log, 2), log.logEndOffset];
  }
  const AROUND = [[0, 'CORRUPT_MESSAGE'], [2], 3];

  it('takes nothing in its value for the next batch', async () => {
    const withLength = (length: number) => {
      const bytes = ordinary(1);
      bytes.writeInt32BE(length, BatchField.length);
      return bytes;
    };
    const similar = [
      ordinary(0),
      ordinary(4),
      corrupted(ordinary(1)),
      withLength(-20),
      withLength(2 ** 31 - 1),
    ];
    assert.deepEqual(await recoveredAround(Buffer.concat(similar)), AROUND);
  });

  it('finds the next batch after a megabyte', async () => {
    // The search starts at the second byte of the damaged batch, and reads a megabyte at a time.
    const overhead =
      buildBatch([{ timestamp: 1001, key: null, value: Buffer.alloc(2 ** 20) }]).length - 2 ** 20;
    for (const bytes of [2 ** 20 - 10, 2 ** 20 + 10])
      assert.deepEqual(await recoveredAround(Buffer.alloc(bytes - overhead)), AROUND);
  });

  it('truncates it if no intact batch follows', async () => {
    const { pathOf, flip, load } = await storedLog(numbered);
    flip(pathOf('.log'), RECORDS * BATCH_BYTES - 2);
    const { log } = await load('a crash');
    assert.deepEqual([await consume(log, 0), log.damage], [range(0, RECORDS - 1), undefined]);
  });

  for (const [field, byte, mask, served] of [
    ['magic', BatchField.magic, 4, [0, 3]],
    // A reader cannot tell which of the two base offsets is wrong.
    ['base offset', 7, 6, [0]],
  ] as const)
    it(`keeps the batches of a compacted log around it, if its ${field} has changed`, async () => {
      const fill = (log: UnifiedLog): void => {
        for (const offset of [0, 3, 6, 9]) log.appendAsFollower(ordinary(offset), 0);
      };
      const { pathOf, flip, load } = await storedLog(fill, { compact: true });
      flip(pathOf('.log'), 2 * BATCH_BYTES + byte, mask);
      const { log } = await load('a crash');
      assert.equal(log.sizeBytes, 4 * BATCH_BYTES);
      assert.deepEqual([await consume(log, 0), await consume(log, 9)], [[...served, 'CORRUPT_MESSAGE'], [9]]);
    });
});

it('the gaps of a compacted log are not damage', async () => {
  const offsets = [0, 3, 4, 9, 20, 22, 23, 30];
  const fill = (log: UnifiedLog): void => {
    for (const offset of offsets) {
      const bytes = testBatch({ timestamp: 1000 + offset });
      batchesOf(bytes)[0]?.setBaseOffset(offset);
      log.appendAsFollower(bytes, 0);
    }
  };
  const { log } = await (await storedLog(fill, { ...SMALL_SEGMENTS, compact: true })).load('a crash');
  for (const from of range(0, 31))
    for (const options of [{}, { maxBytes: 1, room: new NoRoom() }])
      assert.deepEqual(
        await consume(log, from, options),
        offsets.filter((offset) => offset >= from),
      );
  assert.equal(log.damage, undefined);
});

it('a large batch is verified in chunks of the response budget, which are returned', async (t) => {
  const { env, load } = await storedLog((log) => log.appendAsLeader(testBatch({ valueBytes: 300_000 }), 0));
  const { log } = await load();
  const pool = new ResponseMemoryPool(2 ** 20);
  const used: number[] = [];
  const takeBack = pool.takeBack.bind(pool);
  t.mock.method(pool, 'takeBack', (buffer: Buffer) => {
    used.push(pool.usedBytes);
    takeBack(buffer);
  });
  const read = () =>
    log.readAsync({ ...READ, startOffset: 0, room: new ResponseReservation(pool, false, env.clock) });
  assert.equal((await read()).slice?.length, log.sizeBytes);
  assert.deepEqual([new Set(used), pool.usedBytes], [new Set([pool.chunkBytes]), 0]);
  pool.take(pool.freeBytes);
  assert.equal((await read()).slice?.length, log.sizeBytes, 'an exhausted budget stops no reader');
  assert.equal(pool.freeBytes, 0);
});

describe('a transaction index', () => {
  /** Producers 1, 2 and 3 write at offsets 0, 2 and 4. Only the second commits. */
  function transactions(log: UnifiedLog): void {
    for (const producerId of [1n, 2n, 3n]) {
      log.appendAsLeader(testBatch({ producerId, baseSequence: 0, transactional: true }), 0);
      log.appendAsLeader(endMarker(producerId === 2n ? 'COMMIT' : 'ABORT', producerId), 0, 'coordinator');
    }
  }
  const ABORTED = [
    { producerId: 1n, firstOffset: 0 },
    { producerId: 3n, firstOffset: 4 },
  ];
  const abortedIn = (log: UnifiedLog, startOffset = 0) =>
    log.readAsync({ ...READ, startOffset, isolation: 'last-stable-offset' }).then(
      ({ abortedTransactions }) => abortedTransactions,
      ({ error }: LogError) => error,
    );

  it('with any changed bit in an offset or a producer id gives the right transactions or an error', async () => {
    for (const position of [9, 17, 25, 33].flatMap((last) => [last, 34 + last])) {
      for (const mask of [1, 2, 4, 64]) {
        const { pathOf, flip, load } = await storedLog(transactions);
        flip(pathOf('.txnindex'), position, mask);
        const { log } = await load();
        const result = await abortedIn(log);
        if (result === 'CORRUPT_MESSAGE') assert.notEqual(log.damage, undefined);
        else assert.deepEqual(result, ABORTED, `byte ${position}, bits ${mask}`);
      }
    }
  });

  it('is compared with the log in few reads, up to the last of many small transactions', async (t) => {
    const count = 500;
    const { pathOf, flip, load } = await storedLog((log) => {
      for (const producerId of range(0, count).map(BigInt)) {
        const batch = testBatch({ producerId, baseSequence: 0, transactional: true, valueBytes: 1000 });
        log.appendAsLeader(batch, 0);
        log.appendAsLeader(endMarker('ABORT', producerId), 0, 'coordinator');
      }
    });
    flip(pathOf('.txnindex'), 34 * (count - 1) + 9);
    const { log } = await load();
    const reads = t.mock.method(log.cleanable.segments.active.records, 'readAsync');
    assert.equal(await abortedIn(log), 'CORRUPT_MESSAGE');
    assert.equal(log.damage?.firstOffset, 2 * count - 1);
    assert.ok(reads.mock.callCount() > 0 && reads.mock.callCount() < count / 25);
  });

  it('is compared with the log although a later header is malformed', async () => {
    const { env, pathOf, flip, load } = await storedLog(transactions, { indexIntervalBytes: 0 });
    const later = batchesOf(env.disk.readFile(pathOf('.log')))[2] ?? assert.fail();
    flip(pathOf('.txnindex'), 9, 16);
    const { log } = await load();
    flip(pathOf('.log'), later.start + BatchField.magic, 4);
    assert.equal(await abortedIn(log), 'CORRUPT_MESSAGE');
    assert.equal(log.damage?.firstOffset, 1);
  });

  it('that is damaged stops the cleaner, and is rebuilt after the offset index is deleted', async () => {
    const fill = (log: UnifiedLog): void => {
      transactions(log);
      log.roll();
    };
    const { env, pathOf, flip, load } = await storedLog(fill, { compact: true });
    flip(pathOf('.txnindex'), 9, 16);
    const { manager } = await load();
    for (let round = 0; round < 10; round++) await env.pass(15_000);
    assert.match(manager.cleanerState.uncleanable[0]?.reason ?? '', /transaction index does not match/);
    await manager.shutdown();
    env.disk.remove(pathOf('.index'));
    assert.deepEqual(await abortedIn((await load()).log), ABORTED);
  });

  it('keeps the entry of a damaged abort marker in recovery after a crash', async () => {
    const { env, pathOf, flip, load } = await storedLog(transactions);
    const marker = batchesOf(env.disk.readFile(pathOf('.log')))[1] ?? assert.fail();
    flip(pathOf('.log'), marker.end - 1);
    const { log } = await load('a crash');
    assert.deepEqual(log.cleanable.segments.active.transactionIndex.all().next().value?.producerId, 1n);
  });

  it('keeps the entry of a damaged abort marker, and of an earlier one only once', async () => {
    const { env, pathOf, flip, load } = await storedLog((log) => {
      transactions(log);
      log.appendAsLeader(testBatch(), 0);
    });
    const marker = batchesOf(env.disk.readFile(pathOf('.log')))[5] ?? assert.fail();
    const entries = env.disk.readFile(pathOf('.txnindex'));
    flip(pathOf('.log'), marker.end - 1);
    await load('a crash');
    assert.deepEqual(env.disk.readFile(pathOf('.txnindex')), entries);
  });

  it('has the other transactions once after recovery has passed a damaged first batch', async () => {
    for (const damaged of [2, 4]) {
      const { env, pathOf, flip, load } = await storedLog(transactions);
      const batch = batchesOf(env.disk.readFile(pathOf('.log')))[damaged] ?? assert.fail();
      flip(pathOf('.log'), batch.end - 1);
      const { log } = await load('a crash');
      assert.deepEqual([log.logEndOffset, await abortedIn(log)], [6, ABORTED.slice(0, 1)]);
    }
  });

  it('that cannot be parsed is rebuilt in recovery after a crash', async () => {
    const { pathOf, flip, load } = await storedLog(transactions);
    flip(pathOf('.txnindex'), 1);
    assert.deepEqual(await abortedIn((await load('a crash')).log), ABORTED);
  });

  /** Producer 1 commits offset 0, and aborts offset 2 in the next segment. */
  function acrossSegments(log: UnifiedLog): void {
    const send = (baseSequence: number) =>
      log.appendAsLeader(testBatch({ producerId: 1n, baseSequence, transactional: true }), 0);
    send(0);
    log.appendAsLeader(endMarker('COMMIT', 1n), 0, 'coordinator');
    send(1);
    log.roll();
    log.appendAsLeader(endMarker('ABORT', 1n), 0, 'coordinator');
  }

  it('whose transaction starts at an earlier marker of its producer gives an error', async () => {
    const { pathOf, flip, load } = await storedLog(acrossSegments);
    flip(pathOf('.txnindex', 3), 17, 3);
    assert.equal(await abortedIn((await load()).log), 'CORRUPT_MESSAGE');
  });

  it('is used if retention has deleted the first batch of a transaction', async () => {
    const { log } = await (await storedLog(acrossSegments)).load();
    log.maybeIncrementLogStartOffset(3, 'DeleteRecords');
    log.deleteOldSegments();
    assert.equal(log.segmentCount, 1);
    assert.deepEqual(await abortedIn(log, 3), [{ producerId: 1n, firstOffset: 2 }]);
  });

  it('is used if the first batch of a transaction has a damaged producer id', async () => {
    const { env, pathOf, flip, load } = await storedLog(acrossSegments);
    flip(pathOf('.log'), env.disk.readFile(pathOf('.log')).length - BATCH_BYTES + BatchField.producerId);
    assert.deepEqual(await abortedIn((await load()).log, 3), [{ producerId: 1n, firstOffset: 2 }]);
  });
});
