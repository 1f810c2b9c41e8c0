import { assert } from '../../../base/assert.ts';
import { addInt64 } from '../../../base/int64.ts';
import type { Steps } from '../../../base/steps.ts';
import type { RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { type BatchOptions, RecordBatchBuilder } from '../../../wire/kafka/records/builder.ts';
import { RECOMPRESSED_BYTES_PER_US } from '../../../wire/kafka/records/compression-steps.ts';
import { LegacySetBuilder } from '../../../wire/kafka/records/legacy.ts';
import { readInSteps } from '../../../wire/kafka/records/read-in-steps.ts';
import type { LogRecord } from '../../../wire/kafka/records/record.ts';
import type { RecordScanner } from '../../../wire/kafka/records/record-scanner.ts';
import { bodyOf, everyRecord } from './batch-reading.ts';
import type { CleanedTransactions } from './cleaned-transactions.ts';
import type { CleaningStats } from './cleaning.ts';
import type { OffsetMap } from './offset-map.ts';
import type { SupersededOffsets } from './superseded-offsets.ts';

/** Usually enough for a record's length, attributes, timestamp and offset. */
const RECORD_PREFIX_BYTES = 10;

/** The last record that an active producer wrote to the log. */
export interface LastRecordOfProducer {
  /** -1 if the last record is a transaction marker, which is identified by the epoch instead. */
  readonly lastDataOffset: number;
  readonly producerEpoch: number;
}

export interface BatchFilterOptions {
  readonly map: OffsetMap;
  readonly transactions: CleanedTransactions;
  readonly lastRecords: ReadonlyMap<bigint, LastRecordOfProducer>;
  /** When the cleaning started. */
  readonly nowMs: number;
  /** `delete.retention.ms` */
  readonly deleteRetentionMs: number;
  /** False while a replica may lack tombstones and markers. They are then kept past their delete horizon. */
  readonly isFullyReplicated: boolean;
  /**
   * Whether to keep tombstones of magic 0 and 1. These have no delete horizon, so the segment's age decides.
   */
  readonly keepLegacyTombstones: boolean;
  /** First offset that this cleaning does not touch. */
  readonly endOffset: number;
  readonly stats: CleaningStats;
}

/** What to do with a batch that has no records left: `keep` preserves its sequence or last offset. */
type EmptyBatch = 'keep' | 'drop';

/**
 * Decides, batch by batch, what a cleaning keeps: the last record of each key, tombstones and transaction
 * markers until their delete horizon, and, even if empty, the last batch of each active producer and of the
 * cleaned range (Apache's LogCleaner.cleanInto and MemoryRecords.filterTo). Unlike LogCleaner 3.9, it removes
 * no tombstone or marker while a replica is out of sync, because that replica would keep the deleted value or
 * the aborted records.
 */
export class BatchFilter {
  private readonly options: BatchFilterOptions;

  constructor(options: BatchFilterOptions) {
    this.options = options;
  }

  /**
   * Returns the bytes to keep (the batch itself or a rewritten one), or undefined to drop it. Throws
   * MalformedError for a corrupt batch, which must not be rewritten into a valid one.
   */
  *filter(batch: RecordBatch): Steps<Buffer | undefined> {
    batch.ensureValid();
    const { transactions, stats } = this.options;
    const isUnneeded = batch.isControl ? transactions.passControl(batch) : transactions.passData(batch);
    const dropsRecords = isUnneeded && (!batch.isControl || this.isExpired(batch));
    const ifEmpty = this.isKeptEmpty(batch) ? 'keep' : 'drop';
    const kept = dropsRecords
      ? emptied(batch, ifEmpty)
      : yield* this.keepNeeded(batch, { ifEmpty, setsHorizon: batch.isControl && isUnneeded });
    stats.bytesRead += batch.sizeInBytes;
    if (dropsRecords) stats.messagesRead += batch.count ?? 0;
    stats.bytesWritten += kept?.length ?? 0;
    return kept;
  }

  /** Whether the tombstones or the marker in a batch may be removed. */
  private isExpired({ deleteHorizonMs }: RecordBatch): boolean {
    const { isFullyReplicated, nowMs } = this.options;
    return isFullyReplicated && deleteHorizonMs !== undefined && deleteHorizonMs <= nowMs;
  }

  private isKeptEmpty(batch: RecordBatch): boolean {
    if (batch.magic < 2) return false;
    if (batch.nextOffset === this.options.endOffset) return true;
    if (!batch.hasProducerId) return false;
    const last = this.options.lastRecords.get(batch.producerId);
    if (last === undefined) return false;
    return last.lastDataOffset >= 0
      ? batch.lastOffset === last.lastDataOffset
      : batch.isControl && batch.producerEpoch === last.producerEpoch;
  }

  private *keepNeeded(
    batch: RecordBatch,
    how: { readonly ifEmpty: EmptyBatch; readonly setsHorizon: boolean },
  ): Steps<Buffer | undefined> {
    if (batch.magic < 2) return yield* this.keepLegacy(batch);
    const { map, stats } = this.options;
    const { count = 0, baseOffset, baseTimestamp, isControl } = batch;
    if (count === 0) return emptied(batch, how.ifEmpty);
    const body = yield* bodyOf(batch);
    const isKept = Buffer.allocUnsafe(Math.max(0, Math.min(count, body.length)));
    const appendTime = batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined;
    const superseded = map.superseded?.covers(baseOffset, batch.lastOffset) ? map.superseded : undefined;
    const keepsTombstones = !this.isExpired(batch);
    let kept = 0;
    let keptBytes = 0;
    let hasTombstones = false;
    yield* everyRecord(body, count, (record, index) => {
      const offset = baseOffset + record.offsetDelta;
      const isNeeded =
        isControl ||
        offset > map.latestOffset ||
        (this.isLatest(body, record, offset, superseded) && (record.hasValue || keepsTombstones));
      isKept[index] = isNeeded ? 1 : 0;
      if (!isNeeded) return true;
      kept++;
      keptBytes += record.content.end - record.content.start;
      if (!record.hasValue) hasTombstones = true;
      return true;
    });
    stats.messagesRead += count;
    stats.messagesWritten += kept;
    if (kept === 0) return emptied(batch, how.ifEmpty);
    const setsHorizon = (hasTombstones || how.setsHorizon) && batch.deleteHorizonMs === undefined;
    if (kept === count && !setsHorizon) return batch.bytes();
    const { nowMs, deleteRetentionMs } = this.options;
    const deleteHorizonMs = setsHorizon ? nowMs + deleteRetentionMs : batch.deleteHorizonMs;
    const header = identityOf(batch);
    header.compression = batch.compression;
    if (appendTime !== undefined) header.logAppendTimeMs = appendTime;
    if (deleteHorizonMs !== undefined) header.deleteHorizonMs = deleteHorizonMs;
    const builder = new RecordBatchBuilder(header, keptBytes + kept * RECORD_PREFIX_BYTES);
    const append = ({ timestampDelta, offsetDelta, content }: RecordScanner): boolean => {
      const timestamp = appendTime ?? addInt64(baseTimestamp, timestampDelta);
      builder.appendContent(timestamp, baseOffset + offsetDelta, body.subarray(content.start, content.end));
      return true;
    };
    yield* everyRecord(body, count, append, isKept);
    return yield* builder.buildInSteps();
  }

  private isLatest(
    body: Buffer,
    scanner: RecordScanner,
    offset: number,
    superseded?: SupersededOffsets,
  ): boolean {
    const { map, stats } = this.options;
    if (!scanner.hasKey) {
      stats.invalidMessages += 1;
      return false;
    }
    return superseded === undefined ? offset >= map.get(body, scanner.key) : !superseded.has(offset);
  }

  /** Filters a magic 0 or 1 batch: a single message, or a compressed wrapper around several. */
  private *keepLegacy(batch: RecordBatch): Steps<Buffer | undefined> {
    const { stats } = this.options;
    assert(batch.magic < 2, 'expected a batch of magic 0 or 1');
    const appendTime = batch.timestampType === 'LogAppendTime';
    let builder: LegacySetBuilder | undefined;
    let isWhole = true;
    for (const read of readInSteps(batch)) {
      if (typeof read === 'number') {
        yield read;
        continue;
      }
      stats.messagesRead += 1;
      if (!this.isLegacyNeeded(read)) {
        isWhole = false;
        continue;
      }
      stats.messagesWritten += 1;
      builder ??= new LegacySetBuilder({
        magic: batch.magic === 0 ? 0 : 1,
        compression: batch.compression,
        ...(appendTime ? { timestampType: 'LogAppendTime', logAppendTimeMs: batch.maxTimestamp } : {}),
      });
      yield* builder.append(read);
    }
    if (builder === undefined) return undefined;
    yield builder.uncompressedBytes / RECOMPRESSED_BYTES_PER_US;
    return isWhole ? batch.bytes() : yield* builder.build();
  }

  private isLegacyNeeded(record: LogRecord): boolean {
    const { map, stats, keepLegacyTombstones, isFullyReplicated } = this.options;
    if (record.offset > map.latestOffset) return true;
    if (record.key === null) {
      stats.invalidMessages += 1;
      return false;
    }
    const isLatest = record.offset >= map.get(record.key, { start: 0, end: record.key.length });
    return isLatest && (record.value !== null || keepLegacyTombstones || !isFullyReplicated);
  }
}

/** A rewritten batch keeps its offsets, leader epoch and producer, whichever records are removed. */
function identityOf(batch: RecordBatch): BatchOptions {
  return {
    baseOffset: batch.baseOffset,
    lastOffset: batch.lastOffset,
    leaderEpoch: batch.leaderEpoch,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    transactional: batch.isTransactional,
    control: batch.isControl,
  };
}

function emptied(batch: RecordBatch, ifEmpty: EmptyBatch): Buffer | undefined {
  if (ifEmpty === 'drop' || batch.magic < 2) return undefined;
  const { maxTimestamp } = batch;
  const appendTime = batch.timestampType === 'LogAppendTime' ? { logAppendTimeMs: maxTimestamp } : {};
  return new RecordBatchBuilder({ ...identityOf(batch), maxTimestamp, ...appendTime }).build();
}
