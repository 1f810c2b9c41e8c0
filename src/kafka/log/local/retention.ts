import type { LogConfig } from '../common/log-config.ts';
import type { LogSegment } from '../segment/segment.ts';

/** Maximum number of segments deleted in one turn. Each costs several renames. */
const MAX_SEGMENTS_PER_TURN = 50;
/** More than any difference between time zones. */
const DAY_MS = 24 * 3_600_000;

export interface RetentionInput {
  readonly segments: readonly LogSegment[];
  readonly highWatermark: number;
  readonly logEndOffset: number;
}

export interface RetentionRule {
  readonly applies: (segment: LogSegment, next: LogSegment | undefined) => boolean;
  readonly reason: string;
}

/** The rules for deleting segments, in order. Each rule sees the log as the previous rules left it. */
export function* retentionRules(
  log: { readonly config: LogConfig; readonly logStartOffset: number; readonly sizeBytes: number },
  nowMs: number,
): Generator<RetentionRule, void> {
  const { retentionBytes, retentionMs } = log.config;
  yield { applies: beforeLogStart(log.logStartOffset), reason: 'it is below the log start offset' };
  if (!log.config.delete) return;
  yield { applies: beyondRetentionBytes(log.sizeBytes, retentionBytes), reason: 'of retention.bytes' };
  yield { applies: beyondRetentionMs(nowMs, retentionMs), reason: 'of retention.ms' };
}

/**
 * Returns the oldest segments that a rule allows deleting, up to the per-turn limit. Never includes a segment
 * with offsets at or above the high watermark, which may still be truncated, or an empty active segment.
 */
export function deletableSegments(input: RetentionInput, rule: RetentionRule['applies']): LogSegment[] {
  const deletable: LogSegment[] = [];
  for (const [index, segment] of input.segments.entries()) {
    const next = input.segments[index + 1];
    const end = next?.baseOffset ?? input.logEndOffset;
    const isEmptyActive = next === undefined && segment.sizeBytes === 0;
    if (
      deletable.length === MAX_SEGMENTS_PER_TURN ||
      isEmptyActive ||
      input.highWatermark < end ||
      !rule(segment, next)
    )
      break;
    deletable.push(segment);
  }
  return deletable;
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
    'To free the space, set retention.bytes or run streamkeeper topic trim'
  );
}

/** Everything in the segment is below the log start. */
function beforeLogStart(logStartOffset: number) {
  return (_: LogSegment, next: LogSegment | undefined): boolean =>
    next !== undefined && next.baseOffset <= logStartOffset;
}

/** The log stays at or above `retention.bytes` without the segment. */
function beyondRetentionBytes(sizeBytes: number, retentionBytes: number) {
  let excess = sizeBytes - retentionBytes;
  return (segment: LogSegment): boolean => {
    if (retentionBytes < 0 || excess - segment.sizeBytes < 0) return false;
    excess -= segment.sizeBytes;
    return true;
  };
}

/** The segment's latest record is older than `retention.ms`. */
function beyondRetentionMs(nowMs: number, retentionMs: number) {
  return (segment: LogSegment): boolean =>
    retentionMs >= 0 && nowMs - Number(segment.largestTimestampMs) > retentionMs;
}
