import { addInt64, type Int64 } from '../../../base/int64.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { batchAt, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { readBatch } from '../../../wire/kafka/records/records.ts';
import { scanRecords } from '../../../wire/kafka/records/scan-records.ts';
import { type FileComputation, type ReadableFile, readAt, yieldTurn } from '../common/file-io.ts';
import { LogError } from '../common/log-error.ts';
import { ListOffsetsTimestamp, type TimestampAndOffset } from '../common/log-types.ts';
import { scanHeaders } from '../segment/batch-scan.ts';
import type { LogSegment } from '../segment/segment.ts';
import type { Segments } from '../segment/segments.ts';
import type { LeaderEpochCache } from './leader-epoch-cache.ts';

/** How long a search scans records before it yields to the event loop. */
const TURN_US = 3000;

/** The log state that ListOffsets needs. */
export interface OffsetSearchScope {
  readonly segments: Segments;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly messageFormatMagic: number;
  readonly epochs: LeaderEpochCache | undefined;
}

/**
 * Looks up a timestamp or one of {@link ListOffsetsTimestamp}. Returns undefined if all records are older.
 * Throws UNSUPPORTED_FOR_MESSAGE_FORMAT for a timestamp in a magic 0 log.
 */
export function* offsetForTimestamp(
  timestamp: Int64,
  scope: OffsetSearchScope,
): FileComputation<TimestampAndOffset | undefined> {
  const { EARLIEST, EARLIEST_LOCAL, LATEST, LATEST_TIERED, MAX_TIMESTAMP } = ListOffsetsTimestamp;
  const { segments, epochs, logStartOffset, logEndOffset } = scope;
  if (scope.messageFormatMagic === 0 && timestamp !== EARLIEST && timestamp !== LATEST) {
    throw new LogError('UNSUPPORTED_FOR_MESSAGE_FORMAT', 'records of format 0 have no timestamps to search');
  }
  switch (timestamp) {
    case LATEST:
      return { timestamp: -1, offset: logEndOffset, leaderEpoch: epochs?.latest?.epoch ?? -1 };
    case EARLIEST:
    case EARLIEST_LOCAL: {
      const earliest = epochs?.earliest;
      const isKnown = earliest !== undefined && earliest.startOffset <= logStartOffset;
      return { timestamp: -1, offset: logStartOffset, leaderEpoch: isKnown ? earliest.epoch : -1 };
    }
    case LATEST_TIERED:
    case ListOffsetsTimestamp.EARLIEST_PENDING_UPLOAD:
      return { timestamp: -1, offset: -1, leaderEpoch: -1 };
    case MAX_TIMESTAMP:
      return yield* searchMaxTimestamp(segments.all);
    default:
      return yield* searchByTimestamp(segments.all, timestamp, logStartOffset);
  }
}

/**
 * Finds the first record at or after a timestamp and at or above `startOffset`. Skips segments whose matches are
 * all below `startOffset`. Apache's UnifiedLog 3.9 does not, and finds nothing until they are deleted.
 */
function* searchByTimestamp(
  segments: readonly LogSegment[],
  timestamp: Int64,
  startOffset: number,
): FileComputation<TimestampAndOffset | undefined> {
  const segment = segments.find((each, index) => {
    const next = segments[index + 1];
    const isBelowStart = next !== undefined && next.baseOffset <= startOffset;
    return !isBelowStart && each.largestTimestampMs >= timestamp;
  });
  if (segment === undefined) return undefined;
  const found = yield* searchSegment(segment, timestamp, startOffset);
  if (found !== undefined || segment.baseOffset >= startOffset) return found;
  const later = segments.filter(({ baseOffset }) => baseOffset > segment.baseOffset);
  return yield* searchByTimestamp(later, timestamp, startOffset);
}

function* searchSegment(
  segment: LogSegment,
  timestamp: Int64,
  startOffset: number,
): FileComputation<TimestampAndOffset | undefined> {
  const indexed = yield* segment.timeIndex.file.paged(() => segment.timeIndex.lookup(timestamp).offset);
  let position = yield* segment.positionBefore(Math.max(indexed, startOffset));
  for (;;) {
    const batch = yield* findBatch(segment, position, (each) => each.maxTimestamp >= timestamp);
    if (batch === undefined) return undefined;
    const found = yield* findRecord(
      segment.records,
      batch.content,
      (record) => record.timestamp >= timestamp && record.offset >= startOffset,
    );
    if (found !== undefined) return found;
    position = batch.position + batch.content.sizeInBytes;
  }
}

