import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BatchFilter, type BatchFilterOptions } from '../../../../../src/kafka/log/cleaner/batch-filter.ts';
import { CleanedTransactions } from '../../../../../src/kafka/log/cleaner/cleaned-transactions.ts';
import { CleaningStats } from '../../../../../src/kafka/log/cleaner/cleaning.ts';
import { IoThrottle } from '../../../../../src/kafka/log/cleaner/io-throttle.ts';
import {
  dirtyRatio,
  isWorthCleaning,
  logToClean,
} from '../../../../../src/kafka/log/cleaner/log-to-clean.ts';
import { OffsetMap } from '../../../../../src/kafka/log/cleaner/offset-map.ts';
import { groupSegments } from '../../../../../src/kafka/log/cleaner/segment-groups.ts';
import { SupersededOffsets } from '../../../../../src/kafka/log/cleaner/superseded-offsets.ts';
import type { LogConfig } from '../../../../../src/kafka/log/common/log-config.ts';
import { LogCleaner } from '../../../../../src/kafka/log/log-cleaner.ts';
import { MAX_RELATIVE_OFFSET } from '../../../../../src/kafka/log/segment/offset-index.ts';
import type { LogSegment } from '../../../../../src/kafka/log/segment/segment.ts';
import type { RecordBatch } from '../../../../../src/wire/kafka/records/batch.ts';
import { type BatchOptions, buildBatch } from '../../../../../src/wire/kafka/records/builder.ts';
import { readBatch } from '../../../../../src/wire/kafka/records/records.ts';
import { atOnce } from '../../../../support/at-once.ts';
import { appendKeyed, compactedConfig, dataOf, type KeyValue } from '../../../../support/kafka/compaction.ts';
import { buildLegacySet } from '../../../../support/kafka/legacy-set.ts';
import { endMarker, testBatch } from '../../../../support/kafka/log-batches.ts';
import { BATCH_BYTES, firstBatch, logBed } from '../../../../support/kafka/log-bed.ts';
import { DEFAULT_CLEANER_CONFIG } from '../../../../support/kafka/log-defaults.ts';
import { A } from '../../../../support/kafka/replica-bed.ts';
import { fake, itEach } from '../../../../support/kafka/rule-tables.ts';
import { VirtualTime } from '../../../../support/virtual-time.ts';

const NOW_MS = 5000;
const whole = (key: string) => [Buffer.from(key), { start: 0, end: key.length }] as const;
const drafts = (records: readonly KeyValue[]) =>
  records.map(([key, value], index) => ({
    offset: index,
    timestamp: 1,
    key: key === null ? null : Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
  }));

