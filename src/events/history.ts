import type { ClusterEvent, EventBody, EventRecorder, EventServer } from './event.ts';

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
      dropped += 1;
    }
    if (this.#first * 2 > this.#events.length) {
      this.#events = this.#events.slice(this.#first);
      this.#first = 0;
    }
    return dropped;
  }

  after(sequence: number): ClusterEvent[] {
    const start =
      this.#events.findLastIndex((event) => event === undefined || event.sequence <= sequence) + 1;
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
}

/** The recent events of one server, in memory. An owner that passes the same history to each start keeps them. */
export class EventHistory implements EventRecorder {
  readonly server: EventServer;
  /** The time at which the history was created. */
  readonly startId: number;
  readonly #clock: { nowMs(): number };
  readonly #queues = new Map<Kind, EventQueue>();
  readonly #listeners = new Set<(event: ClusterEvent) => void>();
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
    const kind = kindOf(body);
    const queue = this.#queues.get(kind) ?? new EventQueue(LIMITS[kind]);
    this.#queues.set(kind, queue);
    this.#dropped += queue.add(event);
    for (const listener of this.#listeners) listener(event);
  }

  /** Calls `listener` inside the turn that records an event, so it must not throw. Returns its removal. */
  subscribe(listener: (event: ClusterEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Returns the events after a cursor, oldest first. A cursor of another history reads from the beginning.
   * `limit` counts events and the partitions and members that they list. A page has at least one event, if any.
   */
  read(after: EventCursor | null = null, limit = Number.POSITIVE_INFINITY): EventPage {
    const { server, startId } = this;
    const from = after?.startId === startId && after.sequence <= this.#sequence ? after.sequence : 0;
    const all = [...this.#queues.values()].flatMap((queue) => queue.after(from));
    all.sort((a, b) => a.sequence - b.sequence);
    const events: ClusterEvent[] = [];
    let size = 0;
    for (const event of all) {
      size += sizeOf(event);
      if (size > limit && events.length > 0) break;
      events.push(event);
    }
    const sequence = events.at(-1)?.sequence ?? from;
    const dropped = sequence - from - events.length;
    return { server, events, cursor: { startId, sequence }, dropped, more: events.length < all.length };
  }
}
