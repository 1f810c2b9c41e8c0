import type { ComponentChildren } from 'preact';
import type { Failure } from '../../api/call.ts';
import type { Reading } from '../common/hooks.ts';
import { texts } from '../common/language.ts';
import { Text } from './text.tsx';

const t = texts({ loading: ['Loading…', '加载中…'], again: ['Try again', '重试'] });

export function Trouble({ failure, onRetry }: { failure: Failure | undefined; onRetry?: () => void }) {
  if (failure === undefined) return null;
  return (
    <p class="notice bad" role="alert">
      <span>
        <Text lines>{failure.message}</Text>{' '}
        {failure.message.includes(failure.code) || <code>{failure.code}</code>}
      </span>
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
  const { data, failure, reload } = reading;
  return (
    <>
      <Trouble failure={failure} onRetry={reload} />
      {data !== undefined && children(data)}
      {data === undefined && failure === undefined && (
        <p class="loading" role="status">
          {t.loading}
        </p>
      )}
    </>
  );
}