describe('the cleaner, when the last record of key "old" is at offset 9', () => {
  type Case = Partial<BatchFilterOptions> & { batches: Buffer[]; latestOffset?: number; aborted?: boolean };
  function filtered({ batches, latestOffset = 9, aborted = false, ...options }: Case) {
    const map = new OffsetMap({ bufferBytes: 240, loadFactor: 0.9 }, 5, 1);
    map.put(...whole('first'), 0);
    map.put(...whole('old'), 9);
    map.latestOffset = latestOffset;
    const transactions = new CleanedTransactions();
    if (aborted)
      transactions.expect([{ producerId: 1n, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }]);
    const stats = new CleaningStats(0);
    const filter = new BatchFilter({
      map,
      transactions,
      stats,
      lastRecords: new Map(),
      nowMs: NOW_MS,
      deleteRetentionMs: 100,
      isFullyReplicated: true,
      keepLegacyTombstones: false,
      endOffset: 10,
      ...options,
    });
    const kept = batches.map((bytes) => atOnce(filter.filter(firstBatch(bytes))));
    assert.equal(stats.messagesRead, batches.flatMap((bytes) => [...readBatch(firstBatch(bytes))]).length);
    return kept.map((bytes) => bytes && firstBatch(bytes));
  }
  function summary(batch: RecordBatch | undefined): string {
    if (batch === undefined) return 'dropped';
    const keys = Array.from(readBatch(batch), ({ key }) => (batch.isControl ? 'marker' : String(key)));
    return (
      (keys.join() || 'empty') +
      (batch.deleteHorizonMs === undefined ? '' : ` until ${batch.deleteHorizonMs}`)
    );
  }
  const [OLD, NEW, TOMBSTONE, KEYLESS] = [
    ['old', 'v'],
    ['first', 'v'],
    ['gone', null],
    [null, 'v'],
  ] as const;
  const data = (records: readonly KeyValue[], options: BatchOptions = {}) =>
    buildBatch(drafts(records), options);
  const legacy = (...records: KeyValue[]) =>
    buildLegacySet(drafts(records), { magic: 1, compression: 'gzip' });
  const producer = { producerId: 1n, producerEpoch: 0, baseSequence: 0 };
  const transactional = data([NEW], { ...producer, transactional: true });
  const commit = endMarker('COMMIT', 1n);
  const control = { ...producer, transactional: true, control: true };
  const expiredMarker = buildBatch([...readBatch(firstBatch(commit))], {
    ...control,
    deleteHorizonMs: NOW_MS,
  });
  const last = (lastDataOffset: number, producerEpoch = 0) =>
    new Map([[1n, { lastDataOffset, producerEpoch }]]);

  itEach(
    (input: Case) => filtered(input).map(summary),
    [
      [
        'removes superseded and keyless records',
        { batches: [data([NEW, OLD, KEYLESS]), legacy(NEW, OLD, KEYLESS)] },
        ['first', 'first'],
      ],
      [
        'keeps records beyond the offset map',
        { batches: [data([OLD, KEYLESS]), legacy(OLD, KEYLESS)], latestOffset: 0 },
        ['null', 'null'],
      ],
      ['gives a tombstone a delete horizon', { batches: [data([TOMBSTONE])] }, ['gone until 5100']],
      ['sets no horizon for a superseded tombstone', { batches: [data([NEW, ['old', null]])] }, ['first']],
      [
        'keeps the horizon when it rewrites a batch',
        { batches: [data([OLD, TOMBSTONE], { deleteHorizonMs: NOW_MS + 1 })] },
        ['gone until 5001'],
      ],
      [
        'removes only tombstones at the horizon',
        { batches: [data([NEW, TOMBSTONE], { deleteHorizonMs: NOW_MS })] },
        ['first until 5000'],
      ],
      [
        'keeps tombstones and markers for a replica that is out of sync',
        {
          batches: [data([TOMBSTONE], { deleteHorizonMs: NOW_MS }), legacy(TOMBSTONE), expiredMarker],
          isFullyReplicated: false,
        },
        ['gone until 5000', 'gone', 'marker until 5000'],
      ],
      [
        'removes an old-format tombstone from an old segment',
        { batches: [legacy(TOMBSTONE)], endOffset: 1 },
        ['dropped'],
      ],
      [
        'keeps an old-format tombstone in a recent segment',
        { batches: [legacy(TOMBSTONE)], keepLegacyTombstones: true },
        ['gone'],
      ],
      ['keeps the last batch of the range, empty', { batches: [data([OLD])], endOffset: 1 }, ['empty']],
      [
        "keeps a producer's last batch, empty",
        { batches: [data([OLD], producer)], lastRecords: last(0) },
        ['empty'],
      ],
      [
        "drops a producer's earlier batch",
        { batches: [data([OLD], producer)], lastRecords: last(5) },
        ['dropped'],
      ],
      ['drops the batch of an expired producer', { batches: [data([OLD], producer)] }, ['dropped']],
      [
        "keeps the marker with a producer's epoch, empty",
        { batches: [data([OLD], producer), expiredMarker], lastRecords: last(-1) },
        ['dropped', 'empty'],
      ],
      [
        'drops a marker of an earlier producer epoch',
        { batches: [expiredMarker], lastRecords: last(-1, 1) },
        ['dropped'],
      ],
      ['keeps a marker while its records remain', { batches: [transactional, commit] }, ['first', 'marker']],
      [
        'gives a marker without records a horizon',
        { batches: [data([NEW], producer), commit] },
        ['first', 'marker until 5100'],
      ],
      [
        'removes aborted records before their marker',
        { batches: [transactional, endMarker('ABORT', 1n)], aborted: true },
        ['dropped', 'marker'],
      ],
      [
        'gives an abort marker without records a horizon',
        { batches: [endMarker('ABORT', 1n), endMarker('ABORT', 2n)], aborted: true },
        ['marker until 5100', 'marker until 5100'],
      ],
      [
        'keeps control records of other types',
        { batches: [data([['\0\0\0\x09', 'v']], control)] },
        ['marker'],
      ],
    ],
  );

  it('keeps the format and timestamp type of a rewritten batch', () => {
    const appendTime = { logAppendTimeMs: 77 };
    const oldFormats = [
      { magic: 0 },
      { magic: 1 },
      { magic: 1, timestampType: 'LogAppendTime', ...appendTime },
    ] as const;
    const batches = [
      data([NEW, OLD]),
      data([NEW, OLD], appendTime),
      data([OLD]),
      data([OLD], appendTime),
      ...oldFormats.map((format) => buildLegacySet(drafts([NEW, OLD]), { compression: 'gzip', ...format })),
    ];
    const header = (batch?: RecordBatch) => [batch?.magic, batch?.timestampType, batch?.maxTimestamp];
    assert.deepEqual(filtered({ batches, endOffset: 1 }).map(header), batches.map(firstBatch).map(header));
  });
});

