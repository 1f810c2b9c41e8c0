import type { LateBytes } from '../../base/byte-writer.ts';
import { isPromise } from '../../base/realm.ts';
import type { TimeSlicer } from '../../base/time-slicer.ts';
import type { Clock } from '../../env/clock.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { DEBUGGING_REPLICA_ID } from '../../wire/kafka/replica-ends.ts';
import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import { LogError } from '../log/common/log-error.ts';
import {
  type AbortedTransaction,
  isOffsetOnly,
  type LogOffsetMetadata,
  type LogReadResult,
  offsetOnly,
  type ReadIsolation,
  type ReadOptions,
} from '../log/common/log-types.ts';
import type { ReadRoom } from '../log/common/read-memory-budget.ts';
import type { UnifiedLog } from '../log/unified-log.ts';
import { isRefused, type Partition, type Refused } from './partition/partition.ts';
import type { DelayedOperation, Purgatory } from './purgatory.ts';

/** One partition of a fetch request. */
export interface PartitionFetch {
  readonly topicPartition: TopicPartition;
  /** If given, must match the partition's topic id. */
  readonly topicId: string | undefined;
  readonly fetchOffset: number;
  readonly maxBytes: number;
  /** -1 if the client sent none. */
  readonly currentLeaderEpoch: number;
  /** Epoch of the fetcher's last record, for detecting divergence (KIP-595). -1 if not given. */
  readonly lastFetchedEpoch: number;
  /** The follower's log start offset. -1 for a consumer. */
  readonly logStartOffset: number;
}

/** A consumer that may be sent to a replica in its rack (KIP-392). */
export interface FetchingClient {
  /** Empty if the client sent none. */
  readonly rack: string;
  /** The listener on which the client would connect to another replica. */
  readonly listenerName: string;
}

export interface FetchParams {
  /** The follower's broker id. Negative for other clients. */
  readonly replicaId: number;
  /** The follower's broker epoch (KIP-903). -1 if not given. */
  readonly replicaEpoch: number;
  /** Undefined for followers, and for clients that can fetch only from the leader. */
  readonly client: FetchingClient | undefined;
  readonly isolation: ReadIsolation;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  /** Old protocol versions get nothing from a partition whose first batch exceeds its `maxBytes`. */
  readonly hardMaxBytes: boolean;
  /** The records may need down-conversion, so they cannot stay in their files. */
  readonly mayConvert?: boolean;
  /** The response's memory budget. Without one, everything is read into memory. */
  readonly room?: ReadRoom | undefined;
  /** Called when the fetch starts to wait, with a function that ends the wait. */
  readonly onWait?: ((end: () => void) => void) | undefined;
  /** The request has been read before, so it says nothing new about a follower's position. */
  readonly isRepeated?: boolean;
}

export interface PartitionFetched {
  readonly error: ErrorCode;
  /** The high watermark, last stable offset and log start offset are -1 on error. */
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  readonly chunks: readonly Buffer[];
  /** The records as a file slice, if they do not fit in {@link FetchParams.room}. */
  readonly slice?: LateBytes | undefined;
  readonly bytes: number;
  readonly abortedTransactions: readonly AbortedTransaction[] | undefined;
  /**
   * Set if the fetcher's log diverges from the local log: where the fetcher's last epoch ends in the local
   * log.
   */
  readonly divergingEpoch: { readonly epoch: number; readonly endOffset: number } | undefined;
  /** Position of the fetch offset. */
  readonly fetchOffset: LogOffsetMetadata;
  /** The replica that the client should read from, or -1 for this one. */
  readonly preferredReadReplica: number;
}

/** The broker state that a fetch needs. */
export interface FetchSource {
  readonly clock: Clock;
  /** Time slicing for synchronous reads from the page cache. */
  readonly readPace: TimeSlicer;
  lookup(topicPartition: TopicPartition): Partition | Refused;
  /** Returns -1 for this broker. */
  preferredReplica(partition: Partition, client: FetchingClient, fetchOffset: number): number;
  /** Whether the leader replication throttle currently holds back this follower. */
  isThrottled(partition: Partition, replicaId: number): boolean;
  /** Whether the leader replication throttle applies to a partition. */
  isCounted(topicPartition: TopicPartition): boolean;
  /** Records bytes sent to a follower against the throttle. */
  countSent(partition: Partition, bytes: number): void;
}

