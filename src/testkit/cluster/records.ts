import { types } from 'node:util';
import { stringifyWithBigints } from '../../base/json-integers.ts';
import type { ConsumerRecord } from '../../clients/kafka/consumer/state/consumer-record.ts';
import { refuseUnknown } from '../common/checks.ts';
import { type Notation, shown } from '../common/notation.ts';
import { isMatcher, matches, matchesBytes } from './matching.ts';

/** A string, bytes or null. Any other value is encoded as JSON. */
export type Content = string | Uint8Array | null | number | bigint | boolean | object;

export interface NewRecord {
  readonly key?: Content;
  readonly value: Content;
  readonly headers?: Readonly<Record<string, string | Uint8Array | null>>;
  /** They follow `headers`, and their keys may repeat. */
  readonly addedHeaders?: readonly { readonly key: string; readonly value: string | Uint8Array | null }[];
  readonly partition?: number;
  readonly timestamp?: number;
}

/** A consumed record, decoded as UTF-8. */
export interface TestRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: string | null;
  readonly value: string | null;
  /** If a header key is repeated, the last value is used. */
  readonly headers: Readonly<Record<string, string | null>>;
  /** The record with its original bytes. */
  readonly raw: ConsumerRecord;
}

/** A consumed record whose key or value was read by a deserializer. */
export interface DecodedRecord<K = unknown, V = unknown> extends Omit<TestRecord, 'key' | 'value'> {
  readonly key: K | null;
  readonly value: V | null;
}

/** How records are compared. Only the presence of a deserializer matters here. */
export interface Comparing {
  readonly partial?: boolean;
  readonly keyDeserializer?: object;
  readonly valueDeserializer?: object;
}

/** Omitted fields match anything. A `RegExp` or a matcher of Jest or Vitest can stand at any depth. */
export interface ExpectedRecord {
  readonly key?: Content;
  readonly value?: Content;
  /** The record may have additional headers. */
  readonly headers?: Readonly<Record<string, Content>>;
  /** More headers that the record must have. Their keys may repeat. */
  readonly addedHeaders?: NonNullable<NewRecord['addedHeaders']>;
  readonly partition?: number;
  readonly offset?: number;
  readonly timestamp?: number;
}

const NEW_FIELDS = ['key', 'value', 'headers', 'partition', 'timestamp', 'addedHeaders'];
const SHOWN_RECORDS = 20;
/**
 * Limits the backtracking in `areInOrder`. Only long, non-matching lists of identical records approach it.
 */
const MAX_DEAD_ENDS = 100_000;

export function bytesOf(content: Content | undefined): Uint8Array | null {
  if (content === undefined || content === null) return null;
  if (ArrayBuffer.isView(content))
    return new Uint8Array(content.buffer, content.byteOffset, content.byteLength);
  if (types.isAnyArrayBuffer(content)) return new Uint8Array(content);
  if (typeof content === 'string') return Buffer.from(content);
  return Buffer.from(stringifyWithBigints(content, (_holder, key, member) => rejectNonJson(key, member)));
}

/** Rejects values that JSON would encode as `{}` regardless of their content. */
function rejectNonJson(_key: string, value: unknown): unknown {
  if (types.isPromise(value)) throw new TypeError('cannot use a promise as content: await it');
  if (types.isMap(value) || types.isSet(value))
    throw new TypeError(`cannot serialize ${shown(value)} as JSON: specify an object or an array`);
  if (types.isRegExp(value) || isMatcher(value))
    throw new TypeError(`cannot serialize ${shown(value)} as JSON: it is only for assertions`);
  return value;
}

/** Rejects `undefined`, which would match anything and usually means a failed lookup in the test. */
export function checkExpected(what: string, expected: unknown, isDecoded = false): void {
  if (expected === undefined) throw new TypeError(`${what} is undefined: specify null to expect none`);
  if (ArrayBuffer.isView(expected)) return;
  JSON.stringify(expected, (key, value) => {
    if (types.isRegExp(value) || isMatcher(value) || typeof value === 'bigint') return null;
    return isDecoded && !types.isPromise(value) ? value : rejectNonJson(key, value);
  });
}

/** A string is shorthand for a record with that value. */
export function newRecordOf(given: NewRecord | string): NewRecord {
  if (typeof given === 'string') return { value: given };
  refuseUnknown('a record', given, NEW_FIELDS);
  return given;
}

