import type { Clock } from '../../env/clock.ts';
import type { Random } from '../../env/random.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import { ActivePartitions, type FetchConditions, type WatchPartition } from './active-partitions.ts';

/** Session id of a fetch without a session. */
export const NO_SESSION = 0;
/** Epoch that begins a session. */
const INITIAL_EPOCH = 0;
/** Epoch that closes a session, or requests none. */
const FINAL_EPOCH = -1;
const MAX_SESSION_ID = 0x7fff_ffff;
/** The lowest value of {@link FetchContext.idleWaitMs}. */
const MIN_IDLE_WAIT_MS = 2;
/** A partition that has been out of its session for this long is no longer expected back. */
const BUFFERED_EXPIRY_MS = 10_000;

/** A partition in a fetch request, identified by topic name or, from version 13, by topic id. */
export interface SessionPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly fetchOffset: number;
  readonly maxBytes: number;
  readonly currentLeaderEpoch: number;
  readonly lastFetchedEpoch: number;
  /** The follower's log start offset. -1 for a consumer. */
  readonly logStartOffset: number;
}

/** A partition's request, and the offsets last sent to the client. */
interface Cached {
  readonly key: string;
  request: SessionPartition;
  highWatermark: number;
  logStartOffset: number;
}

/** The fields of a partition's response that decide whether an incremental response includes it. */
export interface SessionPartitionResponse {
  readonly error: ErrorCode;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly bytes: number;
  readonly divergingEpoch: unknown;
  readonly preferredReadReplica: number;
}

interface Session {
  readonly id: number;
  readonly byTopicId: boolean;
  /** A follower's session, which has priority over consumer sessions in eviction. */
  readonly privileged: boolean;
  readonly createdMs: number;
  lastUsedMs: number;
  /** The epoch that the next request must have. */
  epoch: number;
  /** In read order. Partitions that returned data move to the end. */
  readonly partitions: Map<string, Cached>;
  readonly active: ActivePartitions<Cached>;
  /** When a consumer removed each partition that had records, until it adds it again. Oldest first. */
  readonly buffered: Map<string, number>;
}

export interface SessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly byTopicId: boolean;
  readonly privileged: boolean;
  readonly partitions: readonly SessionPartition[];
  readonly forgotten: readonly PartitionName[];
  /** The fetch ends at the first record, so it can leave idle partitions out until one of them changes. */
  readonly skipsIdle?: boolean;
  readonly conditions: FetchConditions;
}

/** The session id and the partitions to include in the response, or an error for the whole fetch. */
export interface SessionOutcome {
  readonly sessionId: number;
  readonly included: (index: number) => boolean;
  readonly error: ErrorCode;
}

/** The partitions that one fetch reads, and how its response updates the session. */
export interface FetchContext {
  readonly partitions: readonly SessionPartition[];
  /**
   * Set if a fetch without records should end sooner than the client asked. Java's 3.9 consumer removes
   * a partition from its session while it has buffered records of it, and cannot add it again during a fetch
   * of the idle partitions (KAFKA-17182). The limit grows with the time since the removal, so a partition
   * that is gone for good costs a few empty responses.
   */
  readonly idleWaitMs?: number | undefined;
  /**
   * Takes the responses in the order of `partitions`. With `isTrial`, records nothing as sent and creates no
   * session.
   */
  finish(responses: readonly SessionPartitionResponse[], isTrial?: boolean, watch?: WatchAt): SessionOutcome;
  /** Set if `partitions` leaves out idle partitions of the session. */
  readonly omitted?: OmittedPartitions | undefined;
}

/** Returns the means to watch the partition at an index of {@link FetchContext.partitions}. */
export type WatchAt = (index: number, response: SessionPartitionResponse) => WatchPartition;

export interface OmittedPartitions {
  /** Calls `action` when one of them may have something to report. */
  whenWoken(action: () => void): void;
  /** The partitions to read now. Undefined if the client has already sent its next request. */
  reselect(): FetchContext | undefined;
}

function keyOf(byTopicId: boolean, { topic, topicId, partition }: PartitionName): string {
  return topicPartitionKey({ topic: byTopicId ? topicId : topic, partition });
}

function nextEpoch(epoch: number): number {
  return epoch === MAX_SESSION_ID ? 1 : epoch + 1;
}

/**
 * Incremental fetch sessions (KIP-227): a client that repeatedly fetches the same partitions sends and
 * receives only changes.
 *
 * States of a session: new (epoch 0) -> in use (each request has the next epoch) -> closed (by the final
 * epoch, a new full fetch, having no partitions left, or eviction).
 */