export function failedFetch(error: ErrorCode): PartitionFetched {
  return {
    error,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    chunks: [],
    bytes: 0,
    abortedTransactions: undefined,
    divergingEpoch: undefined,
    fetchOffset: offsetOnly(-1),
    preferredReadReplica: -1,
  };
}

/**
 * Maximum number of further partitions read while a fetch waits for the disk. More would only queue for a
 * thread, each holding a buffer, and there may be hundreds of fetches.
 */
const MAX_READ_AHEAD = 7;
/** Estimated microseconds to read a partition's records from the page cache. */
const CACHED_READ_US = 30;

/**
 * One fetch over several partitions. Reads them, and waits in the purgatory if there is too little data.
 *
 * States: reading -> complete, or reading -> waiting -> (enough data, error or timeout) reading -> complete.
 */
export class Fetch implements DelayedOperation {
  private readonly source: FetchSource;
  private readonly purgatory: Purgatory;
  private readonly params: FetchParams;
  private readonly requests: readonly PartitionFetch[];
  private readonly startedMs: number;
  /** The position at which the first read started in each log. */
  private places: LogOffsetMetadata[] = [];
  /** The bytes that each partition had beyond its place when it was last checked, and their sum. */
  private readonly available: number[] = [];
  private availableBytes = 0;
  private isFirstRead: boolean;
  private resolve: ((results: PartitionFetched[] | Promise<PartitionFetched[]>) => void) | undefined;

  constructor(
    source: FetchSource,
    purgatory: Purgatory,
    params: FetchParams,
    requests: readonly PartitionFetch[],
  ) {
    this.source = source;
    this.purgatory = purgatory;
    this.params = params;
    this.requests = requests;
    this.isFirstRead = params.isRepeated !== true;
    this.startedMs = source.clock.monotonicMs();
  }

  /** Only consumers that support fetching from followers may read from one. */
  private get leaderOnly(): boolean {
    return this.params.client === undefined;
  }

  /** Returns results in request order, synchronously if there is nothing to wait for. */
  run(): PartitionFetched[] | Promise<PartitionFetched[]> {
    const { readPace } = this.source;
    const results = readPace.isSpent ? readPace.nextTurn().then(() => this.readAll()) : this.readAll();
    return isPromise(results) ? results.then((read) => this.decide(read)) : this.decide(results);
  }

  private decide(results: PartitionFetched[]): PartitionFetched[] | Promise<PartitionFetched[]> {
    // The second read of a delayed fetch says nothing new about the follower's position.
    this.isFirstRead = false;
    const { maxWaitMs, minBytes } = this.params;
    if (maxWaitMs <= 0 || results.length === 0 || isEnough(results, minBytes)) return results;
    // Keep only the positions, not the data: a fetch can wait a long time.
    this.places = results.map(({ fetchOffset }) => fetchOffset);
    this.params.room?.clear();
    return new Promise((resolve) => {
      this.resolve = resolve;
      const keys = this.requests.map(({ topicPartition }) => topicPartitionKey(topicPartition));
      const end = this.purgatory.add(this, keys, maxWaitMs);
      if (end !== undefined) this.params.onWait?.(end);
    });
  }

  tryComplete(): boolean {
    return this.requests.some((_, index) => this.tryCompleteAt(index));
  }

  tryCompleteAt(index: number): boolean {
    if (this.resolve === undefined) return true;
    const bytes = this.availableAt(index);
    this.availableBytes += bytes - (this.available[index] ?? 0);
    this.available[index] = bytes;
    if (this.availableBytes < this.params.minBytes) return false;
    this.expire();
    return true;
  }

  expire(): void {
    const { resolve } = this;
    this.resolve = undefined;
    resolve?.(this.readAll());
  }