export function expectedRecordOf(given: ExpectedRecord | string, how: Comparing): ExpectedRecord {
  if (typeof given === 'string') return { value: given };
  if (isMatcher(given)) return given;
  refuseUnknown('an expected record', given, [...NEW_FIELDS, 'offset']);
  const { headers = {}, ...fields } = given;
  for (const [name, expected] of Object.entries(fields))
    checkExpected(`the expected ${name}`, expected, `${name}Deserializer` in how);
  if (isMatcher(headers)) return given;
  rejectNonJson('headers', headers);
  for (const [name, expected] of Object.entries(headers))
    checkExpected(`the expected header ${name}`, expected);
  return given;
}

export function testRecordOf(raw: ConsumerRecord): TestRecord {
  const text = (bytes: Buffer | null) => bytes?.toString() ?? null;
  const { partition, offset, timestamp } = raw;
  const headers = Object.fromEntries(raw.headers.map(({ key, value }) => [key, text(value)]));
  return withRaw({ partition, offset, timestamp, key: text(raw.key), value: text(raw.value), headers }, raw);
}

/** Keeps `raw` out of printed output and equality checks. */
export const withRaw = <R extends object>(record: R, raw: ConsumerRecord): R & { raw: ConsumerRecord } =>
  Object.defineProperty({ raw, ...record }, 'raw', { enumerable: false });

export function isLike(record: DecodedRecord, expected: ExpectedRecord, how: Comparing): boolean {
  if (isMatcher(expected)) return matches({ ...record }, expected, false);
  const { raw } = record;
  const { headers = {}, addedHeaders = [] } = expected;
  const isPartial = how.partial === true;
  const hasPart = (part: 'key' | 'value'): boolean =>
    expected[part] === undefined ||
    (how[`${part}Deserializer`] === undefined
      ? matchesBytes(raw[part], expected[part], isPartial)
      : matches(record[part], expected[part], isPartial));
  const hasHeader = ([key, value]: [string, Content]) =>
    raw.headers.some((header) => header.key === key && matchesBytes(header.value, value, isPartial));
  return (
    (['partition', 'offset', 'timestamp'] as const).every((field) =>
      matches(raw[field], expected[field] ?? raw[field], false),
    ) &&
    hasPart('key') &&
    hasPart('value') &&
    addedHeaders.every(({ key, value }) => hasHeader([key, value])) &&
    (isMatcher(headers) ? matches(record.headers, headers, false) : Object.entries(headers).every(hasHeader))
  );
}

/** Whether `expected` is an interleaving of the partitions. Kafka only orders records within a partition. */
export function areInOrder(
  records: readonly DecodedRecord[],
  expected: readonly ExpectedRecord[],
  how: Comparing = {},
): boolean {
  if (records.length !== expected.length) return false;
  const numbers = [...new Set(records.map(({ partition }) => partition))];
  const piles = numbers.map((number) => records.filter(({ partition }) => partition === number));
  const taken = piles.map(() => 0);
  const deadEnds = new Set<string>();
  const chosen: number[] = [];
  const move = (pile: number, by: number): void => {
    taken[pile] = (taken[pile] ?? 0) + by;
  };
  for (let from = 0; deadEnds.size < MAX_DEAD_ENDS; ) {
    const next = expected[chosen.length];
    if (next === undefined) return true;
    const fits = (pile: DecodedRecord[], index: number): boolean => {
      const top = pile[taken[index] ?? 0];
      return index >= from && top !== undefined && isLike(top, next, how);
    };
    const pile = deadEnds.has(taken.join()) ? -1 : piles.findIndex(fits);
    if (pile >= 0) {
      chosen.push(pile);
      move(pile, 1);
      from = 0;
      continue;
    }
    deadEnds.add(taken.join());
    const last = chosen.pop();
    if (last === undefined) return false;
    move(last, -1);
    from = last + 1;
  }
  return false;
}

/** Formats a count such as `2 records:`, followed by one line for each of the first records. */
export function listed(records: readonly (DecodedRecord | ExpectedRecord)[], notation: Notation): string {
  const lines = records.slice(0, SHOWN_RECORDS).map((record) => {
    if (!('raw' in record)) return `\n  ${notation.value(record)}`;
    const { partition, offset, key, value, headers } = record;
    return `\n  ${notation.value({ partition, offset, key, value, ...(Object.keys(headers).length > 0 && { headers }) })}`;
  });
  const more = records.length > SHOWN_RECORDS ? `\n  and ${records.length - SHOWN_RECORDS} more` : '';
  return `${counted(records.length, 'record')}${lines.length > 0 ? ':' : ''}${lines.join('')}${more}`;
}

export function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`;
}
