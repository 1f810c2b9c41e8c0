import type { Int64 } from '../../../base/int64.ts';
import type { TimeSlicer } from '../../../base/time-slicer.ts';
import { type FileComputation, runBlocking, runCached } from '../common/file-io.ts';
import type { LogDirFailures } from '../common/log-dir-failures.ts';
import { damageAsLogError, LogError } from '../common/log-error.ts';
import {
  type LogOffsetMetadata,
  type LogReadResult,
  offsetOnly,
  type ReadOptions,
  type TimestampAndOffset,
} from '../common/log-types.ts';
import { collectAborted } from './aborted-transactions.ts';
import type { HotTail } from './hot-tail.ts';
import type { LeaderEpochCache } from './leader-epoch-cache.ts';
import type { LocalLog } from './local-log.ts';
import type { LogOffsets } from './log-offsets.ts';
import { type ColdRead, readCold } from './log-read.ts';
import { offsetForTimestamp } from './offset-search.ts';

const EMPTY_READ: ColdRead = {
  chunks: [],
  bytes: 0,
  lastOffset: undefined,
  segmentBaseOffset: -1,
  position: -1,
};

export type OffsetLookup = TimestampAndOffset | undefined | Promise<TimestampAndOffset | undefined>;

function readsCommitted({ isolation }: ReadOptions): boolean {
  return isolation !== 'log-end';
}

/** Returns false if bytes in the hot tail should be served from their file instead. */
function reserveMemory(options: ReadOptions, bytes: number): boolean {
  const { room } = options;
  if (room === undefined) return true;
  if (!readsCommitted(options)) return room.takeCached?.(bytes) ?? room.take(bytes);
  return room.prefersFile?.(bytes, 'in memory') !== true && room.take(bytes);
}

/** Reads one log: from the hot tail if it has the start offset, otherwise from the segments. */
export class LogReader {
  private readonly local: LocalLog;
  private readonly hotTail: HotTail;
  private readonly offsets: LogOffsets;
  private readonly failures: LogDirFailures;
  private readonly checkOpen: () => void;

  constructor(
    local: LocalLog,
    hotTail: HotTail,
    offsets: LogOffsets,
    failures: LogDirFailures,
    checkOpen: () => void,
  ) {
    this.failures = failures;
    this.checkOpen = checkOpen;
    this.local = local;
    this.hotTail = hotTail;
    this.offsets = offsets;
  }

  isHot(options: ReadOptions): boolean {
    const tailStart = options.skipsHotTail === true ? undefined : this.hotTail.startOffset;
    if (tailStart !== undefined && options.startOffset >= tailStart) return true;
    return options.startOffset >= this.offsets.limitOf(options.isolation).messageOffset;
  }

  read(options: ReadOptions): LogReadResult {
    return this.guard(() => this.readHot(options) ?? runBlocking(this.readFiles(options)), undefined);
  }

  readSoon(options: ReadOptions): LogReadResult | Promise<LogReadResult> {
    const hot = this.guard(this.readHot, options);
    if (hot !== undefined) return hot;
    const cached = this.guard(runCached, this.readFiles(options));
    return 'result' in cached ? cached.result : this.readOffThread(options, cached.rest);
  }

  async readAsync(options: ReadOptions): Promise<LogReadResult> {
    return this.guard(this.readHot, options) ?? this.readOffThread(options, this.readFiles(options));
  }

  offsetForTimestamp(
    timestamp: Int64,
    epochs: LeaderEpochCache | undefined,
    pace?: TimeSlicer,
  ): OffsetLookup {
    const { local } = this;
    const search = offsetForTimestamp(timestamp, {
      segments: local.segments,
      logStartOffset: this.offsets.logStart,
      logEndOffset: local.logEndOffset,
      messageFormatMagic: local.config.messageFormatMagic,
      epochs,
      pace,
    });
    const cached = this.guard(runCached, search);
    if ('result' in cached) return cached.result;
    return local.compute('look up an offset', cached.rest, async () =>
      this.offsetForTimestamp(timestamp, epochs, pace),
    );
  }

