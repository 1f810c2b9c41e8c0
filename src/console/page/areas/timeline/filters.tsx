import { useState } from 'preact/hooks';
import type { EventServer } from '../../../../events/event.ts';
import { EVENT_KINDS, serverKey } from '../../../api/timeline.ts';
import { time } from '../../ui/format.ts';
import { Field } from '../../ui/forms.tsx';
import { change, filterOf, type Place, wholeNumber } from '../events/place.ts';
import { serverName } from '../events/sources.tsx';
import { t } from '../events/texts.ts';
import { t as picture } from '../picture/texts.ts';

const NAMES = ['since', 'until', 'kind', 'server', 'topic', 'group'] as const;

export function Filters({ place, servers }: { place: Place; servers: readonly EventServer[] }) {
  const { kind, server, withInternal } = filterOf(place);
  const active = NAMES.filter((name) => place.query[name] !== undefined).length;
  const [isOpen, setOpen] = useState(active > 0 || place.view === 'timeline');
  const options = new Map(servers.map((each) => [serverKey(each), serverName(each)]));
  if (server !== undefined && !options.has(server)) options.set(server, server);
  const select = (name: 'kind' | 'server', value: string | undefined, choices: Iterable<string[]>) => (
    <Field label={t[name]}>
      <select
        value={value ?? ''}
        onChange={(event) => change(place, { [name]: event.currentTarget.value || undefined })}
      >
        <option value="">{t.all}</option>
        {Array.from(choices, ([key, title]) => (
          <option key={key} value={key}>
            {title}
          </option>
        ))}
      </select>
    </Field>
  );
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        {t.filters} {active > 0 && <span class="badge">{active}</span>}
      </summary>
      <div class="event-filters">
        <TimeField place={place} name="since" />
        <TimeField place={place} name="until" />
        {select(
          'kind',
          kind,
          EVENT_KINDS.map((each) => [each, t[each]]),
        )}
        {select('server', server, options)}
        <TypedField place={place} name="topic" shown={place.query.topic ?? ''} />
        <TypedField place={place} name="group" shown={place.query.group ?? ''} />
        {active > 0 && (
          <button
            type="button"
            onClick={() => change(place, Object.fromEntries(NAMES.map((name) => [name, undefined])))}
          >
            {t.clear}
          </button>
        )}
      </div>
      {withInternal !== undefined && (
        <label class="row">
          <input
            type="checkbox"
            checked={withInternal}
            onChange={() => change(place, { internal: withInternal ? undefined : 'yes' })}
          />
          {picture.internal}
        </label>
      )}
    </details>
  );
}

/** The URL has milliseconds since the epoch, so that a link means the same in every time zone. */
function TimeField({ place, name }: { place: Place; name: 'since' | 'until' }) {
  const ms = wholeNumber(place.query[name]);
  const shown = ms === undefined ? '' : time(ms).slice(0, 19).replace(' ', 'T');
  const parse = (text: string) => Math.max(0, new Date(text).getTime()) + (name === 'until' ? 999 : 0);
  return <TypedField place={place} name={name} shown={shown} parse={parse} />;
}

interface TypedProps {
  readonly place: Place;
  readonly name: (typeof NAMES)[number];
  readonly shown: string;
  /** Makes it a field for a time. */
  readonly parse?: (text: string) => number;
}

/** Keeps what is being typed while the timeline is refreshed. */
function TypedField({ place, name, shown, parse }: TypedProps) {
  const [typed, setTyped] = useState<string>();
  return (
    <Field label={t[name]}>
      <input
        {...(parse ? { type: 'datetime-local', step: 1 } : { type: 'text' })}
        value={typed ?? shown}
        onInput={({ currentTarget: { value } }) => {
          setTyped(value);
          change(place, { [name]: value === '' ? undefined : (parse?.(value) ?? value) });
        }}
        onBlur={() => setTyped(undefined)}
      />
    </Field>
  );
}
