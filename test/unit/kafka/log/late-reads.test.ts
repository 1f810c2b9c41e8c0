import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { type FileSlice, SliceGoneError } from '../../../../src/kafka/log/common/file-slices.ts';
import type { LogConfig } from '../../../../src/kafka/log/common/log-config.ts';
import type { LogReadResult, ReadOptions } from '../../../../src/kafka/log/common/log-types.ts';
import type { ReadRoom } from '../../../../src/kafka/log/common/read-memory-budget.ts';
import { RecordFile } from '../../../../src/kafka/log/segment/record-file.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { endMarker, testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logConfig, logEnv } from '../../../support/kafka/log-env.ts';
import { NoRoom } from '../../../support/kafka/no-room.ts';
import { runRetention } from '../../../support/kafka/run-retention.ts';
import { settle } from '../../../support/settle.ts';

const DELETE_DELAY_MS = 1000;

async function openLog(changes: Partial<LogConfig> = {}, hotTailBytes = 0) {
  const env = logEnv();
  const configFor = () => logConfig({ fileDeleteDelayMs: DELETE_DELAY_MS, ...changes });
  const manager = await loadedManager(env, { configFor, hotTailBytes });
  const log = manager.getOrCreate({ topic: 't', partition: 0 }, { isNew: true, topicId: undefined });
  return { env, log };
}

function append(log: UnifiedLog, ...batches: Buffer[]): void {
  for (const batch of batches) log.appendAsLeader(batch, 0);
  log.updateHighWatermark(log.logEnd);
}

function readAll(log: UnifiedLog, room?: ReadRoom): LogReadResult {
  const options = {
    startOffset: 0,
    maxBytes: 1_000_000,
    isolation: 'high-watermark',
    minOneMessage: true,
  } as const;
  return log.read({ ...options, room });
}

async function contentOf({ chunks, slice }: LogReadResult): Promise<Buffer> {
  if (slice === undefined) return Buffer.concat(chunks);
  const bytes = Buffer.alloc(slice.length);
  const middle = slice.length >> 1;
  await slice.readInto(bytes.subarray(middle), middle);
  await slice.readInto(bytes.subarray(0, middle), 0);
  return bytes;
}

describe('a read that leaves the records in their file', () => {
  it('gives the same batches as one that takes them into memory', async () => {
    const batch = fc.record({
      count: fc.integer({ min: 1, max: 5 }),
      valueBytes: fc.integer({ min: 0, max: 300 }),
      transactional: fc.boolean(),
    });
    const story = fc.record({
      batches: fc.array(batch, { minLength: 1, maxLength: 30 }),
      indexIntervalBytes: fc.integer({ min: 0, max: 2000 }),
      segmentBytes: fc.integer({ min: 2000, max: 20_000 }),
      highWatermark: fc.nat(90),
      startOffset: fc.nat(90),
      maxBytes: fc.integer({ min: 1, max: 6000 }),
      minOneMessage: fc.boolean(),
      isolation: fc.constantFrom('log-end', 'high-watermark', 'last-stable-offset'),
      hotTailBytes: fc.constantFrom(0, 5000),
    });
    await fc.assert(
      fc.asyncProperty(
        story,
        async ({ batches, indexIntervalBytes, segmentBytes, hotTailBytes, ...asked }) => {
          const { log } = await openLog({ indexIntervalBytes, segmentBytes }, hotTailBytes);
          for (const [index, { transactional, ...each }] of batches.entries()) {
            const producer = { producerId: BigInt(index), baseSequence: 0, transactional };
            log.appendAsLeader(testBatch({ ...each, ...(transactional ? producer : {}) }), 0);
            if (transactional) log.appendAsLeader(endMarker('ABORT', BigInt(index)), 0, 'coordinator');
          }
          log.updateHighWatermark(Math.min(asked.highWatermark, log.logEndOffset));
          const options: ReadOptions = {
            ...asked,
            startOffset: Math.min(asked.startOffset, log.logEndOffset),
          };
          const usual = log.read(options);
          const room = new NoRoom();
          const late = log.read({ ...options, room });
          assert.equal(late.chunks.length, 0);
          assert.deepEqual(await contentOf(late), await contentOf(usual));
          assert.deepEqual(
            [late.bytes, late.abortedTransactions, late.fetchOffset],
            [usual.bytes, usual.abortedTransactions, usual.fetchOffset],
          );
          room.clear();
        },
      ),
      { numRuns: 100 },
    );
  });

  it('outlives the removal of the segment and the end of the log, and then lets its file go', async () => {
    const { env, log } = await openLog({ segmentBytes: 200, retentionMs: -1 });
    append(log, testBatch({ valueBytes: 100 }), testBatch({ valueBytes: 100 }));
    const expected = await contentOf(readAll(log));
    const room = new NoRoom();
    const late = readAll(log, room);
    log.maybeIncrementLogStartOffset(1, 'a test wants it');
    assert.equal(runRetention(log), 1);
    await settle();
    env.time.advance(DELETE_DELAY_MS);
    await settle();
    assert.deepEqual(
      env.disk.list(log.directory).filter((name) => name.startsWith('00000000000000000000.')),
      [],
    );
    log.abandon();
    assert.deepEqual(await contentOf(late), expected);
    const [slice] = room.slices;
    assert.equal(slice?.isLeftOver, true);
    room.clear();
    await assert.rejects(contentOf(late), /is closed/);
  });

  it('fails where its records were truncated, and only there', async () => {
    const { log } = await openLog();
    append(log, testBatch());
    const [room, both] = [new NoRoom(), new NoRoom()];
    const first = readAll(log, room);
    append(log, testBatch());
    const second = readAll(log, both);
    const underWay = contentOf(second);
    const expected = await contentOf(readAll(log));
    log.truncateTo(1);
    // The same length as the previous data.
    append(log, testBatch({ timestamp: 5 }));
    await assert.rejects(contentOf(second), SliceGoneError);
    await assert.rejects(underWay, SliceGoneError);
    assert.deepEqual(await contentOf(first), expected.subarray(0, first.bytes));
  });

  it('has what is still on its way to the file, until the log gives that up', async () => {
    const { disk } = logEnv();
    const file = new RecordFile(disk.open('/records', 'create'));
    file.append(Buffer.from('written '));
    file.preallocate(100);
    file.writeBehind({ written: () => undefined, failed: assert.ifError });
    file.holdUntil(new Promise(() => undefined));
    file.append(Buffer.from('waiting'));
    const [first, second] = [file.slices.take(0, 8), file.slices.take(8, 7)];
    const read = async (slice: FileSlice) => {
      const target = Buffer.alloc(slice.length);
      await slice.readInto(target, 0);
      return String(target);
    };
    assert.deepEqual([await read(first), await read(second)], ['written ', 'waiting']);
    file.close();
    assert.equal(await read(first), 'written ');
    await assert.rejects(read(second), SliceGoneError);
  });
});
