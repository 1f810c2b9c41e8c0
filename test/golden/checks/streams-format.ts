// The format of the traces that tools/golden/StreamsTraces.java records, and the functions that its topologies use.

export type Text = string | null;

/** Durations are in milliseconds. A case has only the parameters that its topology uses. */
export type Params = Readonly<
  Record<
    'size' | 'advance' | 'grace' | 'gap' | 'before' | 'after' | 'history' | 'every' | 'limit' | 'maxRecords',
    number
  >
>;

/** `window` is a string with both bounds of its window; `hex` is not decoded. */
export type FieldType = 'string' | 'long' | 'window' | 'hex';

/** The first line of a file. */
export interface TraceHead {
  readonly topology: string;
  readonly applicationId: string;
  readonly outputs: Readonly<Record<string, readonly [FieldType, FieldType]>>;
  readonly changelogTopics: readonly string[];
  readonly repartitionTopics: readonly string[];
  readonly copartitioned: readonly (readonly string[])[];
}

export interface TraceInput<T = Text> {
  readonly topic: string;
  readonly key: T;
  readonly value: T;
  readonly ts: number;
}

/** Records of internal topics have `keyHex` and `valueHex`. `ts` is null if it is left to the producer. */
export interface TraceRecord {
  readonly topic: string;
  readonly key?: Text | number;
  readonly keyHex?: Text;
  readonly window?: readonly [number, number];
  readonly value?: Text | number;
  readonly valueHex?: Text;
  readonly ts: number | null;
  readonly headers?: readonly (readonly [string, Text])[];
}

/** A record or an advance of the wall clock, and all records that followed from it. */
export interface TraceStep {
  readonly in?: TraceInput<Text | number>;
  readonly advance?: number;
  readonly out: readonly TraceRecord[];
}

/** Each further line. A case begins with empty stores. */
export interface TraceCase {
  readonly index: number;
  readonly profile: string;
  readonly params: Params;
  readonly wallClock: number;
  readonly topicConfigs: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly steps: readonly TraceStep[];
  /** By source topic, the metadata of its last committed offset. */
  readonly offsetMetadata: Readonly<Record<string, string>>;
}

// An input value is a letter and a number, such as `c17`, or empty, or null.
export const letter = (value: Text): Text => value?.slice(0, 1) ?? null;
export const number = (value: Text): number => Number(value?.slice(1) ?? 0);
export const even = (value: Text): boolean => number(value) % 2 === 0;
export const ref = (value: Text): Text => (letter(value) === 'z' ? null : letter(value));
export const pair = (left: unknown, right: unknown): string => `${left}&${right}`;
export const add = (sum: string, value: Text): string => `${sum}+${value}`.slice(-24);
export const fuse = (first: string, second: string): string => `${first}|${second}`.slice(-24);
export const subtract = (sum: string, value: Text): string => `${sum}-${value}`.slice(-24);

/** A number is a 64-bit integer. */
export function bytesOf(value: string | number): Buffer {
  if (typeof value === 'string') return Buffer.from(value);
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes;
}

/** The records of one topic in a form that can be compared. */
export function linesOf(records: readonly TraceRecord[], topic: string): string[] {
  return records
    .filter((record) => record.topic === topic)
    .map(({ key, keyHex, window, value, valueHex, ts, headers }) =>
      JSON.stringify({ key, keyHex, window, value, valueHex, ts, headers }),
    );
}
