import type { ClusterEvent, EventBody, EventRecorder, EventServer } from './event.ts';
import { type EventGap, joinOldGaps } from './gaps.ts';

/**
 * Each kind of event has its own limit, so that the partition changes of a large failover do not evict the
 * broker loss that caused them. The unit is that of {@link sizeOf}.
 */
const LIMITS = {
  cluster: 1000,
  votes: 500,
  sessions: 1000,
  topics: 1000,
  partitions: 20_000,
  groups: 10_000,
};

/** For one event. */
const RESTORE_COST_US = 2;

type Kind = keyof typeof LIMITS;

function kindOf(event: EventBody): Kind {
  if ('group' in event) return 'groups';
  if ('partition' in event || event.type === 'topic-loaded') return 'partitions';
  if ('topic' in event) return 'topics';
  if (event.type === 'vote-changed') return 'votes';
  return event.type === 'session-expired' ? 'sessions' : 'cluster';
}

/** A client can choose a group id of 32,767 bytes, so long texts count too. */
const CHARACTERS_PER_UNIT = 256;
const unitsOf = (text: string): number => Math.floor(text.length / CHARACTERS_PER_UNIT);

/** One for the event, and one for each partition and member that it lists. */
function sizeOf(event: EventBody): number {
  if (event.type === 'session-expired') return 1 + unitsOf(event.ephemerals.join(''));
  if (event.type === 'topic-loaded') return 1 + event.partitions.length;
  let size = 'moved' in event ? 1 + event.moved.length : 1;
  if ('group' in event) size += unitsOf(event.group);
  if (!('members' in event)) return size;
  for (const { assignment } of event.members) {
    size += assignment.reduce((sum, { partitions }) => sum + partitions.length, 1);
  }
  return size;
}

/** The newest events of one kind. The last one is kept even if it exceeds the limit. */
class EventQueue {
  /** The time of the newest event that was dropped. */
  droppedUntilMs: number | null = null;
  readonly #limit: number;
  #events: (ClusterEvent | undefined)[] = [];
  #first = 0;
  #size = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Returns the number of events that were dropped to make room. */
  add(event: ClusterEvent): number {
    this.#events.push(event);
    this.#size += sizeOf(event);
    let dropped = 0;
    while (this.#size > this.#limit) {
      const oldest = this.#events[this.#first];
      if (oldest === undefined || oldest === event) break;
      this.#size -= sizeOf(oldest);
      this.#events[this.#first++] = undefined;
      this.droppedUntilMs = oldest.timeMs;
      dropped += 1;
    }
    if (this.#first * 2 > this.#events.length) {
      this.#events = this.#events.slice(this.#first);
      this.#first = 0;
    }
    return dropped;
  }

  after(isRead: (event: ClusterEvent) => boolean): ClusterEvent[] {
    const start = this.#events.findLastIndex((event) => event === undefined || isRead(event)) + 1;
    return this.#events.slice(start).filter((event) => event !== undefined);
  }
}

/** A position in one server's history. */
export interface EventCursor {
  readonly startId: number;
  readonly sequence: number;
}

export interface EventPage {
  readonly server: EventServer;
  readonly events: readonly ClusterEvent[];
  /** Pass it to the next read. */
  readonly cursor: EventCursor;
  /** The number of events between the two cursors that the history no longer has. */
  readonly dropped: number;
  /** Whether the limit left events for the next read. */
  readonly more: boolean;
  /** The periods that the whole history does not cover. */
  readonly gaps: readonly EventGap[];
}

/** The events of a server's earlier processes, oldest first. */
export interface StoredEvents {
  readonly events: readonly ClusterEvent[];
  readonly droppedUntilMs: number | null;
}

/** Adding `offset` to the sequence numbers of an earlier process gives positions up to 0, in the order of all events. */
interface EarlierProcess {
  readonly offset: number;
  readonly lastSequence: number;
}

/** The recent events of one server, in memory. Restored events keep the start id and sequence number that they had. */
export class EventHistory implements EventRecorder {
  readonly server: EventServer;
  /** The time at which the history was created. */
  readonly startId: number;
  readonly #clock: { nowMs(): number };
  #queues = new Map<Kind, EventQueue>();
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
  /** By start id, oldest first. */
  readonly #earlier = new Map<number, EarlierProcess>();
  #storedGaps: readonly EventGap[] = [];
  #storedDroppedUntilMs: number | null = null;
  #sequence = 0;
  #dropped = 0;

  constructor(server: EventServer, clock: { nowMs(): number }) {
    this.server = server;
    this.startId = clock.nowMs();
    this.#clock = clock;
  }

  /** The number of events that were dropped to stay within the limits. */
  get dropped(): number {
    return this.#dropped;
  }

