import { MalformedError } from '../../base/malformed-error.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { LogError } from '../log/common/log-error.ts';
import { isOffsetOnly, type ReadIsolation } from '../log/common/log-types.ts';
import type { ReadRoom } from '../log/common/read-memory-budget.ts';
import type { UnifiedLog } from '../log/unified-log.ts';
import type { GroupSettings, ShareStart } from '../metadata/group-settings.ts';
import { type Problem, problem } from './acknowledgements.ts';
import { batchesOfRead, type ReadBatch } from './read-batches.ts';

/** The limits of one fetch for one partition. */
export interface ReadLimits {
  readonly maxRecords: number;
  readonly maxBytes: number;
  /** The response has no records yet, so it gets at least one batch of any size. */
  readonly isFirst: boolean;
  readonly room: ReadRoom | undefined;
}

/** Minimum read size, even if the estimate is lower or response memory is exhausted. */
const MIN_READ_BYTES = 16 * 1024;

/**
 * Reads a log for one share partition. Members request megabytes but only a few hundred records, so the read
 * size is estimated from the previous read.
 */
export class ShareReader {
  private bytesPerRecord = Infinity;
  private largestBatchBytes = 0;
  /** The last read that found no batches before the log end, because compaction removed them. */
  private empty: { readonly offset: number; readonly end: number } | undefined;

  hasRecordsAt(log: UnifiedLog, offset: number, settings: GroupSettings): boolean {
    const end = endOf(log, settings);
    return offset < end && (this.empty?.offset !== offset || this.empty.end !== end);
  }

  /** Throws the errors that {@link problemOfRead} handles. */
  async read(
    log: UnifiedLog,
    offset: number,
    settings: GroupSettings,
    limits: ReadLimits,
  ): Promise<ReadBatch[]> {
    const estimate = Math.ceil(this.bytesPerRecord * limits.maxRecords) + 2 * this.largestBatchBytes;
    let maxBytes = Math.min(limits.maxBytes, Math.max(estimate, MIN_READ_BYTES));
    if (limits.room?.take(maxBytes) === false) maxBytes = Math.min(maxBytes, MIN_READ_BYTES);
    const end = endOf(log, settings);
    const isolation = isolationOf(settings);
    const read = await log.readSoon({
      startOffset: offset,
      maxBytes,
      isolation,
      minOneMessage: limits.isFirst,
    });
    const batches = batchesOfRead(read, offset);
    const [first, last] = [batches[0], batches.at(-1)];
    if (first === undefined || last === undefined) {
      if (limits.isFirst) this.empty = { offset, end };
      return batches;
    }
    this.bytesPerRecord = read.bytes / (last.last - first.first + 1);
    this.largestBatchBytes = batches.reduce((max, { batch }) => Math.max(max, batch.sizeInBytes), 0);
    return batches;
  }
}

/** The bytes available from an offset, computed from positions. Infinite if they span segments. */
export async function bytesFrom(log: UnifiedLog, offset: number, settings: GroupSettings): Promise<number> {
  const isolation = isolationOf(settings);
  const { fetchOffset: from } = await log.readSoon({
    startOffset: offset,
    maxBytes: 0,
    isolation,
    minOneMessage: false,
  });
  const offsets = log.offsets();
  const end = isolation === 'high-watermark' ? offsets.highWatermark : offsets.lastStable;
  const isComparable = !isOffsetOnly(from) && from.segmentBaseOffset === end.segmentBaseOffset;
  return isComparable ? end.positionInSegment - from.positionInSegment : Infinity;
}

/** The offset at which a group starts in a partition that it has never read. */
export async function firstOffsetOf(log: UnifiedLog, start: ShareStart, nowMs: number): Promise<number> {
  const { highWatermark } = log;
  if (start.kind !== 'by_duration') return start.kind === 'earliest' ? log.logStartOffset : highWatermark;
  // If no record is that recent, SharePartition (4.3) fails until one arrives.
  const found = await log.offsetForTimestamp(Math.max(0, nowMs - start.durationMs));
  return Math.min(found?.offset ?? highWatermark, highWatermark);
}

/** Converts a read error to a protocol error. Rethrows any other error. */
export function problemOfRead(error: unknown): Problem {
  if (error instanceof LogError) return problem(ErrorCode[error.error], error.message);
  if (error instanceof MalformedError) return problem(ErrorCode.CORRUPT_MESSAGE, error.message);
  throw error;
}

function isolationOf({ shareIsolationLevel }: GroupSettings): ReadIsolation {
  return shareIsolationLevel === 'read_committed' ? 'last-stable-offset' : 'high-watermark';
}

function endOf(log: UnifiedLog, { shareIsolationLevel }: GroupSettings): number {
  return shareIsolationLevel === 'read_committed' ? log.lastStableOffset : log.highWatermark;
}
