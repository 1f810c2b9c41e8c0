import type { LateBytes } from '../../../base/byte-writer.ts';
import type { Int64 } from '../../../base/int64.ts';
import type { ReadRoom } from './read-memory-budget.ts';

/** An offset and, if known, the position of its batch. */
export interface LogOffsetMetadata {
  readonly messageOffset: number;
  /** Base offset of the segment, or -1 when only the offset is known. */
  readonly segmentBaseOffset: number;
  /** Byte position in that segment, or -1. */
  readonly positionInSegment: number;
}

export function offsetOnly(messageOffset: number): LogOffsetMetadata {
  return { messageOffset, segmentBaseOffset: -1, positionInSegment: -1 };
}

export function isOffsetOnly(metadata: LogOffsetMetadata): boolean {
  return metadata.segmentBaseOffset < 0;
}

/** The source of an append, which decides the producer checks that apply (Apache's AppendOrigin). */
export type AppendOrigin = 'client' | 'coordinator' | 'replication';

export interface AppendInfo {
  /** Offset of the first record. -1 for replicated magic 0 or 1 data, whose header does not have it. */
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Bytes written; 0 for a duplicate. */
  readonly appendedBytes: number;
  /** The batch was already in the log. Nothing was written, and the offsets are those of the original. */
  readonly duplicate: boolean;
  /** For a duplicate, the timestamp of the original batch. Otherwise -1. */
  readonly duplicateTimestamp: Int64;
  readonly lastLeaderEpoch: number;
  readonly logStartOffset: number;
}

/** How far a read may go: a follower to the log end, a consumer to the high watermark or last stable offset. */
export type ReadIsolation = 'log-end' | 'high-watermark' | 'last-stable-offset';

export interface ReadOptions {
  readonly startOffset: number;
  readonly maxBytes: number;
  readonly isolation: ReadIsolation;
  /** Return the first batch even when it is larger than `maxBytes`, so that a reader always makes progress. */
  readonly minOneMessage: boolean;
  /** The memory budget of the read. Without one, everything is read into memory. */
  readonly room?: ReadRoom | undefined;
  /** Read the files even if the hot tail has the records, which would hide damage. */
  readonly skipsHotTail?: boolean;
}

export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: number;
}

export interface LogReadResult {
  /** Position of the batch that contains the start offset. */
  readonly fetchOffset: LogOffsetMetadata;
  /** Whole batches in order, sharing memory with the log: read only. The first may begin below the start offset. */
  readonly chunks: readonly Buffer[];
  /** The batches as a file slice, if they did not fit the memory budget. `chunks` is then empty. */
  readonly slice?: LateBytes | undefined;
  readonly bytes: number;
  /** Present for `last-stable-offset` reads. */
  readonly abortedTransactions: readonly AbortedTransaction[] | undefined;
}

/** A consistent snapshot of the log's four offsets. */
export interface LogOffsetSnapshot {
  readonly logStartOffset: number;
  readonly logEnd: LogOffsetMetadata;
  readonly highWatermark: LogOffsetMetadata;
  readonly lastStable: LogOffsetMetadata;
}

export interface TimestampAndOffset {
  readonly timestamp: Int64;
  readonly offset: number;
  /** -1 when unknown. */
  readonly leaderEpoch: number;
}

/** The result of OffsetForLeaderEpoch. Both fields are -1 if the epoch is unknown. */
export interface EpochEndOffset {
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

/** ListOffsets' special timestamps. */
export const ListOffsetsTimestamp = {
  LATEST: -1,
  EARLIEST: -2,
  MAX_TIMESTAMP: -3,
  EARLIEST_LOCAL: -4,
  LATEST_TIERED: -5,
  EARLIEST_PENDING_UPLOAD: -6,
} as const;

/** One producer as DescribeProducers shows it. */
export interface ActiveProducer {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  readonly lastTimestamp: Int64;
  readonly coordinatorEpoch: number;
  /** -1 when no transaction is open. */
  readonly currentTxnStartOffset: number;
}