describe('the dirty range of segments that are 300, 200, 100 and 0 ms old', () => {
  type Case = Partial<LogConfig> & { cleaned?: number; logStart?: number; highWatermark?: number };
  const usual = { range: [0, 3], isReset: false, overdueMs: 0, isWorth: true };
  itEach(
    async ({ cleaned = 0, logStart = 0, highWatermark = 4, ...config }: Case) => {
      const { log } = await logBed([], { segmentBytes: BATCH_BYTES, ...config });
      for (const ageMs of [300, 200, 100, 0]) log.appendAsLeader(testBatch({ timestamp: NOW_MS - ageMs }), 0);
      log.updateHighWatermark(highWatermark);
      log.maybeIncrementLogStartOffset(logStart, 'test');
      log.cleanable.cleanedOffset = cleaned;
      const target = logToClean(log.cleanable, NOW_MS);
      assert.ok(dirtyRatio(target) >= 0);
      return {
        range: [target.firstDirtyOffset, target.firstUncleanableOffset],
        isReset: target.resetsCheckpoint,
        overdueMs: target.overdueMs,
        isWorth: isWorthCleaning(target),
      };
    },
    [
      ['ends at the active segment', {}, usual],
      ['ends at the high watermark', { highWatermark: 2 }, { ...usual, range: [0, 2] }],
      [
        'includes records that are exactly min.compaction.lag.ms old',
        { minCompactionLagMs: 200 },
        { ...usual, range: [0, 2] },
      ],
      [
        'must exceed min.cleanable.dirty.ratio',
        { cleaned: 1, highWatermark: 2 },
        { ...usual, range: [1, 2], isWorth: false },
      ],
      [
        'is cleaned anyway after max.compaction.lag.ms',
        { cleaned: 2, maxCompactionLagMs: 99 },
        { ...usual, range: [2, 3], overdueMs: 1 },
      ],
      [
        'is not cleaned if the overdue records are uncommitted',
        { highWatermark: 0, maxCompactionLagMs: 299 },
        { ...usual, range: [0, 0], overdueMs: 1, isWorth: false },
      ],
      [
        'is empty with a checkpoint at the log end',
        { cleaned: 4 },
        { ...usual, range: [4, 3], isWorth: false },
      ],
      ['ignores a checkpoint beyond the log end', { cleaned: 5 }, { ...usual, isReset: true }],
      [
        'ignores a checkpoint below the log start',
        { logStart: 1 },
        { ...usual, range: [1, 3], isReset: true },
      ],
    ],
  );
});

describe('two segments', () => {
  itEach(
    ({
      sizeBytes = 50,
      offsetIndex = 10,
      timeIndex = 10,
      endOffset = MAX_RELATIVE_OFFSET + 1,
    }: {
      sizeBytes?: number;
      offsetIndex?: number;
      timeIndex?: number;
      endOffset?: number;
    }) => {
      const segments = [0, 1].map((baseOffset) =>
        fake<LogSegment>({
          baseOffset,
          sizeBytes,
          offsetIndex: { sizeBytes: offsetIndex },
          timeIndex: { sizeBytes: timeIndex },
        }),
      );
      return groupSegments(segments, { segmentBytes: 100, segmentIndexBytes: 20 }, endOffset).length;
    },
    [
      ['are merged if they reach all limits exactly', {}, 1],
      ['stay apart beyond segment.bytes', { sizeBytes: 51 }, 2],
      ['stay apart if the offset index would overflow', { offsetIndex: 11 }, 2],
      ['stay apart if the time index would overflow', { timeIndex: 11 }, 2],
      ['stay apart beyond the largest relative offset', { endOffset: MAX_RELATIVE_OFFSET + 2 }, 2],
      ['are merged across any offsets if they are empty', { sizeBytes: 0, endOffset: 2 ** 40 }, 1],
    ],
  );
});

