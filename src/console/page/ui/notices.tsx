import type { ComponentChildren } from 'preact';
import { useContext } from 'preact/hooks';
import type { Failure } from '../../api/call.ts';
import { STALE } from '../../api/seen.ts';
import { OutdatedContext, type Reading } from '../common/hooks.ts';
import { texts } from '../common/language.ts';
import { age } from './format.ts';
import { Text } from './text.tsx';

const t = texts({
  loading: ['Loading…', '加载中…'],
  again: ['Try again', '重试'],
  override: ['Continue anyway', '仍然继续'],
  outdated: [
    (old: string) => `These values are from ${old} ago.`,
    (old: string) => `以下是 ${old}前的数据。`,
  ],
});

interface TroubleProps {
  readonly failure: Failure | undefined;
  onRetry?(): void;
  /** Repeats a change without the version that the user saw. Offered only after a conflict. */
  onOverride?(): void;
}

export function Trouble({ failure, onRetry, onOverride }: TroubleProps) {
  if (failure === undefined) return null;
  return (
    <p class="notice bad" role="alert">
      <span>
        <Text lines>{failure.message}</Text>{' '}
        {failure.message.includes(failure.code) || <code>{failure.code}</code>}
      </span>
      {onOverride && failure.code === STALE && (
        <button type="button" onClick={onOverride}>
          {t.override}
        </button>
      )}
      {onRetry && (
        <button type="button" onClick={onRetry}>
          {t.again}
        </button>
      )}
    </p>
  );
}

/** Renders the children once data is available, and a loading or error message until then. */
export function Loaded<T>({
  reading,
  children,
}: {
  reading: Reading<T>;
  children: (data: T) => ComponentChildren;
}) {
  const { data, failure, ageMs, reload } = reading;
  const isOutdated = useContext(OutdatedContext);
  return (
    <>
      <Trouble failure={failure} onRetry={reload} />
      {ageMs !== undefined && <p class="notice warn outdated">{t.outdated(age(ageMs))}</p>}
      <OutdatedContext.Provider value={isOutdated || ageMs !== undefined}>
        {data !== undefined && children(data)}
      </OutdatedContext.Provider>
      {data === undefined && failure === undefined && (
        <p class="loading" role="status">
          {t.loading}
        </p>
      )}
    </>
  );
}
