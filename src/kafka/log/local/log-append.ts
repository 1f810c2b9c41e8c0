import { assert } from '../../../base/assert.ts';
import { withItem } from '../../../base/collections.ts';
import type { Int64 } from '../../../base/int64.ts';
import { batchAt, NO_LEADER_EPOCH, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { type BatchHeader, headerOf } from '../common/batch-header.ts';
import { damageAsLogError, LogError } from '../common/log-error.ts';
import type { AppendInfo, AppendOrigin } from '../common/log-types.ts';
import { OffsetOrderError } from '../common/segment-errors.ts';
import type { BatchMetadata } from '../producer/producer-state-entry.ts';

/** The batches of one append, and a summary of them. */
export interface AnalyzedAppend {
  /** Whole batches, without a partial one at the end. */
  readonly records: Buffer;
  readonly batches: readonly BatchHeader[];
  /** -1 for replicated magic 0 or 1 data, whose first offset is known only after decompression. */
  readonly firstOffset: number;
  readonly lastOffsetOfFirstBatch: number;
  readonly lastOffset: number;
  readonly maxTimestamp: Int64;
  readonly lastLeaderEpoch: number;
}

/**
 * Sets the offsets and leader epoch of a leader's new batches, in place. Magic 0 and 1 messages must already
 * have their offsets, because magic 0 stores absolute offsets inside the wrapper. Returns undefined if there
 * are no batches.
 */
export function assignOffsets(
  records: Buffer,
  logEndOffset: number,
  leaderEpoch: number,
): AnalyzedAppend | undefined {
  let next = logEndOffset;
  let batches: BatchHeader[] | undefined;
  for (let batch = batchAt(records, 0); batch !== undefined; batch = batchAt(records, batch.end)) {
    if (batch.magic === 2) {
      batch.setBaseOffset(next);
      batch.setLeaderEpoch(leaderEpoch);
    } else {
      // Finding a wrapper's first offset needs decompression, which can take seconds.
      const follows = batch.isCompressed ? batch.lastOffset >= next : batch.lastOffset === next;
      assert(follows, 'magic 0 and 1 messages must already have their offsets assigned');
    }
    const header = readHeader(batch);
    batches = withItem(batches, header);
    next = header.lastOffset + 1;
  }
  return batches && summarize(records, batches, logEndOffset);
}

/**
 * Validates replicated batches before a follower appends them. Stops at the first batch whose epoch is newer
 * than the follower knows, because the sender may no longer be the leader. Returns undefined if no batch
 * remains.
 */
export function checkReplicated(records: Buffer, leaderEpoch: number): AnalyzedAppend | undefined {
  let batches: BatchHeader[] | undefined;
  let lastOffset = -1;
  for (let batch = batchAt(records, 0); batch !== undefined; batch = batchAt(records, batch.end)) {
    if (batch.leaderEpoch !== NO_LEADER_EPOCH && batch.leaderEpoch > leaderEpoch) break;
    if (!batch.isValid()) {
      // The intact batches are appended. The next fetch starts at this one.
      if (batches !== undefined) break;
      throw new LogError('CORRUPT_MESSAGE', `the batch at offset ${batch.baseOffset} has a wrong checksum`);
    }
    const header = readHeader(batch);
    if (header.lastOffset <= lastOffset) {
      throw new OffsetOrderError(
        `a replicated batch is out of order: it ends at offset ${batch.lastOffset}, but the previous batch ends at ${lastOffset}`,
      );
    }
    lastOffset = header.lastOffset;
    batches = withItem(batches, header);
  }
  return batches && summarize(records, batches);
}

function readHeader(batch: RecordBatch): BatchHeader {
  try {
    return headerOf(batch);
  } catch (error) {
    throw damageAsLogError(error);
  }
}

function summarize(
  records: Buffer,
  batches: readonly BatchHeader[],
  firstOffset?: number,
): AnalyzedAppend | undefined {
  const first = batches[0];
  const last = batches.at(-1);
  if (first === undefined || last === undefined) return undefined;
  let maxTimestamp: Int64 = -1;
  let bytes = 0;
  for (const batch of batches) {
    bytes += batch.sizeInBytes;
    if (batch.maxTimestamp > maxTimestamp) maxTimestamp = batch.maxTimestamp;
  }
  return {
    records: bytes === records.length ? records : records.subarray(0, bytes),
    batches,
    firstOffset: firstOffset ?? (first.magic === 2 ? first.baseOffset : -1),
    lastOffsetOfFirstBatch: first.lastOffset,
    lastOffset: last.lastOffset,
    maxTimestamp,
    lastLeaderEpoch: last.leaderEpoch,
  };
}

/** A follower received offsets that it already has, and must recompute its fetch position. */
export class UnexpectedAppendOffsetError extends Error {
  override name = 'UnexpectedAppendOffsetError';
  readonly firstOffset: number;
  readonly lastOffset: number;

  constructor(message: string, offsets: { readonly firstOffset: number; readonly lastOffset: number }) {
    super(message);
    this.firstOffset = offsets.firstOffset;
    this.lastOffset = offsets.lastOffset;
  }
}

/** Throws if replicated batches start below the follower's log end. */
export function checkFollowsEnd(analyzed: AnalyzedAppend, logEndOffset: number): void {
  const { firstOffset, lastOffset, lastOffsetOfFirstBatch } = analyzed;
  const first = firstOffset >= 0 ? firstOffset : lastOffsetOfFirstBatch;
  if (first >= logEndOffset) return;
  const message = `cannot append at offset ${first}, which is below the log end offset ${logEndOffset}`;
  throw new UnexpectedAppendOffsetError(message, { firstOffset: first, lastOffset });
}

/** Throws RECORD_LIST_TOO_LARGE if the append is larger than a segment. */
export function checkSize(
  { records, batches }: AnalyzedAppend,
  origin: AppendOrigin,
  segmentBytes: number,
): void {
  // `segment.bytes` may have been lowered since the leader accepted the batch. It then gets its own segment.
  if (records.length <= segmentBytes || (origin === 'replication' && batches.length === 1)) return;
  throw new LogError(
    'RECORD_LIST_TOO_LARGE',
    `an append of ${records.length} bytes is larger than segment.bytes (${segmentBytes})`,
  );
}

export function nothingAppended(logStartOffset: number): AppendInfo {
  return {
    firstOffset: -1,
    lastOffset: -1,
    appendedBytes: 0,
    duplicate: false,
    duplicateTimestamp: -1,
    lastLeaderEpoch: -1,
    logStartOffset,
  };
}

export function duplicateInfo(batch: BatchMetadata, logStartOffset: number): AppendInfo {
  return {
    ...nothingAppended(logStartOffset),
    firstOffset: batch.lastOffset - batch.offsetDelta,
    lastOffset: batch.lastOffset,
    duplicate: true,
    duplicateTimestamp: batch.timestamp,
  };
}

export function appendedInfo(analyzed: AnalyzedAppend, logStartOffset: number): AppendInfo {
  return {
    firstOffset: analyzed.firstOffset,
    lastOffset: analyzed.lastOffset,
    appendedBytes: analyzed.records.length,
    duplicate: false,
    duplicateTimestamp: -1,
    lastLeaderEpoch: analyzed.lastLeaderEpoch,
    logStartOffset,
  };
}
