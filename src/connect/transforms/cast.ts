/** The transforms that replace scalars: Cast and MaskField. */
import { list, string } from '../../base/config-keys/config-def.ts';
import { nonEmptyString } from '../../base/config-keys/validators.ts';
import { toInt64 } from '../../base/int64.ts';
import { decimalText, shortestFloat } from '../../formats/common/decimals.ts';
import { int64Of } from '../converters/json-text.ts';
import { plainText } from '../converters/value-text.ts';
import {
  bufferOf,
  decimalBytes,
  decimalString,
  epochMsOf,
  INTEGER_BITS,
  isInteger,
  isNull,
  isStruct,
  mapOf,
  mismatch,
  scaleOf,
} from '../converters/values.ts';
import { required } from '../core/config.ts';
import { DataError } from '../core/errors.ts';
import { DECIMAL, type Schema } from '../core/record.ts';
import { warningOnce } from '../core/warnings.ts';
import {
  type Conversion,
  convertFields,
  convertWhole,
  keyAndValue,
  nullReplacer,
  REPLACE_NULL,
  unlessNull,
} from './parts.ts';

const TARGETS = ['int8', 'int16', 'int32', 'int64', 'float32', 'float64', 'boolean', 'string'] as const;
type Target = (typeof TARGETS)[number];

