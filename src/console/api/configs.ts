import * as v from 'valibot';
import { change, read } from './call.ts';
import { wireName, wireText } from './lists.ts';
import { seen, versionOf } from './seen.ts';

export interface ConfigRow {
  readonly name: string;
  readonly value: string | null;
  readonly source: string;
  /** Set dynamically for this topic or broker, and so can be reset. */
  readonly isOwn: boolean;
  /** The value that applies after a reset. Null if there is none or the broker does not report it. */
  readonly fallback: string | null;
  readonly isSensitive: boolean;
  readonly isReadOnly: boolean;
  readonly documentation: string | null;
}

/** A sensitive value is not reported, so its version only says whether it is set. */
export function configVersion(row: ConfigRow | undefined): string {
  return row?.isOwn ? versionOf([row.value]) : '';
}

const resource = { type: v.picklist(['TOPIC', 'BROKER']), name: wireName };

export const configCalls = {
  /** Lists overridden values first and defaults last. */
  configs: read(v.strictObject(resource)).gives<readonly ConfigRow[]>(),
  /** Like a row's `fallback`, but also finds a topic's default that the broker has in minutes or hours. */
  configDefault: read(v.strictObject({ ...resource, key: wireName })).gives<{
    readonly value: string | null;
  }>(),
  /** A null value resets the config. */
  setConfig: change(
    v.strictObject({ ...resource, key: wireName, seen, value: v.nullable(wireText) }),
  ).gives(),
};
