import type { LogConfig } from '../common/log-config.ts';
import type { LogSegment } from '../segment/segment.ts';

/** Maximum number of segments deleted in one turn. Each costs several renames. */
const MAX_SEGMENTS_PER_TURN = 50;
/** More than any difference between time zones. */
const DAY_MS = 24 * 3_600_000;

export interface RetainedLog {
  readonly config: LogConfig;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  readonly sizeBytes: number;
}

export interface Expiry {
  /** The offset after the last expired segment. */
  readonly offset: number;
  readonly setting: 'retention.bytes' | 'retention.ms';
}

/**
 * Finds the oldest segments that retention allows deleting. Never includes a segment with offsets at or above the
 * high watermark, which may still be truncated, or an empty active segment.
 */
export function findExpiry(
  log: RetainedLog,
  segments: readonly LogSegment[],
  nowMs: number,
): Expiry | undefined {
  if (!log.config.delete) return undefined;
  const { retentionBytes, retentionMs } = log.config;
  let expiry: Expiry | undefined;
  let bytesLeft = log.sizeBytes;
  for (const [index, segment] of segments.entries()) {
    const next = segments[index + 1];
    const offset = next?.baseOffset ?? log.logEndOffset;
    bytesLeft -= segment.sizeBytes;
    if (next !== undefined && offset <= log.logStartOffset) continue;
    if (log.highWatermark < offset || (next === undefined && segment.sizeBytes === 0)) break;
    if (retentionBytes >= 0 && bytesLeft >= retentionBytes) expiry = { offset, setting: 'retention.bytes' };
    else if (retentionMs >= 0 && nowMs - Number(segment.largestTimestampMs) > retentionMs)
      expiry = { offset, setting: 'retention.ms' };
    else break;
  }
  return expiry;
}

/** Returns a warning if a timestamp in a log's oldest segment, such as one in microseconds, stops retention by time. */
export function futureTimestampWarning(
  oldest: LogSegment,
  config: LogConfig,
  nowMs: number,
): string | undefined {
  if (!config.delete || config.retentionMs < 0) return undefined;
  const { timestamp } = oldest.largestTimestampAndOffset;
  if (timestamp < nowMs + DAY_MS) return undefined;
  return (
    `retention.ms cannot delete segment ${oldest.baseOffset} or any later one, because its timestamp ${timestamp} is in ` +
    'the future. Make producers send milliseconds, and set message.timestamp.after.max.ms to refuse such records. ' +
    'To free the space, set retention.bytes or run streamkeeper topic trim: both delete the oldest records, whatever their timestamps'
  );
}

/** The oldest segments that lie entirely below the log start, up to the limit for one turn. */
export function segmentsBelow(logStartOffset: number, segments: readonly LogSegment[]): LogSegment[] {
  return segments
    .slice(0, MAX_SEGMENTS_PER_TURN)
    .filter((_, index) => (segments[index + 1]?.baseOffset ?? Number.POSITIVE_INFINITY) <= logStartOffset);
}
