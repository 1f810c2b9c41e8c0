import * as v from 'valibot';
import type { ClusterEvent, EventServer } from '../../events/event.ts';
import type { EventGap } from '../../events/gaps.ts';
import { read } from './call.ts';
import { listed, type Paged, whole, wireText } from './lists.ts';
import type { Picture } from './picture.ts';

export const EVENT_KINDS = ['zookeeper', 'brokers', 'topics', 'partitions', 'groups'] as const;
export type EventKind = (typeof EVENT_KINDS)[number];

/** Null for the actions of the lab's user. */
export function kindOf(event: ClusterEvent): EventKind | null {
  if ('group' in event) return 'groups';
  if ('partition' in event) return 'partitions';
  if ('topic' in event) return 'topics';
  if (event.server.kind === 'broker') return 'brokers';
  return event.server.kind === 'zookeeper' ? 'zookeeper' : null;
}

/** Identifies a server in URLs, as `broker-1`. */
export function serverKey({ kind, id }: EventServer): string {
  return `${kind}-${id}`;
}

/** Identifies an event in URLs. */
export function eventKey({ server, startId, sequence }: ClusterEvent): string {
  return `${serverKey(server)}-${startId}-${sequence}`;
}

/** The brokers that an event is about. The controller records its events about other brokers. */
export function brokersOf(event: ClusterEvent): number[] {
  const ids = [
    'broker' in event ? event.broker : null,
    'controller' in event ? event.controller : null,
    'previousController' in event ? event.previousController : null,
    ...('previousLeader' in event ? [event.previousLeader, event.leader] : []),
    ...('previousIsr' in event ? [...event.previousIsr, ...event.isr] : []),
  ].filter((id) => id !== null);
  return ids.length === 0 && event.server.kind === 'broker' ? [event.server.id] : [...new Set(ids)];
}

/** One event, or a burst of similar events. */
export interface TimelineRow {
  readonly first: ClusterEvent;
  readonly count: number;
  /** The key of the last event. */
  readonly at: string;
  readonly endMs: number;
}

/** How the events of one server were read. The numbers are totals since the first read. */
export interface TimelineSource {
  readonly kind: EventServer['kind'];
  readonly id: number | null;
  readonly address: string;
  readonly status: 'read' | 'unsupported' | 'unreachable' | 'refused';
  readonly error: string | null;
  readonly restarts: number;
  readonly dropped: number;
  readonly withheld: number;
  /** The parts of the requested period that the server's history does not cover. */
  readonly gaps: readonly EventGap[];
}

export interface Timeline {
  /** Newest first. */
  readonly page: Paged<TimelineRow>;
  /** The last row that is not after `at`, counted from the oldest. -1 if there is none, and null without `at`. */
  readonly step: number | null;
  /** The servers that have recorded events. */
  readonly servers: readonly EventServer[];
  readonly sources: readonly TimelineSource[];
  /** The number of old events that the console has dropped to stay within its limit. */
  readonly evicted: number;
  /** The latest periods in which no events were derived, because the timeline had no reader. */
  readonly unobserved: readonly { readonly fromMs: number; readonly toMs: number }[];
  /** The first read of the servers has not ended. */
  readonly isLoading: boolean;
}

export interface PastPicture {
  readonly event: ClusterEvent;
  /** Has only what events describe, and so no offsets. */
  readonly picture: Picture;
  /** Events are known to be missing, so the picture may be wrong. */
  readonly hasGaps: boolean;
}

const key = v.pipe(v.string(), v.maxLength(100));
const index = whole(0, Number.MAX_SAFE_INTEGER);

/** Times are inclusive, and names are exact. */
const filter = v.strictObject({
  sinceMs: v.optional(index),
  untilMs: v.optional(index),
  kind: v.optional(v.picklist(EVENT_KINDS)),
  server: v.optional(key),
  topic: v.optional(wireText),
  /** Leaves out the events of other topics, but keeps those of servers and groups. */
  amongTopics: v.optional(v.pipe(v.array(wireText), v.maxLength(10))),
  /** Keeps or leaves out the events of internal topics, regardless of `amongTopics`. */
  withInternal: v.optional(v.boolean()),
  group: v.optional(wireText),
});
export type EventFilter = v.InferOutput<typeof filter>;

const filtered = { filter: v.optional(filter, {}) };

export const timelineCalls = {
  /** Without `from`, returns the page that has the event `at`, or else the newest. */
  timeline: read(
    v.strictObject({ ...filtered, from: v.optional(index), at: v.optional(key) }),
  ).gives<Timeline>(),
  /** The events of the row that has the event `of`, oldest first. */
  'timeline.burst': read(v.strictObject({ ...filtered, of: key, from: listed.from })).gives<
    Paged<ClusterEvent>
  >(),
  /** The key of a row's last event. `at` is null past the newest row. */
  'timeline.step': read(v.strictObject({ ...filtered, step: index })).gives<{
    readonly at: string | null;
  }>(),
  /** The cluster just after the event `at`. The other fields are those of `picture`. */
  'timeline.picture': read(
    v.strictObject({
      at: key,
      ...listed,
      groupsFrom: listed.from,
      withInternal: v.optional(v.boolean(), false),
    }),
  ).gives<PastPicture>(),
};
