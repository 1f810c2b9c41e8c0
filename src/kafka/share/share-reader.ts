import { MalformedError } from '../../base/malformed-error.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { LogError } from '../log/common/log-error.ts';
import { isOffsetOnly, type ReadIsolation } from '../log/common/log-types.ts';
import type { ReadRoom } from '../log/common/read-memory-budget.ts';
import type { UnifiedLog } from '../log/unified-log.ts';
import type { GroupSettings, ShareStart } from '../metadata/group-settings.ts';
import { type Problem, problem } from './acknowledgements.ts';
import { batchesOfRead, type ReadBatch } from './read-batches.ts';

/** What a fetch may read of one partition. */
export interface ReadLimits {
  readonly maxRecords: number;
  readonly maxBytes: number;
  /** The answer has no records yet: it gets a batch, however large. */
  readonly isFirst: boolean;
  readonly room: ReadRoom | undefined;
}

/** Read whatever the estimate says, and where answers have used up their memory. */
const MIN_READ_BYTES = 16 * 1024;

/**
 * Reads a log for one share partition. Members ask for megabytes and a few hundred records: what those take is estimated from
 * the read before.
 */
export class ShareReader {
  private bytesPerRecord = Infinity;
  private largestBatchBytes = 0;
  /** Where a read has found nothing although the log went on: compaction has left no batch there. */
  private empty: { readonly offset: number; readonly end: number } | undefined;

  hasRecordsAt(log: UnifiedLog, offset: number, settings: GroupSettings): boolean {
    const end = endOf(log, settings);
    return offset < end && (this.empty?.offset !== offset || this.empty.end !== end);
  }

  /** Throws what {@link problemOfRead} knows. */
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
    const batches = read.firstEntryIncomplete ? [] : batchesOfRead(read, offset);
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

/** How much there is to read from the offset on, by positions; infinite when that is more than a segment's rest. */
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

/** Where a group begins that has never read the partition. */
export async function firstOffsetOf(log: UnifiedLog, start: ShareStart, nowMs: number): Promise<number> {
  const { highWatermark } = log;
  if (start.kind !== 'by_duration') return start.kind === 'earliest' ? log.logStartOffset : highWatermark;
  // Where no record is that young, SharePartition (4.3) fails until one comes.
  const found = await log.offsetForTimestamp(Math.max(0, nowMs - start.durationMs));
  return Math.min(found?.offset ?? highWatermark, highWatermark);
}

/** What a member is told of a log that cannot be read; anything else is thrown on. */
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