export class FetchSessions {
  private readonly clock: Clock;
  private readonly random: Random;
  /** `max.incremental.fetch.session.cache.slots` */
  private readonly slots: number;
  private readonly evictionMs: number;
  /** In order of last use. */
  private readonly sessions = new Map<number, Session>();

  constructor(options: { clock: Clock; random: Random; slots: number; evictionMs: number }) {
    this.clock = options.clock;
    this.random = options.random;
    this.slots = options.slots;
    this.evictionMs = options.evictionMs;
  }

  get size(): number {
    return this.sessions.size;
  }

  /**
   * Applies a request to its session. Returns an error if the session is unknown or does not match the
   * request.
   */
  begin(request: SessionRequest): FetchContext | { readonly error: ErrorCode } {
    const { sessionId, sessionEpoch } = request;
    if (sessionEpoch === INITIAL_EPOCH || sessionEpoch === FINAL_EPOCH) {
      this.close(sessionId);
      return sessionEpoch === FINAL_EPOCH ? sessionless(request) : this.full(request);
    }
    const session = this.sessions.get(sessionId);
    if (session === undefined) return { error: ErrorCode.FETCH_SESSION_ID_NOT_FOUND };
    if (session.epoch !== sessionEpoch) return { error: ErrorCode.INVALID_FETCH_SESSION_EPOCH };
    if (session.byTopicId !== request.byTopicId) return { error: ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR };
    return this.incremental(session, request);
  }

  private full(request: SessionRequest): FetchContext {
    return {
      partitions: request.partitions,
      finish: (responses, isTrial) => ({
        sessionId: isTrial ? NO_SESSION : this.create(request, responses),
        included: () => true,
        error: ErrorCode.NONE,
      }),
    };
  }

  private incremental(session: Session, request: SessionRequest): FetchContext {
    const nowMs = this.clock.monotonicMs();
    updatePartitions(session, request, nowMs);
    if (session.partitions.size === 0) {
      this.close(session.id);
      return sessionless({ ...request, partitions: [] });
    }
    session.lastUsedMs = nowMs;
    this.sessions.delete(session.id);
    this.sessions.set(session.id, session);
    session.epoch = nextEpoch(session.epoch);
    if (request.skipsIdle !== true) session.active.activateAll();
    session.active.confirmIdle(nowMs, request.conditions);
    return this.contextOf(session, request);
  }

  private contextOf(session: Session, request: SessionRequest): FetchContext {
    const nowMs = this.clock.monotonicMs();
    const { id: sessionId, epoch: expectedEpoch, active } = session;
    const cached = active.select();
    // False if the client has already sent its next request.
    const isCurrent = (): boolean => session.epoch === expectedEpoch;
    const omitted = (): OmittedPartitions => ({
      whenWoken: (action) => isCurrent() && active.whenWoken(action),
      reselect: () => (isCurrent() ? this.contextOf(session, request) : undefined),
    });
    return {
      partitions: cached.map((entry) => entry.request),
      idleWaitMs: idleWaitOf(session, nowMs),
      omitted: active.hasIdle ? omitted() : undefined,
      finish: (responses, isTrial, watch) => {
        if (!isCurrent())
          return { sessionId, included: () => false, error: ErrorCode.INVALID_FETCH_SESSION_EPOCH };
        // A session that has been closed must leave no watches.
        const maySuspend = request.skipsIdle === true && this.sessions.get(sessionId) === session;
        const mustInclude = responses.map((response, index) => {
          const entry = cached[index];
          if (isTrial || entry === undefined) return mustRespond(entry, response);
          const isChanged = updateCached(session, entry, response);
          // The response reports what has changed, and the next one finds out whether that was all.
          if (isChanged) active.activate(entry);
          else if (maySuspend && watch !== undefined && response.highWatermark === entry.request.fetchOffset)
            active.suspend(entry, watch(index, response));
          return isChanged;
        });
        return { sessionId, included: (index) => mustInclude[index] === true, error: ErrorCode.NONE };
      },
    };
  }

  private close(sessionId: number): boolean {
    this.sessions.get(sessionId)?.active.activateAll();
    return this.sessions.delete(sessionId);
  }

