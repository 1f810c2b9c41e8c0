import * as v from 'valibot';
import { change, download, read, stream } from './call.ts';
import { whole } from './lists.ts';

const MAX_PARTITIONS = 200_000;
const MAX_HEADERS = 1000;

const upTo = (chars: number) => v.pipe(v.string(), v.maxLength(chars));
const topic = v.pipe(upTo(249), v.nonEmpty());
const partition = whole(0, 2 ** 31 - 1);
const offset = whole(0, Number.MAX_SAFE_INTEGER);

/** A position in a topic: for each partition, the offset of the first record after the position. */
const cursor = v.pipe(v.array(v.strictTuple([partition, offset])), v.maxLength(MAX_PARTITIONS));
export type Cursor = v.InferOutput<typeof cursor>;

/** `newest` and `before` scan toward older records. The others scan toward newer ones. */
const origin = v.union([
  v.picklist(['newest', 'beginning']),
  v.strictObject({ offset }),
  v.strictObject({ timeMs: offset }),
  v.strictObject({ before: cursor }),
  v.strictObject({ after: cursor }),
]);
export type Origin = v.InferOutput<typeof origin>;

/** A record must match all given conditions. */
const filter = v.strictObject({
  /** Case-insensitive search in the key, value and headers. */
  text: v.optional(upTo(1000), ''),
  /** `name`, or `name=value`. */
  header: v.optional(upTo(1000), ''),
  expression: v.optional(upTo(10_000), ''),
});
export type Filter = v.InferOutput<typeof filter>;

const selection = v.strictObject({
  topic,
  partition: v.optional(partition),
  /** Includes the records of aborted and open transactions. */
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
      /** The message type in a Protobuf schema. Default: the first. */
      message: v.optional(upTo(1000)),
    }),
  ]),
);
export type Content = v.InferOutput<typeof content>;

/** Bytes decoded with a schema from the registry. */
export interface Decoded {
  readonly schemaId: number;
  readonly type: string;
  readonly name: string | undefined;
  readonly json: string;
}

export interface ShownBytes {
  /** Truncated if `size` is larger. */
  readonly base64: string;
  readonly size: number;
  readonly decoded?: Omit<Decoded, 'json'> & { readonly base64: string; readonly size: number };
  /** The reason why bytes with a schema id could not be decoded. */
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
  /** Total size of the key, value and headers. */
  readonly size: number;
  /** Whether any part of the record is truncated. */
  readonly isCut: boolean;
}

export interface ScanReport {
  /** Number of records scanned. */
  readonly scanned: number;
  /** Number of offsets remaining in the scan direction. */
  readonly left: number;
  /**
   * The number of records for which the expression threw, which count as non-matching, and the first error.
   */
  readonly thrown: { readonly count: number; readonly message: string } | null;
  /** Number of keys and values that have a schema id but were filtered as raw bytes. */
  readonly undecoded: number;
  /** Partitions that were skipped because they have no reachable leader. */
  readonly leaderless: readonly number[];
}

/**
 * All matching records between two cursors, oldest first. This also holds for intermediate results, so a scan
 * can be stopped at any time.
 */
export interface RecordPage extends ScanReport {
  readonly records: readonly ShownRecord[];
  readonly low: Cursor;
  readonly high: Cursor;
  readonly hasOlder: boolean;
  readonly hasNewer: boolean;
  readonly isDone: boolean;
  readonly partitionCount: number;
  /** Number of offsets excluded because they follow the first open transaction. */
  readonly heldBack: number;
}

export interface TailStep extends ScanReport {
  /** The newest records received since the last step, oldest first. */
  readonly records: readonly ShownRecord[];
  /** Number of additional matching records that are not included. */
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
  /** Exports in offset order within each partition. From `newest`, it exports the whole topic. */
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
  /** Copies the key, value and headers unchanged, with the current timestamp. */
  'records.resend': change(
    v.strictObject({ from: place, topic, partition: v.optional(partition) }),
  ).gives<Written>(),
  /** Returns null without a schema registry. */
  'records.subjects': read(v.strictObject({})).gives<readonly string[] | null>(),
};