const REAL = /^[+-]?(?:NaN|Infinity|(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?)$/;

function parsed(text: string, target: Exclude<Target, 'string'>): unknown {
  if (target === 'boolean') return text.toLowerCase() === 'true';
  if (target === 'float32' || target === 'float64') {
    if (REAL.test(text.trim())) return target === 'float32' ? Math.fround(Number(text)) : Number(text);
  } else if (isInteger(int64Of(text), INTEGER_BITS[target])) return int64Of(text);
  if (text === '')
    throw new DataError('An empty string is not a number. For a CSV file, set csv.empty.as.null=true');
  throw new DataError(`The string is not a number of type ${target}`);
}

/** As in Java, a floating-point number is clamped to 32 or 64 bits, and an integer wraps around. */
function wholePart(schema: Schema | undefined, value: number | bigint, bits: number): bigint {
  const isReal = schema === undefined ? !Number.isSafeInteger(value) : schema.type.startsWith('float');
  if (typeof value === 'bigint' || !isReal) return BigInt(value);
  const limit = 1n << (bits === 64 ? 63n : 31n);
  if (value >= limit) return limit - 1n;
  return value < -limit ? -limit : BigInt(Math.trunc(value) || 0);
}

function cast(schema: Schema | undefined, value: unknown, target: Target): unknown {
  const isContainer = Array.isArray(value) || isStruct(value) || schema?.type === 'map';
  if (target === 'string' && !isContainer) return plainText(schema, value);
  if (typeof value === 'string' && target !== 'string') return parsed(value, target);
  const isReal = target === 'float32' || target === 'float64';
  let number = typeof value === 'boolean' ? Number(value) : value;
  if (schema?.name === DECIMAL) {
    const [unscaled, scale] = [BigInt(decimalText(bufferOf(value), 0)), BigInt(scaleOf(schema))];
    if (isReal) number = Number(decimalString(schema, value));
    else number = scale < 0 ? unscaled * 10n ** -scale : unscaled / 10n ** scale;
  }
  if ((typeof number !== 'number' && typeof number !== 'bigint') || target === 'string')
    throw mismatch('', `a number, string or boolean to be cast to ${target}`, value);
  if (isReal) return target === 'float32' ? Math.fround(Number(number)) : Number(number);
  if (target === 'boolean') return wholePart(schema, number, 64) !== 0n;
  const bits = INTEGER_BITS[target];
  return toInt64(BigInt.asIntN(bits, wholePart(schema, number, bits)));
}

/** The result has no name: a logical type would no longer match its values. */
const castTo = (target: Target, warn: () => void): Conversion => ({
  schema: (schema) => ({
    type: target,
    optional: schema.optional,
    default: isNull(schema.default) ? undefined : cast(schema, schema.default, target),
  }),
  value(schema, value) {
    if (target === 'boolean' && typeof value === 'string' && !/^(?:true|false)$/i.test(value)) warn();
    const result = cast(schema, value, target);
    // Without a schema, nothing tells a converter to write only the digits of a float32.
    return target === 'float32' && schema === undefined ? result && shortestFloat(Number(result)) : result;
  },
});

function castsOf(spec: readonly string[]): { field: string | undefined; target: Target | undefined }[] {
  return spec.map((entry) => {
    const [, field, type = ''] = /^(?:([^:]*):)?([^:]*)$/.exec(entry) ?? [];
    return { field: field?.trim(), target: TARGETS.find((one) => one === type.trim().toLowerCase()) };
  });
}

export const Cast = keyAndValue({
  name: 'Cast',
  config: {
    spec: required(
      list(null, {
        doc: 'Pairs of field and type, such as a:int32,b:string, or one type for the whole value.',
      }),
    ),
    ...REPLACE_NULL,
  },
  validate({ spec }) {
    const isValid = castsOf(spec).every(
      ({ field, target }) => target && (field !== undefined || spec.length === 1),
    );
    const message = `Specify one type, or pairs such as a:int32,b:string. The types are ${TARGETS.join(', ')}.`;
    return isValid ? [] : [{ key: 'spec', message }];
  },
  create({ spec, replaceNullWithDefault }, context) {
    const warn = warningOnce(context);
    const conversions = new Map<string, Conversion>();
    for (const { field, target } of castsOf(spec)) {
      if (target === undefined) throw new DataError('spec has an unknown type');
      const warning = `Cast turned a string other than true or false into false in ${field === undefined ? 'the whole value' : `field ${field}`}. Only true is read as true, not 1 or yes. For 0 and 1, cast to int8 first`;
      const conversion = castTo(target, () => warn(warning));
      if (field === undefined) return unlessNull(convertWhole(conversion));
      conversions.set(field, conversion);
    }
    return unlessNull(convertFields(conversions, nullReplacer(replaceNullWithDefault, context)));
  },
});

function masked(schema: Schema | undefined, value: unknown, replacement: string | null): unknown {
  if (typeof value === 'string') return replacement ?? '';
  if (schema?.name === DECIMAL) return decimalBytes(schema, replacement ?? '0');
  const isTime = epochMsOf(schema, value) !== undefined;
  if (!isTime && (typeof value === 'number' || typeof value === 'bigint')) {
    const text = (replacement ?? '0').replace(/^([+-]?\d+)\.0*$/, '$1');
    // Without a schema, 10.0 cannot be told from 10, so the replacement decides the type.
    const type = schema?.type ?? (int64Of(text) === undefined ? 'float64' : 'int64');
    return parsed(text, type as Exclude<Target, 'string'>);
  }
  if (replacement !== null) throw mismatch('', 'a string or a number to be masked with a replacement', value);
  if (isTime) return schema === undefined ? new Date(0) : 0;
  if (typeof value === 'boolean') return false;
  if (Array.isArray(value)) return [];
  if (schema === undefined ? isStruct(value) : schema.type === 'map') return schema ? mapOf(schema, []) : {};
  throw new DataError('MaskField cannot mask bytes or a struct: remove the field with ReplaceField');
}

export const MaskField = keyAndValue({
  name: 'MaskField',
  config: {
    fields: required(list(null, { doc: 'The fields to mask.' })),
    replacement: string(null, {
      valid: nonEmptyString,
      doc: 'Replaces strings and numbers. Default: the empty string or zero.',
    }),
    ...REPLACE_NULL,
  },
  create({ fields, replacement, replaceNullWithDefault }, context) {
    const mask: Conversion = {
      schema: (schema) => schema,
      value: (schema, value) => masked(schema, value, replacement),
    };
    return unlessNull(
      convertFields(
        new Map(fields.map((name) => [name, mask])),
        nullReplacer(replaceNullWithDefault, context),
      ),
    );
  },
});
