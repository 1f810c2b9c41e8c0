import type { ConnectorDetails } from '../../../../clients/connect/connector-types.ts';
import { t } from './texts.ts';

export const CLASS = 'connector.class';

export interface Row {
  readonly id: number;
  readonly key: string;
  readonly value: string;
  /** A stored secret, which is kept while `value` is empty. */
  readonly isHidden: boolean;
  /** Added by the editor, and not sent until the user changes it. */
  readonly isSuggested: boolean;
}

/** A connector's config in the editor. */
export interface Draft {
  readonly name: string;
  readonly plugin: string;
  readonly rows: readonly Row[];
}

let lastId = 0;

export function newRow(key: string, value: string | null, isSuggested = false): Row {
  return { id: ++lastId, key, value: value ?? '', isHidden: value === null, isSuggested };
}

const hasRow = (key: string): boolean => key !== 'name' && key !== CLASS;

export function draftOf(name: string, config: ConnectorDetails['config']): Draft {
  const rows = config.filter(([key]) => hasRow(key)).map(([key, value]) => newRow(key, value));
  return { name, plugin: new Map(config).get(CLASS) ?? '', rows };
}

/** Reads the body of `POST /connectors` or of `PUT /connectors/NAME/config`. */
export function draftOfJson(json: string, defaultName: string): Draft {
  const parsed = Object(JSON.parse(json)) as { readonly name?: unknown; readonly config?: object };
  const entries = Object.entries(parsed.config ?? parsed);
  if (entries.length === 0 || entries.some(([, value]) => typeof value === 'object'))
    throw new Error(t.badJson);
  const config = new Map(entries.map(([key, value]) => [key, String(value)]));
  return draftOf(String(parsed.name ?? config.get('name') ?? defaultName), [...config]);
}

/** Adds an empty row for each key that has none. */
export function withKeys(draft: Draft, keys: readonly string[]): Draft {
  const missing = [...new Set(keys)].filter(
    (key) => hasRow(key) && !draft.rows.some((row) => row.key === key),
  );
  return { ...draft, rows: [...draft.rows, ...missing.map((key) => newRow(key, '', true))] };
}

export function entriesOf({ plugin, rows }: Draft): [string, string | null][] {
  return [newRow(CLASS, plugin), ...rows]
    .filter(({ key, value, isSuggested }) => !isSuggested && key + value !== '')
    .map(({ key, value, isHidden }) => [key, isHidden && value === '' ? null : value]);
}
