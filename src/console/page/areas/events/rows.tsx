import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { describeEvent } from '../../../../events/describe.ts';
import type { ClusterEvent, MovedPartition } from '../../../../events/event.ts';
import { topicsOf } from '../../../../events/topics-of.ts';
import { PAGE_ROWS } from '../../../api/lists.ts';
import {
  brokersOf,
  type EventFilter,
  eventKey,
  kindOf,
  type Timeline,
  type TimelineRow,
} from '../../../api/timeline.ts';
import { href } from '../../common/address.ts';
import { useRead } from '../../common/hooks.ts';
import { language } from '../../common/language.ts';
import { count, duration, time } from '../../ui/format.ts';
import { Loaded } from '../../ui/notices.tsx';
import { Pager } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';
import { describeInChinese } from './chinese.ts';
import { change, type Place } from './place.ts';
import { MissingEvents } from './sources.tsx';
import { t } from './texts.ts';

const MAX_LINKS = 3;

export function Sentence({ event }: { event: ClusterEvent }) {
  if (language() === 'en') return <Text>{describeEvent(event)}</Text>;
  return (
    <span title={'detail' in event ? event.detail : undefined}>
      <Text>{describeInChinese(event)}</Text>
    </span>
  );
}

interface Context {
  readonly filter: EventFilter;
  /** The URL that shows the cluster after an event. */
  linkTo(at: string): string;
}

export function EventRows({ timeline, place, ...context }: Context & { timeline: Timeline; place: Place }) {
  const { page, step, isLoading } = timeline;
  const current = step === null ? undefined : page.rows[page.total - 1 - step - page.from];
  const list = useRef<HTMLOListElement>(null);
  // Scrolls only the list. `scrollIntoView` would also move the picture out of the window.
  useLayoutEffect(() => {
    const row = list.current?.querySelector<HTMLElement>('[aria-current=step]');
    list.current?.scrollTo({ top: row ? row.offsetTop - list.current.clientHeight / 3 : 0 });
  }, [current?.at, page.from]);
  return (
    <>
      <MissingEvents timeline={timeline} />
      {page.total === 0 ? (
        <p class="empty">{isLoading ? t.reading : t.none}</p>
      ) : (
        <ol ref={list} class="events" aria-label={t.events}>
          {page.rows.map((row, index) => (
            <li
              key={eventKey(row.first)}
              data-type={row.first.type}
              data-kind={kindOf(row.first) ?? 'action'}
              data-later={
                step === null
                  ? row.first.timeMs > (place.rewoundMs ?? Number.POSITIVE_INFINITY)
                  : page.total - 1 - page.from - index > step
              }
              aria-current={row === current && 'step'}
            >
              <Row row={row} {...context} />
            </li>
          ))}
        </ol>
      )}
      <Pager
        from={page.from}
        size={PAGE_ROWS}
        total={page.total}
        onMove={(eventsFrom) => change(place, { eventsFrom })}
      />
    </>
  );
}

function Row({ row, ...context }: Context & { row: TimelineRow }) {
  const { first, at, endMs } = row;
  const title = (first.type === 'vote-changed' ? t.votes : t.burst)(count(row.count));
  return (
    <>
      <EventLine event={first} to={context.linkTo(at)} />
      {row.count > 1 && (
        <Expander title={`${title}${endMs > first.timeMs ? t.within(duration(endMs - first.timeMs)) : ''}`}>
          <Burst of={eventKey(first)} {...context} />
        </Expander>
      )}
      {'moved' in first && first.moved.length > 0 && (
        <Expander title={t.moves}>
          <Moves moved={first.moved} omitted={first.omittedMoves ?? 0} />
        </Expander>
      )}
    </>
  );
}

function EventLine({ event, to }: { event: ClusterEvent; to: string }) {
  const topics = topicsOf(event).slice(0, MAX_LINKS);
  const brokers = brokersOf(event).slice(0, MAX_LINKS);
  return (
    <>
      <div class="row event-facts">
        <a class="event-time mono" href={to} title={t.showAt}>
          {time(event.timeMs)}
        </a>
        <code class="faint" title={t.cause}>
          <Text>{event.cause}</Text>
        </code>
        {event.derived && (
          <span class="badge warn" title={t.derivedHint}>
            {t.derived}
          </span>
        )}
      </div>
      <p>
        <Sentence event={event} />
      </p>
      <div class="row event-facts">
        {'group' in event && (
          <a href={href('group', { id: event.group, tab: 'rebalances' })}>
            <Text>{`${t.group} ${event.group}`}</Text>
          </a>
        )}
        {topics.map((name) => (
          <a key={name} href={href('topic', { name, tab: 'events' })}>
            <Text>{`${t.topic} ${name}`}</Text>
          </a>
        ))}
        {brokers.map((id) => (
          <a key={id} href={href('broker', { id })}>
            Broker {id}
          </a>
        ))}
      </div>
    </>
  );
}

/** Renders its children only while it is open. */
function Expander({ title, children }: { title: string; children: ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {isOpen && children}
    </details>
  );
}

function Burst({ of, filter, linkTo }: Context & { of: string }) {
  const [from, setFrom] = useState(0);
  const reading = useRead('timeline.burst', { filter, of, from }, { everyMs: 5000, keepsLast: true });
  return (
    <Loaded reading={reading}>
      {(page) => (
        <>
          <ol class="event-details">
            {page.rows.map((event) => (
              <li key={eventKey(event)}>
                <EventLine event={event} to={linkTo(eventKey(event))} />
              </li>
            ))}
          </ol>
          <Pager from={page.from} size={PAGE_ROWS} total={page.total} onMove={setFrom} />
        </>
      )}
    </Loaded>
  );
}

function Moves({ moved, omitted }: { moved: readonly MovedPartition[]; omitted: number }) {
  const more = Math.max(0, moved.length - PAGE_ROWS) + omitted;
  return (
    <ul class="event-details">
      {moved.slice(0, PAGE_ROWS).map(({ topic, partition, from, to }) => (
        <li key={`${topic}-${partition} ${from} ${to}`}>
          <Text>{`${topic}-${partition}: ${from ?? t.unassigned} → ${to ?? t.unassigned}`}</Text>
        </li>
      ))}
      {more > 0 && <li>{t.more(count(more))}</li>}
    </ul>
  );
}