/** The first record with the latest timestamp of the log. */
function* searchMaxTimestamp(
  segments: readonly LogSegment[],
): FileComputation<TimestampAndOffset | undefined> {
  let latest: LogSegment | undefined;
  for (const segment of segments) {
    const largest = segment.largestTimestampAndOffset.timestamp;
    if (latest === undefined || largest > latest.largestTimestampAndOffset.timestamp) latest = segment;
  }
  if (latest === undefined) return undefined;
  const { timestamp, offset } = latest.largestTimestampAndOffset;
  if (timestamp < 0) return undefined;
  const position = yield* latest.positionBefore(offset);
  const batch = yield* findBatch(latest, position, (each) => each.maxTimestamp === timestamp);
  return batch === undefined
    ? undefined
    : yield* findRecord(latest.records, batch.content, (record) => record.timestamp === timestamp);
}

interface FoundBatch {
  readonly content: RecordBatch;
  readonly position: number;
}

/** Finds and reads the first batch from a position on whose header matches. */
function* findBatch(
  segment: LogSegment,
  from: number,
  wanted: (header: RecordBatch) => boolean,
): FileComputation<FoundBatch | undefined> {
  let bytes = 0;
  const range = { from, to: segment.sizeBytes };
  const position = yield* scanHeaders(segment.records, range, (header) => {
    if (!wanted(header)) return true;
    bytes = header.sizeInBytes;
    return false;
  });
  if (bytes === 0) return undefined;
  const content = batchAt(yield* readAt(segment.records, position, bytes), 0);
  return content === undefined ? undefined : { content, position };
}

/** The fields of a record that a search needs. */
interface Place {
  readonly timestamp: Int64;
  readonly offset: number;
}

/** The records scanned in one step, and the estimated microseconds that the step took. */
interface Portion {
  readonly places: readonly Place[];
  readonly tookUs: number;
}

/** Throws INVALID_RECORD for a corrupt batch: the error is permanent, so clients should not retry. */
function* findRecord(
  file: ReadableFile,
  batch: RecordBatch,
  wanted: (record: Place) => boolean,
): FileComputation<TimestampAndOffset | undefined> {
  let leftUs = TURN_US;
  try {
    for (const { places, tookUs } of portionsOf(batch)) {
      const found = places.find(wanted);
      if (found !== undefined) {
        return { timestamp: found.timestamp, offset: found.offset, leaderEpoch: batch.leaderEpoch };
      }
      leftUs -= tookUs;
      if (leftUs > 0) continue;
      yield* yieldTurn(file);
      leftUs = TURN_US;
    }
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    const message = `the batch at offset ${batch.baseOffset} is damaged: ${error.message}`;
    throw new LogError('INVALID_RECORD', message, { cause: error });
  }
  return undefined;
}

/** Yields a batch's records in portions, so that a large batch is never fully decompressed in memory. */
function* portionsOf(batch: RecordBatch): Generator<Portion, void> {
  if (batch.magic < 2) {
    for (const record of readBatch(batch)) yield { places: [record], tookUs: 0 };
    return;
  }
  const { baseOffset, baseTimestamp } = batch;
  const appendTime = batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined;
  let places: Place[] = [];
  const steps = scanRecords(batch, Number.POSITIVE_INFINITY, ({ offsetDelta, timestampDelta }) => {
    const timestamp = appendTime ?? addInt64(baseTimestamp, timestampDelta);
    places.push({ timestamp, offset: baseOffset + offsetDelta });
  });
  for (let isDone = false; !isDone; places = []) {
    let tookUs = 0;
    let damage: unknown;
    try {
      const { done, value } = steps.next();
      isDone = done === true;
      tookUs = value;
    } catch (error) {
      damage = error;
    }
    // The records before the corruption are still valid.
    yield { places, tookUs };
    if (damage !== undefined) throw damage;
  }
}

/** The log state that {@link segmentStartsBefore} needs. */
export interface SegmentedLog {
  readonly segments: Segments;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly nowMs: number;
}

/**
 * ListOffsets version 0: the base offsets of segments last modified at or before a time, newest first. The
 * log end counts as a segment modified now, unless the active segment is empty.
 */
export function segmentStartsBefore(
  { segments, logStartOffset, logEndOffset, nowMs }: SegmentedLog,
  timestamp: Int64,
  maxOffsets: number,
): number[] {
  const starts = segments.all.map(({ baseOffset, modifiedMs }) => ({
    offset: Math.max(baseOffset, logStartOffset),
    modifiedMs,
  }));
  if (segments.active.sizeBytes > 0) starts.push({ offset: logEndOffset, modifiedMs: nowMs });
  const upTo =
    timestamp === -1
      ? starts.length - 1
      : timestamp === -2
        ? 0
        : starts.findLastIndex((start) => start.modifiedMs <= timestamp);
  const offsets = starts.slice(Math.max(0, upTo + 1 - maxOffsets), upTo + 1).map((start) => start.offset);
  return offsets.sort((a, b) => b - a);
}
