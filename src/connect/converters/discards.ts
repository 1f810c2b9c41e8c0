/** Finds and reports the data that a conversion drops or changes. */
import { shortened } from '../../base/text.ts';
import type { ConverterContext } from '../core/plugin.ts';
import type { Schema } from '../core/record.ts';
import { isRounded, numberText } from './json-text.ts';
import { entriesOf, isNull, member, pathTo, type Struct } from './values.ts';

const MAX_REASONS = 1000;

/** The reason names a field, never a value, which may be personal data. */
export type Discard = (reason: string) => void;

/** Logs each reason when it has occurred 1, 10, 100 and so on times. */
export function discardLog({ log, part }: Pick<ConverterContext, 'log' | 'part'>): Discard {
  const counts = new Map<string, number>();
  return (given) => {
    const reason = counts.size < MAX_REASONS || counts.has(given) ? given : 'Further fields are affected';
    const count = (counts.get(reason) ?? 0) + 1;
    counts.set(reason, count);
    if (Number.isInteger(Math.log10(count)))
      log.warn(`the ${part} converter discards data`, { reason, count });
  };
}

type Check = (value: unknown) => void;

function structCheck(schema: Schema, replacesNull: boolean, discard: Discard, path: string): Check {
  const { fields = [] } = schema;
  const names = fields.map(({ name }) => name);
  const indexes = new Map(names.map((name, index) => [name, index]));
  const checks = fields.map(({ name, schema: of }) => checkOf(of, replacesNull, discard, pathTo(path, name)));
  return (value) => {
    const struct = value as Struct;
    let next = 0;
    for (const name in struct) {
      // Members usually have the order of the fields.
      const index = name === names[next] ? next++ : indexes.get(name);
      if (index !== undefined) checks[index]?.(struct[name]);
      else if (!isNull(member(struct, name)))
        discard(`Field ${shortened(pathTo(path, name))} is dropped: declare it in the schema`);
    }
  };
}

function nonNullCheck(
  schema: Schema,
  replacesNull: boolean,
  discard: Discard,
  path: string,
): Check | undefined {
  if (schema.type === 'struct') return structCheck(schema, replacesNull, discard, path);
  if (schema.type === 'float32' || schema.type === 'float64') {
    return (value) => {
      const text = typeof value === 'object' ? numberText(value) : undefined;
      if (text !== undefined && isRounded(text))
        discard(`${subjectOf(path)} is rounded to ${schema.type}: declare it as a Decimal or a string`);
    };
  }
  const element = schema.type === 'map' ? schema.values : schema.items;
  const check = element && checkOf(element, replacesNull, discard, `${path}[]`);
  if (check === undefined) return undefined;
  return (value) => {
    // In JSON, a map without string keys is a list of pairs or of entries.
    for (const item of Array.isArray(value) ? value : entriesOf(value))
      check(schema.type === 'array' ? item : Array.isArray(item) ? item[1] : item.value);
  };
}

const subjectOf = (path: string): string => (path === '' ? 'The value' : `Field ${shortened(path)}`);

/** Undefined if a value of this schema cannot lose anything. */
function checkOf(schema: Schema, replacesNull: boolean, discard: Discard, path: string): Check | undefined {
  const check = nonNullCheck(schema, replacesNull, discard, path);
  const losesNull = replacesNull && schema.optional === true && !isNull(schema.default);
  if (check === undefined && !losesNull) return undefined;
  const reason = `${subjectOf(path)} gets its default in place of null: set replace.null.with.default=false to keep null`;
  return (value) => {
    if (!isNull(value)) check?.(value);
    else if (losesNull) discard(reason);
  };
}

/** Makes `convert` report what `schema` does not keep of its input, which is a Connect value or parsed JSON. */
export function reportingDiscards<Result>(
  convert: (value: unknown) => Result,
  schema: Schema,
  replacesNull: boolean,
  discard: Discard,
): (value: unknown) => Result {
  const check = checkOf(schema, replacesNull, discard, '');
  if (check === undefined) return convert;
  return (value) => {
    // The conversion refuses a value of the wrong shape, so it runs first.
    const result = convert(value);
    check(value);
    return result;
  };
}