  /** Runs `action` only while the log is usable, and converts failures to log errors. It needs no closure. */
  private guard<A, T>(action: (this: LogReader, argument: A) => T, argument: A): T {
    const { failures, local } = this;
    this.checkOpen();
    failures.check(local.logDir);
    try {
      return action.call(this, argument);
    } catch (error) {
      throw failures.translateRepeatable(local.logDir, `read in ${local.directory}`, damageAsLogError(error));
    }
  }

  private async readOffThread(
    options: ReadOptions,
    reading: FileComputation<LogReadResult>,
  ): Promise<LogReadResult> {
    const { truncations } = this.local;
    const result = await this.local
      .compute('read', reading, () => this.readAsync(options))
      .catch((error: unknown) => {
        // After a concurrent truncation, other batches may be at the read position. That is not corruption.
        if (error instanceof LogError && truncations !== this.local.truncations) return undefined;
        throw error;
      });
    if (result === undefined) return this.readAsync(options);
    // If retention deleted the segments during the read, their aborted transactions are no longer known.
    const hasAbortedList =
      options.isolation !== 'last-stable-offset' || options.startOffset >= this.offsets.logStart;
    return truncations === this.local.truncations && hasAbortedList ? result : this.readAsync(options);
  }

  /** Returns undefined if a file read is needed. Throws OFFSET_OUT_OF_RANGE. */
  private readHot(options: ReadOptions): LogReadResult | undefined {
    const { startOffset, isolation } = options;
    if (startOffset < this.offsets.logStart || startOffset > this.local.logEndOffset) {
      throw new LogError(
        'OFFSET_OUT_OF_RANGE',
        `offset ${startOffset} is outside the log's range of ${this.offsets.logStart} to ${this.local.logEndOffset}`,
      );
    }
    this.hotTail.noteReader();
    const limit = this.offsets.limitOf(isolation);
    if (startOffset >= limit.messageOffset) {
      const fetchOffset = startOffset === limit.messageOffset ? limit : offsetOnly(startOffset);
      return this.complete(options, EMPTY_READ, fetchOffset);
    }
    if (options.skipsHotTail === true) return undefined;
    const { maxBytes, minOneMessage } = options;
    const read = this.hotTail.read({
      startOffset,
      limitOffset: limit.messageOffset,
      maxBytes,
      minOneMessage,
    });
    if (read === undefined || (read.bytes > 0 && !reserveMemory(options, read.bytes))) return undefined;
    return this.complete(options, read);
  }

  private *readFiles(options: ReadOptions): FileComputation<LogReadResult> {
    const limitOffset = this.offsets.limitOf(options.isolation).messageOffset;
    const isCommitted = readsCommitted(options);
    const { startOffset, maxBytes, minOneMessage, room } = options;
    const needsAborted = options.isolation === 'last-stable-offset';
    const wanted = { startOffset, limitOffset, maxBytes, minOneMessage, room, isCommitted, needsAborted };
    const read = yield* readCold(this.local, wanted);
    if (read === undefined) return this.complete(options, EMPTY_READ, this.local.logEnd);
    return this.complete(options, read);
  }

  private complete(options: ReadOptions, read: ColdRead, at?: LogOffsetMetadata): LogReadResult {
    const { chunks, slice, bytes, lastOffset } = read;
    const fetchOffset = at ?? {
      messageOffset: options.startOffset,
      segmentBaseOffset: read.segmentBaseOffset,
      positionInSegment: read.position,
    };
    const abortedTransactions = this.abortedUpTo(options, lastOffset);
    return { abortedTransactions, chunks, slice, bytes, fetchOffset };
  }

  private abortedUpTo(options: ReadOptions, lastOffset?: number): LogReadResult['abortedTransactions'] {
    if (options.isolation !== 'last-stable-offset') return undefined;
    if (lastOffset === undefined) return [];
    const entries = collectAborted(this.local.segments, options.startOffset, lastOffset + 1);
    return entries.map(({ producerId, firstOffset }) => ({ producerId, firstOffset }));
  }
}
