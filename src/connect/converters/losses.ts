/** Finds the data that a schema does not keep. */
import { shortened } from '../../base/text.ts';
import { DataError } from '../core/errors.ts';
import type { Schema } from '../core/record.ts';
import { isRounded, numberText } from './json-text.ts';
import { entriesOf, isNull, member, pathTo, type Struct } from './values.ts';

/** Returns the first loss and its remedy. It names a field, never a value, which may be personal data. */
type Check = (value: unknown) => string | undefined;

function structCheck({ fields = [] }: Schema, path: string): Check {
  const names = fields.map(({ name }) => name);
  const indexes = new Map(names.map((name, index) => [name, index]));
  const checks = fields.map(({ name, schema }) => lossCheck(schema, pathTo(path, name)));
  return (value) => {
    if (isNull(value)) return undefined;
    const struct = value as Struct;
    let next = 0;
    for (const name in struct) {
      // Members usually have the order of the fields.
      const index = name === names[next] ? next++ : indexes.get(name);
      if (index === undefined && !isNull(member(struct, name)))
        return `Field ${shortened(pathTo(path, name))} would be dropped: declare it in the schema`;
      const loss = index === undefined ? undefined : checks[index]?.(struct[name]);
      if (loss !== undefined) return loss;
    }
    return undefined;
  };
}

/** Checks a Connect value or parsed JSON of the right shape. Undefined if a value of this schema cannot lose anything. */
export function lossCheck(schema: Schema, path = ''): Check | undefined {
  if (schema.type === 'struct') return structCheck(schema, path);
  if (schema.type === 'float32' || schema.type === 'float64') {
    const loss = `${path === '' ? 'The value' : `Field ${shortened(path)}`} would be rounded to ${schema.type}: declare it as a Decimal or a string`;
    return (value) => {
      const text = typeof value === 'object' ? numberText(value) : undefined;
      return text !== undefined && isRounded(text) ? loss : undefined;
    };
  }
  const element = schema.type === 'map' ? schema.values : schema.items;
  const check = element && lossCheck(element, `${path}[]`);
  if (check === undefined) return undefined;
  return (value) => {
    if (isNull(value)) return undefined;
    // In JSON, a map without string keys is a list of pairs or of entries.
    for (const item of Array.isArray(value) ? value : entriesOf(value)) {
      const loss = check(schema.type === 'array' ? item : Array.isArray(item) ? item[1] : item.value);
      if (loss !== undefined) return loss;
    }
    return undefined;
  };
}

/** Makes `convert` refuse an input that `schema` does not keep whole. `advice` follows the reason. */
export function refusingLosses<Result>(
  convert: (value: unknown) => Result,
  schema: Schema,
  advice = '',
): (value: unknown) => Result {
  const check = lossCheck(schema);
  if (check === undefined) return convert;
  return (value) => {
    // The conversion refuses a value of the wrong shape, so it runs first.
    const result = convert(value);
    const loss = check(value);
    if (loss !== undefined) throw new DataError(loss + advice);
    return result;
  };
}