  private create(request: SessionRequest, responses: readonly SessionPartitionResponse[]): number {
    const nowMs = this.clock.monotonicMs();
    const { byTopicId, privileged } = request;
    if (this.sessions.size >= this.slots && !this.evictFor(request, nowMs)) return NO_SESSION;
    let id: number;
    do id = 1 + this.random.below(MAX_SESSION_ID);
    while (this.sessions.has(id));
    const partitions = new Map<string, Cached>();
    for (const [index, partition] of request.partitions.entries()) {
      const response = responses[index];
      const key = keyOf(byTopicId, partition);
      partitions.set(key, {
        key,
        request: partition,
        highWatermark:
          response === undefined || response.error !== ErrorCode.NONE ? -1 : response.highWatermark,
        logStartOffset: response?.logStartOffset ?? -1,
      });
    }
    const epoch = nextEpoch(INITIAL_EPOCH);
    this.sessions.set(id, {
      id,
      byTopicId,
      privileged,
      createdMs: nowMs,
      lastUsedMs: nowMs,
      epoch,
      partitions,
      active: new ActivePartitions(partitions),
      buffered: new Map(),
    });
    return id;
  }

  /**
   * Evicts a long-unused session or, failing that, the smallest old session whose priority does not exceed
   * the new one's.
   */
  private evictFor(request: SessionRequest, nowMs: number): boolean {
    const [oldest] = this.sessions.values();
    if (oldest === undefined) return false;
    if (nowMs - oldest.lastUsedMs > this.evictionMs) return this.close(oldest.id);
    let victim: Session | undefined;
    for (const session of this.sessions.values()) {
      if (nowMs - session.createdMs <= this.evictionMs) continue;
      if (session.privileged && !request.privileged) continue;
      if (victim === undefined || comparePriority(priorityOf(session), priorityOf(victim)) < 0)
        victim = session;
    }
    if (victim === undefined) return false;
    const priority = { privileged: request.privileged, size: request.partitions.length };
    if (comparePriority(priority, priorityOf(victim)) < 0) return false;
    return this.close(victim.id);
  }
}

function updatePartitions(session: Session, request: SessionRequest, nowMs: number): void {
  for (const partition of request.partitions) {
    const key = keyOf(session.byTopicId, partition);
    const cached = session.partitions.get(key) ?? {
      key,
      request: partition,
      highWatermark: -1,
      logStartOffset: -1,
    };
    cached.request = partition;
    session.partitions.set(key, cached);
    session.active.activate(cached);
    session.buffered.delete(key);
  }
  for (const partition of request.forgotten) {
    const key = keyOf(session.byTopicId, partition);
    const cached = session.partitions.get(key);
    session.partitions.delete(key);
    if (cached !== undefined) session.active.remove(cached);
    const hadRecords = cached !== undefined && cached.request.fetchOffset < cached.highWatermark;
    if (hadRecords && !session.privileged) session.buffered.set(key, nowMs);
  }
}

function idleWaitOf({ buffered }: Session, nowMs: number): number | undefined {
  let waitMs: number | undefined;
  for (const [key, removedMs] of buffered) {
    if (nowMs - removedMs > BUFFERED_EXPIRY_MS) buffered.delete(key);
    else waitMs = Math.max(MIN_IDLE_WAIT_MS, Math.ceil((nowMs - removedMs) / 2));
  }
  return waitMs;
}

interface Priority {
  readonly privileged: boolean;
  readonly size: number;
}

function priorityOf(session: Session): Priority {
  return { privileged: session.privileged, size: session.partitions.size };
}

function comparePriority(left: Priority, right: Priority): number {
  return Number(left.privileged) - Number(right.privileged) || left.size - right.size;
}

function sessionless(request: SessionRequest): FetchContext {
  return {
    partitions: request.partitions,
    finish: () => ({ sessionId: NO_SESSION, included: () => true, error: ErrorCode.NONE }),
  };
}

function mustRespond(cached: Cached | undefined, response: SessionPartitionResponse): boolean {
  return (
    cached === undefined ||
    response.error !== ErrorCode.NONE ||
    response.bytes > 0 ||
    response.divergingEpoch !== undefined ||
    response.preferredReadReplica >= 0 ||
    cached.highWatermark !== response.highWatermark ||
    cached.logStartOffset !== response.logStartOffset
  );
}

/** Records what is sent for a partition. Returns whether the response must include it. */
function updateCached(session: Session, cached: Cached, response: SessionPartitionResponse): boolean {
  const failed = response.error !== ErrorCode.NONE;
  const changed = mustRespond(cached, response);
  // After an error, include the partition again as soon as it recovers.
  cached.highWatermark = failed ? -1 : response.highWatermark;
  cached.logStartOffset = response.logStartOffset;
  if (response.bytes > 0) {
    // Move it to the end, so that no partition starves.
    const { key } = cached;
    if (session.partitions.delete(key)) session.partitions.set(key, cached);
    session.active.moveToEnd(cached);
  }
  return changed;
}

type PartitionName = Pick<SessionPartition, 'topic' | 'topicId' | 'partition'>;