  /** An observer of several servers passes the one that the event is about. */
  record(body: EventBody, server: EventServer = this.server): void {
    const { startId } = this;
    const event = { server, startId, sequence: ++this.#sequence, timeMs: this.#clock.nowMs(), ...body };
    this.#add(event);
    for (const listener of this.#listeners) listener(event);
  }

  #add(event: ClusterEvent, queues = this.#queues): void {
    const kind = kindOf(event);
    const queue = queues.get(kind) ?? new EventQueue(LIMITS[kind]);
    queues.set(kind, queue);
    this.#dropped += queue.add(event);
  }

  /** Reports the time before this process as a gap, until `restore` is called. */
  expectStored(): void {
    this.#storedGaps = [{ cause: 'unread', fromMs: null, toMs: this.startId }];
  }

  /**
   * Puts the events of earlier processes before those that were recorded, in steps for a `TimeSlicer`. Readers see
   * them after the last step. Call it at most once.
   */
  *restore(stored: StoredEvents): Generator<number, void> {
    const queues = new Map<Kind, EventQueue>();
    const lastEvents: ClusterEvent[] = [];
    for (const event of stored.events) {
      if (event.startId === this.startId) continue;
      if (lastEvents.at(-1)?.startId === event.startId) lastEvents.pop();
      lastEvents.push(event);
      this.#add(event, queues);
      yield RESTORE_COST_US;
    }
    for (const event of this.read().events) this.#add(event, queues);
    this.#storedDroppedUntilMs = this.#droppedUntilMs() ?? stored.droppedUntilMs;
    this.#queues = queues;
    const gaps: EventGap[] = [{ cause: 'start', fromMs: null, toMs: (lastEvents[0] ?? this).startId }];
    let offset = -lastEvents.reduce((sum, { sequence }) => sum + sequence, 0);
    for (const [index, { startId, sequence, type, timeMs }] of lastEvents.entries()) {
      this.#earlier.set(startId, { offset, lastSequence: sequence });
      offset += sequence;
      const cause = type === 'server-stopped' ? 'shutdown' : 'crash';
      gaps.push({ cause, fromMs: timeMs, toMs: (lastEvents[index + 1] ?? this).startId });
    }
    this.#storedGaps = joinOldGaps(gaps);
  }

  /** Calls `listener` inside the turn that records an event, so it must not throw. Returns its removal. */
  subscribe(listener: (event: ClusterEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Returns the events after a cursor, oldest first. A cursor of an unknown process reads those of later ones.
   * `limit` counts events and the partitions and members that they list. A page has at least one event, if any.
   */
  read(after: EventCursor | null = null, limit = Number.POSITIVE_INFINITY): EventPage {
    const { server, startId } = this;
    const from = this.#positionAfter(after);
    const isRead = (event: ClusterEvent): boolean => this.#positionOf(event) <= from;
    const all = [...this.#queues.values()].flatMap((queue) => queue.after(isRead));
    all.sort((a, b) =>
      a.startId === b.startId ? a.sequence - b.sequence : this.#positionOf(a) - this.#positionOf(b),
    );
    const events: ClusterEvent[] = [];
    let size = 0;
    for (const event of all) {
      size += sizeOf(event);
      if (size > limit && events.length > 0) break;
      events.push(event);
    }
    const last = events.at(-1) ?? { startId, sequence: Math.max(from, 0) };
    const cursor = { startId: last.startId, sequence: last.sequence };
    const dropped = this.#positionOf(cursor) - from - events.length;
    return { server, events, cursor, dropped, more: events.length < all.length, gaps: this.#gaps() };
  }

  #positionOf({ startId, sequence }: EventCursor): number {
    return (this.#earlier.get(startId)?.offset ?? 0) + sequence;
  }

  /** The position of the last event that a reader has. It may also have events that were never stored. */
  #positionAfter(cursor: EventCursor | null): number {
    if (cursor?.startId === this.startId) return cursor.sequence <= this.#sequence ? cursor.sequence : 0;
    const known = cursor === null ? undefined : this.#earlier.get(cursor.startId);
    if (cursor !== null && known !== undefined)
      return known.offset + Math.min(cursor.sequence, known.lastSequence);
    for (const [startId, { offset }] of this.#earlier)
      if (cursor === null || startId > cursor.startId) return offset;
    return 0;
  }

  #droppedUntilMs(): number | null {
    const ofQueues = Array.from(this.#queues.values(), ({ droppedUntilMs }) => droppedUntilMs);
    const times = [this.#storedDroppedUntilMs, ...ofQueues].filter((timeMs) => timeMs !== null);
    return times.length === 0 ? null : Math.max(...times);
  }

  #gaps(): readonly EventGap[] {
    const toMs = this.#droppedUntilMs();
    if (toMs === null) return this.#storedGaps;
    const later = this.#storedGaps.filter((gap) => gap.toMs > toMs || gap.cause === 'unread');
    return [{ cause: 'dropped', fromMs: null, toMs }, ...later];
  }
}
