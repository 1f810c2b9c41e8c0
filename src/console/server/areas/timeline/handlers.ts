import { byText } from '../../../../base/text.ts';
import type { ClusterEvent, EventServer } from '../../../../events/event.ts';
import { gapsWithin } from '../../../../events/gaps.ts';
import { replay } from '../../../../events/replay.ts';
import { PAGE_ROWS, pageOf } from '../../../api/lists.ts';
import { eventKey, serverKey, type TimelineSource, type timelineCalls } from '../../../api/timeline.ts';
import { ConsoleError } from '../../common/console-error.ts';
import type { AreaDependencies, Handlers } from '../../common/handlers.ts';
import { burstsOf } from './bursts.ts';
import { EventCollector } from './event-collector.ts';
import { pastPicture } from './past-picture.ts';

export function timelineHandlers(deps: AreaDependencies): Handlers<typeof timelineCalls> {
  const collector = new EventCollector(deps);
  const { store } = collector;
  const supplied = deps.options.lab?.events;
  /** Stepping uses the events that were already read, so that it never waits for a server. */
  const known = async (): Promise<readonly ClusterEvent[]> => {
    if (supplied === undefined && collector.sources === undefined) await collector.update();
    return supplied?.() ?? store.events;
  };
  return {
    async timeline({ filter, from, at }) {
      if (supplied === undefined) await collector.update();
      const events = supplied?.() ?? store.events;
      const bursts = burstsOf(events, filter);
      const index = at === undefined ? undefined : indexOf(events, at);
      const step = index === undefined ? null : bursts.findLastIndex(({ lastIndex }) => lastIndex <= index);
      const stepRow = step === null ? 0 : bursts.length - 1 - step;
      const page = pageOf(bursts.reverse(), from ?? stepRow - (stepRow % PAGE_ROWS));
      const rows = page.rows.map(({ events: all, last }) => ({
        first: all[0],
        count: all.length,
        at: eventKey(last),
        endMs: last.timeMs,
      }));
      return {
        page: { ...page, rows },
        step,
        servers: serversIn(events),
        sources: (collector.sources ?? []).map((source) => ({
          ...source,
          gaps: gapsWithin(source.gaps, filter.sinceMs, filter.untilMs),
        })),
        evicted: store.evicted,
        unobserved: collector.unobserved,
        isLoading: supplied === undefined && collector.sources === undefined,
      };
    },
    async 'timeline.burst'({ filter, of, from }) {
      const events = await known();
      const index = indexOf(events, of);
      const burst = burstsOf(events, filter).find(({ indexes }) => indexes.includes(index));
      return pageOf((burst ?? missing()).events, from);
    },
    async 'timeline.step'({ filter, step }) {
      const burst = burstsOf(await known(), filter)[step];
      return { at: burst === undefined ? null : eventKey(burst.last) };
    },
    async 'timeline.picture'(input) {
      const events = await known();
      const index = indexOf(events, input.at);
      const event = events[index] ?? missing();
      const cluster = replay(events.slice(0, index + 1), structuredClone(store.earlier));
      const lacksBrokers = deps.options.kafka !== undefined && cluster.brokers.size === 0;
      const picture = pastPicture(cluster, serversIn(events), input);
      return {
        event,
        picture: deps.options.lab?.correctPast?.(picture, event) ?? picture,
        hasGaps: lacksBrokers || (collector.sources ?? []).some((source) => hasGaps(source, event.timeMs)),
      };
    },
  };
}

function indexOf(events: readonly ClusterEvent[], key: string): number {
  const sequence = Number(key.slice(key.lastIndexOf('-') + 1));
  return events.findLastIndex((event) => event.sequence === sequence && eventKey(event) === key);
}

function missing(): never {
  throw new ConsoleError('NOT_FOUND', 'the console no longer has this event: choose a later one', 404);
}

function serversIn(events: readonly ClusterEvent[]): EventServer[] {
  const servers = new Map(events.map(({ server }) => [serverKey(server), server]));
  return [...servers.values()]
    .filter(({ kind }) => kind === 'broker' || kind === 'zookeeper')
    .sort((a, b) => byText(a.kind, b.kind) || a.id - b.id);
}

function hasGaps({ status, restarts, dropped, withheld, gaps }: TimelineSource, timeMs: number): boolean {
  const isInGap = gapsWithin(gaps, undefined, timeMs).some(({ toMs }) => toMs > timeMs);
  return status !== 'read' || restarts + dropped + withheld > 0 || isInGap;
}
