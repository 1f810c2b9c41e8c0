import * as v from 'valibot';
import { change, download, read, stream } from './call.ts';
import { whole } from './lists.ts';

const MAX_PARTITIONS = 200_000;
const MAX_HEADERS = 1000;

const upTo = (chars: number) => v.pipe(v.string(), v.maxLength(chars));
const topic = v.pipe(upTo(249), v.nonEmpty());
const partition = whole(0, 2 ** 31 - 1);
const offset = whole(0, Number.MAX_SAFE_INTEGER);

/** A line across a topic: partitions, each with the offset of the first record behind the line. */
const cursor = v.pipe(v.array(v.strictTuple([partition, offset])), v.maxLength(MAX_PARTITIONS));
export type Cursor = v.InferOutput<typeof cursor>;

/** From `newest` and `before` it goes to older records, from the others to newer ones. */
const origin = v.union([
  v.picklist(['newest', 'beginning']),
  v.strictObject({ offset }),
  v.strictObject({ timeMs: offset }),
  v.strictObject({ before: cursor }),
  v.strictObject({ after: cursor }),
]);
export type Origin = v.InferOutput<typeof origin>;

/** A record has to meet all that is given. */
const filter = v.strictObject({
  /** Somewhere in key, value or headers, in any case. */
  text: v.optional(upTo(1000), ''),
  /** `name`, or `name=value`. */
  header: v.optional(upTo(1000), ''),
  expression: v.optional(upTo(10_000), ''),
});
export type Filter = v.InferOutput<typeof filter>;

const selection = v.strictObject({
  topic,
  partition: v.optional(partition),
  /** With the records of aborted and open transactions. */
  uncommitted: v.optional(v.boolean(), false),
  filter: v.optional(filter, {}),
});
export type Selection = v.InferOutput<typeof selection>;

const place = v.strictObject({ topic, partition, offset });

const content = v.nullable(
  v.variant('form', [
    v.strictObject({ form: v.picklist(['text', 'json', 'hex']), text: v.string() }),
    v.strictObject({
      form: v.literal('schema'),
      text: v.string(),
      subject: v.pipe(upTo(1000), v.nonEmpty()),
      /** Of a Protobuf file; without it the first. */
      message: v.optional(upTo(1000)),
    }),
  ]),
);
export type Content = v.InferOutput<typeof content>;

/** What a schema of the registry makes of bytes. */
export interface Decoded {
  readonly schemaId: number;
  readonly type: string;
  readonly name: string | undefined;
  readonly json: string;
}

export interface ShownBytes {
  /** Their beginning alone where `size` is more. */
  readonly base64: string;
  readonly size: number;
  readonly decoded?: Omit<Decoded, 'json'> & { readonly base64: string; readonly size: number };
  /** Why bytes that name a schema are not decoded. */
  readonly undecoded?: string;
}

export interface ShownRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly timestampType: string;
  readonly key: ShownBytes | null;
  readonly value: ShownBytes | null;
  readonly headers: readonly { readonly key: string; readonly value: ShownBytes | null }[];
  readonly headerCount: number;
  /** Of key, value and headers. */
  readonly size: number;
  /** Anything of it is left out. */
  readonly isCut: boolean;
}

export interface ScanReport {
  /** Records that were looked at. */
  readonly scanned: number;
  /** Offsets that are left in the direction of the scan. */
  readonly left: number;
  /** Records for which the expression has thrown, which is no match, and what it threw first. */
  readonly thrown: { readonly count: number; readonly message: string } | null;
  /** Keys and values that name a schema, and that the filter saw as bytes all the same. */
  readonly undecoded: number;
  /** Partitions that have no leader that answers, and are left out. */
  readonly leaderless: readonly number[];
}

/** All matching records between two lines, oldest first. It is that while the scan goes on too, which may thus be stopped. */
export interface RecordPage extends ScanReport {
  readonly records: readonly ShownRecord[];
  readonly low: Cursor;
  readonly high: Cursor;
  readonly hasOlder: boolean;
  readonly hasNewer: boolean;
  readonly isDone: boolean;
  readonly partitionCount: number;
  /** Offsets from the first open transaction on, which are left out. */
  readonly heldBack: number;
}

export interface TailStep extends ScanReport {
  /** The newest of those that have come since the last step, oldest first. */
  readonly records: readonly ShownRecord[];
  /** How many more have come and matched. */
  readonly skipped: number;
  readonly cursor: Cursor;
}

export interface Written {
  readonly partition: number;
  readonly offset: number;
}

export const recordsCalls = {
  'records.page': stream(
    v.strictObject({
      ...selection.entries,
      from: v.optional(origin, 'newest'),
      limit: v.optional(whole(1, 500), 50),
    }),
  ).gives<RecordPage>(),
  'records.tail': stream(
    v.strictObject({ ...selection.entries, after: v.optional(cursor) }),
  ).gives<TailStep>(),
  'records.one': read(place).gives<ShownRecord>(),
  /** In the order of each partition; from `newest` it is the whole topic. */
  'records.export': download(
    v.strictObject({
      ...selection.entries,
      from: v.optional(origin, 'beginning'),
      until: v.optional(cursor),
      format: v.picklist(['ndjson', 'csv']),
    }),
  ),
  'records.produce': change(
    v.strictObject({
      topic,
      partition: v.optional(partition),
      key: content,
      value: content,
      headers: v.optional(
        v.pipe(v.array(v.strictObject({ key: v.string(), value: content })), v.maxLength(MAX_HEADERS)),
        [],
      ),
    }),
  ).gives<Written>(),
  /** Key, value and headers byte for byte, with the time of now. */
  'records.resend': change(
    v.strictObject({ from: place, topic, partition: v.optional(partition) }),
  ).gives<Written>(),
  /** Null without a registry. */
  'records.subjects': read(v.strictObject({})).gives<readonly string[] | null>(),
};
