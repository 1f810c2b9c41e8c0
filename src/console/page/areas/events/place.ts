import { EVENT_KINDS, type EventFilter } from '../../../api/timeline.ts';
import { type Address, go, href } from '../../common/address.ts';

/** The view that shows a timeline. Its URL holds the filters, the page and the chosen event (`at`). */
export interface Place extends Pick<Address, 'query'> {
  readonly view: string;
  /** Hides the events of other topics, unless the user filters by one. */
  readonly topics?: readonly string[] | undefined;
  /** Set while the lab shows an earlier message. */
  readonly rewoundMs?: number | undefined;
}

type Changes = Parameters<typeof href>[1];

/** Any change but that of the page returns to the page of the chosen event. */
export function hrefWith({ view, query }: Place, changes: Changes): string {
  return href(view, { ...query, eventsFrom: undefined, ...changes });
}

export function change(place: Place, changes: Changes): void {
  go(hrefWith(place, changes), { replaces: true });
}

export function wholeNumber(text: string | undefined): number | undefined {
  return /^\d{1,15}$/.test(text ?? '') ? Number(text) : undefined;
}

export function filterOf({ view, query, topics }: Place): EventFilter {
  const { since, until, kind, server, topic, group } = query;
  return {
    sinceMs: wholeNumber(since),
    untilMs: wholeNumber(until),
    kind: EVENT_KINDS.find((each) => each === kind),
    server,
    topic,
    amongTopics: topic === undefined ? topics?.slice() : undefined,
    withInternal: view === 'lab' && topic === undefined ? query.internal === 'yes' : undefined,
    group,
  };
}
