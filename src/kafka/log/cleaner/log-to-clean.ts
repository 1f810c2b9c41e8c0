import type { LogSegment } from '../segment/segment.ts';
import type { CleanableLog } from './cleanable-log.ts';

/** The work that cleaning a log would involve. */
export interface LogToClean {
  readonly log: CleanableLog;
  /** Records from here on have not been cleaned yet. */
  readonly firstDirtyOffset: number;
  /** Base offset of the first segment that must not be cleaned. */
  readonly firstUncleanableOffset: number;
  /** Size of all segments that a cleaning would read. */
  readonly totalBytes: number;
  readonly cleanableBytes: number;
  /** Size of the log from the first uncleanable segment on. */
  readonly uncleanableBytes: number;
  /** How far the oldest dirty record is past `max.compaction.lag.ms`, or 0. */
  readonly overdueMs: number;
  /** The cleaner checkpoint is invalid: it lies outside the log's offset range. */
  readonly resetsCheckpoint: boolean;
}

/** Fraction of the log that has not been cleaned. */
export function dirtyRatio({ cleanableBytes, totalBytes }: LogToClean): number {
  return totalBytes === 0 ? 0 : cleanableBytes / totalBytes;
}

export function isWorthCleaning(candidate: LogToClean): boolean {
  if (candidate.overdueMs > 0 && candidate.cleanableBytes > 0) return true;
  return dirtyRatio(candidate) > candidate.log.config.minCleanableDirtyRatio;
}

/** Evaluates a log for cleaning, like Apache's LogCleanerManager. */
export function logToClean(log: CleanableLog, nowMs: number): LogToClean {
  const { firstDirtyOffset, resetsCheckpoint } = findFirstDirty(log);
  const limit = Math.max(firstDirtyOffset, uncleanableLimit(log, firstDirtyOffset, nowMs));
  const firstUncleanable = log.inactiveSegmentsFrom(limit)[0] ?? log.segments.active;
  const firstUncleanableOffset = firstUncleanable.baseOffset;
  const dirty = log.segmentsIn(Math.min(firstDirtyOffset, firstUncleanableOffset), firstUncleanableOffset);
  const cleanableBytes = sizeOf(dirty);
  return {
    log,
    firstDirtyOffset,
    firstUncleanableOffset,
    totalBytes: sizeOf(log.segmentsIn(-1, firstDirtyOffset)) + cleanableBytes,
    cleanableBytes,
    uncleanableBytes: sizeOf(log.segmentsIn(firstUncleanableOffset, Number.MAX_SAFE_INTEGER)),
    overdueMs: overdueMs(log, firstDirtyOffset, nowMs),
    resetsCheckpoint,
  };
}

function findFirstDirty(log: CleanableLog): { firstDirtyOffset: number; resetsCheckpoint: boolean } {
  const { logStartOffset, logEndOffset } = log;
  const checkpoint = log.cleanedOffset ?? logStartOffset;
  const isImpossible = checkpoint < logStartOffset || checkpoint > logEndOffset;
  return { firstDirtyOffset: isImpossible ? logStartOffset : checkpoint, resetsCheckpoint: isImpossible };
}

/**
 * The first offset that must not be cleaned, because it is in an open transaction, unreplicated, in the
 * active segment, or newer than `min.compaction.lag.ms`.
 */
function uncleanableLimit(log: CleanableLog, firstDirtyOffset: number, nowMs: number): number {
  const limit = Math.min(log.lastStableOffset, log.segments.active.baseOffset);
  const { minCompactionLagMs } = log.config;
  if (minCompactionLagMs <= 0) return limit;
  const young = log
    .inactiveSegmentsFrom(firstDirtyOffset)
    .find((segment) => segment.largestTimestampMs > nowMs - minCompactionLagMs);
  return Math.min(limit, young?.baseOffset ?? limit);
}

function overdueMs(log: CleanableLog, firstDirtyOffset: number, nowMs: number): number {
  const cleanUntilMs = nowMs - Math.max(log.config.maxCompactionLagMs, 0);
  if (cleanUntilMs <= 0) return 0;
  let earliest = cleanUntilMs;
  for (const { firstBatchTimestampMs } of log.inactiveSegmentsFrom(firstDirtyOffset)) {
    if (firstBatchTimestampMs > 0) earliest = Math.min(earliest, Number(firstBatchTimestampMs));
  }
  return cleanUntilMs - earliest;
}

function sizeOf(segments: readonly LogSegment[]): number {
  let bytes = 0;
  for (const { sizeBytes } of segments) bytes += sizeBytes;
  return bytes;
}