it('the offset map counts each key once, and refuses keys beyond its capacity', () => {
  const map = new OffsetMap({ bufferBytes: 4 * 24, loadFactor: 0.5 }, 9, 1);
  assert.deepEqual(
    ['a', 'a', 'b', 'c'].map((key, offset) => map.put(...whole(key), offset)),
    [true, true, true, false],
  );
  assert.deepEqual(
    ['a', 'b', 'c'].map((key) => map.get(...whole(key))),
    [1, 2, -1],
  );
  assert.throws(() => new OffsetMap({ bufferBytes: 24, loadFactor: 0.5 }, 9, 1), /at least one key/);
});

it("the cleaner's throttle carries delays under a millisecond over", () => {
  const throttle = new IoThrottle(new VirtualTime(), 2000);
  assert.deepEqual(
    [1, 1, 2].map((bytes) => throttle.delayMs(bytes)),
    [0, 1, 2],
  );
});

describe('a cleaning whose offset map holds two keys', () => {
  // Each inner list is a segment, each string a batch, and each letter the key of a record. "-" has no key.
  itEach(
    async ({
      segments,
      cleaned = 0,
      warnings = 0,
    }: {
      segments: string[][];
      cleaned?: number;
      warnings?: number;
    }) => {
      const { log, env } = await logBed([], compactedConfig(), {
        cleaner: { ...DEFAULT_CLEANER_CONFIG, enabled: false },
      });
      for (const segment of segments) {
        for (const keys of segment)
          appendKeyed(log, { records: Array.from(keys, (key): KeyValue => [key === '-' ? null : key, '']) });
        log.roll();
      }
      log.cleanable.cleanedOffset = cleaned;
      const cleaner: LogCleaner = new LogCleaner(
        env,
        { ...DEFAULT_CLEANER_CONFIG, dedupeBufferBytes: 3 * 24 },
        { logs: () => [log], cleanedOffsetChanged: async () => cleaner.pause(A) },
      );
      cleaner.start();
      await env.pass();
      assert.equal(env.logged.warn.length, warnings);
      return [log.cleanable.cleanedOffset, dataOf(log).map((line) => Number.parseInt(line, 10))];
    },
    [
      ['covers several segments', { segments: [['a'], ['a'], ['a']] }, [3, [2]]],
      [
        'ends inside the batch that fills the map',
        { segments: [['aabc', '-'], ['-']] },
        [3, [1, 2, 3, 4, 5]],
      ],
      ['continues inside a batch', { segments: [['a', 'bcad']], cleaned: 3 }, [5, [1, 2, 3, 4]]],
      [
        'needs no room for records without a key, and warns of them',
        { warnings: 1, segments: [['-aa']] },
        [3, [2]],
      ],
    ],
  );
});

it('superseded offsets cover only whole mapped batches among the first 2^27 dirty offsets', () => {
  const first = 2 ** 40;
  const superseded = new SupersededOffsets(first, 2 * first);
  const map = new OffsetMap({ bufferBytes: 240, loadFactor: 0.9 }, 9, 1, superseded);
  const put = (key: string, delta: number) => map.put(...whole(key), first + delta);
  const covers = (from: number, to: number) => superseded.covers(first + from, first + to);
  for (const [delta, key] of [...'abcb'].entries()) put(key, delta);
  assert.equal(covers(0, 3), false);
  superseded.endBatch(first + 3);
  // In 32 bits, the first of these offsets would equal that of "a".
  for (const [delta, key] of [...'ddc'].entries()) put(key, 2 ** 32 + delta);
  superseded.endBatch(first + 2 ** 32 + 2);
  assert.deepEqual([covers(0, 3), covers(-1, 3), covers(2 ** 32, 2 ** 32 + 2)], [true, false, false]);
  assert.deepEqual(
    [0, 1, 2, 3].map((delta) => superseded.has(first + delta)),
    [false, true, true, false],
  );
});
