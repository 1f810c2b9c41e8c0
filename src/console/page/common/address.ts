import { useEffect, useState } from 'preact/hooks';

/**
 * The parsed URL fragment, such as `#/topics?name=orders&tab=config`. Names go in the query because they can
 * contain any character.
 */
export interface Address {
  readonly view: string;
  readonly query: Readonly<Record<string, string | undefined>>;
}

export function href(
  view: string,
  query: Readonly<Record<string, string | number | undefined>> = {},
): string {
  const given = Object.entries(query).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, `${value}`]],
  );
  return `#/${view}${given.length === 0 ? '' : `?${new URLSearchParams(given)}`}`;
}

/** Navigates. With `replaces`, no history entry is added. */
export function go(to: string, { replaces = false } = {}): void {
  if (replaces) location.replace(to);
  else location.hash = to;
}

export function currentAddress(): Address {
  const [, view = '', query = ''] = /^#\/([^?]*)\??(.*)$/.exec(location.hash) ?? [];
  return { view, query: Object.fromEntries(new URLSearchParams(query)) };
}

export function useAddress(): Address {
  const [address, setAddress] = useState(currentAddress);
  useEffect(() => {
    const changed = () => setAddress(currentAddress());
    addEventListener('hashchange', changed);
    changed();
    return () => removeEventListener('hashchange', changed);
  }, []);
  return address;
}
