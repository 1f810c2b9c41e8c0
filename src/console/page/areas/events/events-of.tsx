import { href } from '../../common/address.ts';
import { useRead } from '../../common/hooks.ts';
import { Loaded } from '../../ui/notices.tsx';
import { type Place, wholeNumber } from './place.ts';
import { EventRows } from './rows.tsx';
import { t } from './texts.ts';

/** The events of one topic or group, for its own page. */
export function EventsOf({ filter, ...place }: Place & { filter: { topic: string } | { group: string } }) {
  const input = { filter, from: wholeNumber(place.query.eventsFrom) };
  const reading = useRead('timeline', input, { everyMs: 2000, keepsLast: true });
  const linkTo = (at?: string) => href('timeline', { ...filter, at });
  return (
    <div class="card stack">
      <a href={linkTo()}>{t.inTimeline}</a>
      <Loaded reading={reading}>
        {(timeline) => <EventRows timeline={timeline} place={place} filter={filter} linkTo={linkTo} />}
      </Loaded>
    </div>
  );
}
