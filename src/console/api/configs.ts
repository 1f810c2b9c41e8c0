import * as v from 'valibot';
import { change, read } from './call.ts';
import { wireName, wireText } from './lists.ts';

export interface ConfigRow {
  readonly name: string;
  readonly value: string | null;
  readonly source: string;
  /** Set for this very topic or broker while it runs, so that it can be taken back. */
  readonly isOwn: boolean;
  /** What would count without it; null where there is nothing, or the broker does not tell. */
  readonly fallback: string | null;
  readonly isSensitive: boolean;
  readonly isReadOnly: boolean;
  readonly documentation: string | null;
}

const resource = { type: v.picklist(['TOPIC', 'BROKER']), name: wireName };

export const configCalls = {
  /** Own values first, defaults last. */
  configs: read(v.strictObject(resource)).gives<readonly ConfigRow[]>(),
  /** Null takes the value back. */
  setConfig: change(v.strictObject({ ...resource, key: wireName, value: v.nullable(wireText) })).gives(),
};