  /**
   * Like Apache's `DelayedFetch.tryComplete`: counts a partition's available bytes from positions, without
   * reading. Infinite if the fetch must complete now.
   */
  private availableAt(index: number): number {
    const request = this.requests[index];
    if (request === undefined) return 0;
    const { isolation, replicaId } = this.params;
    const partition = this.source.lookup(request.topicPartition);
    if (isRefused(partition)) return Number.POSITIVE_INFINITY;
    const log = partition.logFor(request.currentLeaderEpoch, this.leaderOnly);
    if (isRefused(log) || divergence(log, request) !== undefined) return Number.POSITIVE_INFINITY;
    const from = this.places[index] ?? offsetOnly(request.fetchOffset);
    // The log was truncated.
    if (from.messageOffset > log.logEndOffset) return Number.POSITIVE_INFINITY;
    // Most partitions have no new data, which can be seen without looking up positions. A consumer can also be ahead
    // of a new leader's high watermark, or of the last stable offset. It would repeat an empty fetch without a pause.
    if (endOffsetOf(log, isolation) <= from.messageOffset) return 0;
    const end = endOf(partition, isolation);
    // The log has failed. Respond with the error.
    if (end === undefined) return Number.POSITIVE_INFINITY;
    if (end.messageOffset <= from.messageOffset || this.source.isThrottled(partition, replicaId)) return 0;
    const comparable =
      !isOffsetOnly(from) && !isOffsetOnly(end) && from.segmentBaseOffset === end.segmentBaseOffset;
    if (!comparable) return Number.POSITIVE_INFINITY;
    return Math.min(end.positionInSegment - from.positionInSegment, request.maxBytes);
  }

  private readAll(): PartitionFetched[] | Promise<PartitionFetched[]> {
    const { maxBytes, mayConvert, room } = this.params;
    if (mayConvert !== true || room === undefined) return this.readFrom(0, maxBytes, true, []);
    const askedBytes = this.requests.reduce((sum, request) => sum + request.maxBytes, 0);
    return this.readFrom(0, room.takeUpTo(Math.max(0, Math.min(maxBytes, askedBytes))), true, []);
  }

  /**
   * Reads the partitions in order. The first with data gets at least a whole batch, and the others get the
   * remaining bytes.
   */
  private readFrom(
    start: number,
    remainingBytes: number,
    minOneMessage: boolean,
    results: PartitionFetched[],
  ): PartitionFetched[] | Promise<PartitionFetched[]> {
    for (let index = start; index < this.requests.length; index++) {
      const request = this.requests[index];
      if (request === undefined) break;
      const result = this.readOne(request, remainingBytes, minOneMessage);
      if (isPromise(result)) return this.readOffThread(index, result, remainingBytes, minOneMessage, results);
      results.push(result);
      remainingBytes = Math.max(0, remainingBytes - result.bytes);
      minOneMessage = minOneMessage && result.bytes === 0;
    }
    return results;
  }

  /**
   * Awaits a disk read. If the next few partitions are sure to fit in the response, reads them concurrently,
   * with the same results as sequential reads.
   */
  private async readOffThread(
    index: number,
    reading: Promise<PartitionFetched>,
    remainingBytes: number,
    minOneMessage: boolean,
    results: PartitionFetched[],
  ): Promise<PartitionFetched[]> {
    const ownBytes = this.requests[index]?.maxBytes ?? 0;
    const behind = this.requests.slice(index + 1, index + 1 + MAX_READ_AHEAD);
    // Bytes that are read count against the throttle even if they are dropped below.
    const isCounted =
      this.params.replicaId >= 0 &&
      behind.some(({ topicPartition }) => this.source.isCounted(topicPartition));
    const fitsAll =
      !isCounted && behind.reduce((sum, { maxBytes }) => sum + maxBytes, ownBytes) <= remainingBytes;
    const ahead = fitsAll ? behind.map((request) => this.readOne(request, remainingBytes, false)) : [];
    const [read, ...others] = await Promise.all([reading, ...ahead]);
    results.push(read);
    const asExpected = fitsAll && read.bytes <= ownBytes && (read.bytes > 0 || !minOneMessage);
    const kept = asExpected ? others : [];
    results.push(...kept);
    const readBytes = kept.reduce((sum, { bytes }) => sum + bytes, read.bytes);
    return this.readFrom(
      index + 1 + kept.length,
      Math.max(0, remainingBytes - readBytes),
      minOneMessage && read.bytes === 0,
      results,
    );
  }

