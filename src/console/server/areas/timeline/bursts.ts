import type { ClusterEvent } from '../../../../events/event.ts';
import { similarityOf } from '../../../../events/similarity.ts';
import { topicsOf } from '../../../../events/topics-of.ts';
import { isInternalTopic } from '../../../../wire/kafka/topic-name.ts';
import { brokersOf, type EventFilter, kindOf, serverKey } from '../../../api/timeline.ts';

const MIN_BURST_EVENTS = 4;
const MAX_GAP_MS = 2000;

/** The events of one row of the timeline. */
export interface Burst {
  /** Those of internal topics come last. */
  readonly events: [ClusterEvent, ...ClusterEvent[]];
  /** Their indexes among all events, in ascending order. */
  readonly indexes: number[];
  last: ClusterEvent;
  lastIndex: number;
}

function matches(event: ClusterEvent, filter: EventFilter): boolean {
  const { sinceMs = Number.NEGATIVE_INFINITY, untilMs = Number.POSITIVE_INFINITY } = filter;
  const { kind, server, topic, group } = filter;
  return (
    event.timeMs >= sinceMs &&
    event.timeMs <= untilMs &&
    (kind === undefined || kindOf(event) === kind) &&
    (server === undefined || serversOf(event).includes(server)) &&
    (topic === undefined || topicsOf(event).includes(topic)) &&
    (!('topic' in event) || keepsTopic(filter, event.topic)) &&
    (group === undefined || ('group' in event && event.group === group))
  );
}

function keepsTopic({ amongTopics, withInternal }: EventFilter, topic: string): boolean {
  if (withInternal !== undefined && isInternalTopic(topic)) return withInternal;
  return amongTopics?.includes(topic) ?? true;
}

function serversOf(event: ClusterEvent): string[] {
  if (event.server.kind !== 'broker') return [serverKey(event.server)];
  return brokersOf(event).map((id) => serverKey({ kind: 'broker', id }));
}

function usersTopicsFirst(burst: Burst): Burst {
  const rank = (event: ClusterEvent): number => Number('topic' in event && isInternalTopic(event.topic));
  burst.events.sort((a, b) => rank(a) - rank(b));
  return burst;
}

function single(event: ClusterEvent, index: number): Burst {
  return { events: [event], indexes: [index], last: event, lastIndex: index };
}

/**
 * Groups the matching events into rows, ordered by their last events. An event that never shares a row ends all
 * bursts.
 */
export function burstsOf(events: readonly ClusterEvent[], filter: EventFilter): Burst[] {
  const bursts: Burst[] = [];
  const open = new Map<string, Burst>();
  for (const [index, event] of events.entries()) {
    if (!matches(event, filter)) continue;
    const similarity = similarityOf(event);
    const burst = similarity === undefined ? undefined : open.get(similarity);
    if (burst !== undefined && event.timeMs - burst.last.timeMs <= MAX_GAP_MS) {
      burst.events.push(event);
      burst.indexes.push(index);
      burst.last = event;
      burst.lastIndex = index;
      continue;
    }
    const started = single(event, index);
    bursts.push(started);
    if (similarity === undefined) open.clear();
    else open.set(similarity, started);
  }
  return bursts
    .flatMap((burst) =>
      burst.events.length >= MIN_BURST_EVENTS
        ? [usersTopicsFirst(burst)]
        : burst.events.map((event, at) => single(event, burst.indexes[at] ?? burst.lastIndex)),
    )
    .sort((a, b) => a.lastIndex - b.lastIndex);
}