  private readOne(
    request: PartitionFetch,
    remainingBytes: number,
    minOneMessage: boolean,
  ): PartitionFetched | Promise<PartitionFetched> {
    const partition = this.source.lookup(request.topicPartition);
    if (isRefused(partition)) return failedFetch(partition.error);
    if (request.topicId !== undefined && partition.topicId !== request.topicId) {
      return failedFetch(ErrorCode.INCONSISTENT_TOPIC_ID);
    }
    const log = partition.logFor(request.currentLeaderEpoch, this.leaderOnly);
    if (isRefused(log)) return failedFetch(log.error);
    const elsewhere = this.redirected(partition, log, request);
    if (elsewhere !== undefined) return elsewhere;
    // Get the log end offset before the read, so that concurrent appends do not count as follower lag.
    const leaderEndOffset = log.logEndOffset;
    try {
      const diverging = divergence(log, request);
      if (diverging !== undefined) return diverging;
      const maxBytes = Math.min(request.maxBytes, remainingBytes);
      const { isolation, room, mayConvert, replicaId } = this.params;
      // Tools that verify replicas send this id.
      const skipsHotTail = replicaId === DEBUGGING_REPLICA_ID;
      const options = {
        startOffset: request.fetchOffset,
        maxBytes,
        isolation,
        minOneMessage,
        room: mayConvert === true ? undefined : room,
        skipsHotTail,
      };
      const read = this.read(log, options);
      if (isPromise(read)) return this.finishLater(partition, request, leaderEndOffset, read);
      return this.finish(partition, log, request, leaderEndOffset, read);
    } catch (error) {
      return failureOf(error);
    }
  }

  private read(log: UnifiedLog, options: ReadOptions): LogReadResult | Promise<LogReadResult> {
    const { readPace } = this.source;
    if (log.isHot(options)) return log.readSoon(options);
    if (readPace.isSpent) return log.readAsync(options);
    readPace.spend(CACHED_READ_US);
    return log.readSoon(options);
  }

  /** Redirects a consumer to its preferred read replica, if that is another broker. */
  private redirected(
    partition: Partition,
    log: UnifiedLog,
    request: PartitionFetch,
  ): PartitionFetched | undefined {
    const { client } = this.params;
    if (client === undefined || !partition.isLeader) return undefined;
    const preferredReadReplica = this.source.preferredReplica(partition, client, request.fetchOffset);
    if (preferredReadReplica < 0) return undefined;
    return { ...withoutRecords(log), preferredReadReplica };
  }

  /** The leader epoch may have changed during the disk read. */
  private async finishLater(
    partition: Partition,
    request: PartitionFetch,
    leaderEndOffset: number,
    reading: Promise<LogReadResult>,
  ): Promise<PartitionFetched> {
    try {
      const read = await reading;
      const log = partition.logFor(request.currentLeaderEpoch, this.leaderOnly);
      return isRefused(log)
        ? failedFetch(log.error)
        : this.finish(partition, log, request, leaderEndOffset, read);
    } catch (error) {
      return failureOf(error);
    }
  }

  private finish(
    partition: Partition,
    log: UnifiedLog,
    request: PartitionFetch,
    leaderEndOffset: number,
    read: LogReadResult,
  ): PartitionFetched {
    const { replicaId, replicaEpoch, hardMaxBytes } = this.params;
    if (replicaId >= 0 && this.isFirstRead) {
      const error = partition.followerFetched(replicaId, {
        logEnd: read.fetchOffset,
        logStartOffset: request.logStartOffset,
        atMs: this.startedMs,
        leaderEndOffset,
        brokerEpoch: replicaEpoch,
      });
      if (error !== ErrorCode.NONE) return failedFetch(refusalFor(error, request));
    }
    const omitsRecords =
      (hardMaxBytes && read.bytes > request.maxBytes) || this.source.isThrottled(partition, replicaId);
    if (replicaId >= 0 && !omitsRecords) this.source.countSent(partition, read.bytes);
    return {
      error: ErrorCode.NONE,
      highWatermark: log.highWatermark,
      lastStableOffset: log.lastStableOffset,
      logStartOffset: reportedLogStart(log, replicaId),
      chunks: omitsRecords ? [] : read.chunks,
      slice: omitsRecords ? undefined : read.slice,
      bytes: omitsRecords ? 0 : read.bytes,
      abortedTransactions: read.abortedTransactions,
      divergingEpoch: undefined,
      fetchOffset: read.fetchOffset,
      preferredReadReplica: -1,
    };
  }
}

/** The log start offset in a response to this follower, or to a consumer. */
export function reportedLogStart(log: UnifiedLog, replicaId: number): number {
  return replicaId >= 0 ? log.replicatedStartOffset : log.logStartOffset;
}

/** Old followers send no leader epoch, so it is unknown whether they or the leader are out of date. */
function refusalFor(error: ErrorCode, { currentLeaderEpoch }: PartitionFetch): ErrorCode {
  const isUnknown = error === ErrorCode.UNKNOWN_LEADER_EPOCH && currentLeaderEpoch < 0;
  return isUnknown ? ErrorCode.NOT_LEADER_OR_FOLLOWER : error;
}

/** Whether the results are a response, so that a fetch waits no longer. */
export function isEnough(results: readonly PartitionFetched[], minBytes: number): boolean {
  return results.reduce((sum, { bytes }) => sum + bytes, 0) >= minBytes || results.some(mustRespondNow);
}

/** Whether a result must be returned immediately, even without records. */
function mustRespondNow({ error, divergingEpoch, preferredReadReplica }: PartitionFetched): boolean {
  return error !== ErrorCode.NONE || divergingEpoch !== undefined || preferredReadReplica >= 0;
}

function endOffsetOf(log: UnifiedLog, isolation: ReadIsolation): number {
  if (isolation === 'log-end') return log.logEndOffset;
  return isolation === 'high-watermark' ? log.highWatermark : log.lastStableOffset;
}

/** The end offset for this isolation level. Undefined if the log has failed. */
function endOf(partition: Partition, isolation: ReadIsolation): LogOffsetMetadata | undefined {
  try {
    return partition.endOffset(isolation);
  } catch (error) {
    if (error instanceof LogError) return undefined;
    throw error;
  }
}

function failureOf(error: unknown): PartitionFetched {
  if (error instanceof LogError) return failedFetch(ErrorCode[error.error]);
  throw error;
}

/** Detects divergence: the epoch of the fetcher's last record ends at a lower offset here (KIP-595). */
function divergence(log: UnifiedLog, request: PartitionFetch): PartitionFetched | undefined {
  if (request.lastFetchedEpoch < 0) return undefined;
  const { leaderEpoch, endOffset } = log.endOffsetForEpoch(request.lastFetchedEpoch);
  if (leaderEpoch < 0 || endOffset < 0) return failedFetch(ErrorCode.OFFSET_OUT_OF_RANGE);
  if (request.fetchOffset < log.logStartOffset) return failedFetch(ErrorCode.OFFSET_OUT_OF_RANGE);
  if (leaderEpoch >= request.lastFetchedEpoch && endOffset >= request.fetchOffset) return undefined;
  return { ...withoutRecords(log), divergingEpoch: { epoch: leaderEpoch, endOffset } };
}

function withoutRecords({ highWatermark, lastStableOffset, logStartOffset }: UnifiedLog): PartitionFetched {
  return { ...failedFetch(ErrorCode.NONE), highWatermark, lastStableOffset, logStartOffset };
}
