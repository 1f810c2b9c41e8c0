import { isUint8Array } from 'node:util/types';
import type { ByteWriter } from '../../base/byte-writer.ts';
import { errorMessage } from '../../base/error-message.ts';
import { shortened } from '../../base/text.ts';
import { entriesOf, fieldOf, isPlain } from '../common/definitions.ts';
import { JsonNumber } from '../common/exact-json.ts';
import type { Budget } from '../common/format.ts';
import { type AvroType, MAX_DEPTH, type RecordType, type Union } from './avro-types.ts';
import { isValidDefault, realInText } from './defaults.ts';
import { branchesIn, DEFAULT, type Form, impliedBranch, jsTypeOf, namedBranch } from './forms.ts';
import type { LogicalType } from './logical-types.ts';

const REALS_AS_TEXT = ['NaN', 'Infinity', '-Infinity', '-0'];

/** The end of an error about a Date or a string that was given for a logical type, while conversion is off. */
function conversionHint(type: AvroType, value: unknown, form: Form): string {
  if (form.isJson || form.isLogical || !['date', 'string'].includes(jsTypeOf(value))) return '';
  const types: readonly AvroType[] = type.kind === 'union' ? type.branches : [type];
  const logical = types.find((one) => one.logical !== undefined)?.logical;
  return logical === undefined ? '' : `: to convert it to a ${logical.name}, set logicalTypes: true`;
}

/** Encodes one record. Errors name the path of the mismatched value. */
export class AvroWriter {
  private readonly bytes: ByteWriter;
  private readonly budget: Budget;
  private readonly path: (string | number)[] = [];
  private readonly depth: number;

  /** `depth` is the nesting depth of the value in its record. */
  constructor(bytes: ByteWriter, budget: Budget, depth = 0) {
    this.depth = depth;
    this.bytes = bytes;
    this.budget = budget;
  }

  write(type: AvroType, value: unknown, form: Form): void {
    const { bytes } = this;
    this.budget.spend(1);
    if (form.isLogical && type.logical !== undefined) value = this.underlying(type, type.logical, value);
    if (form === DEFAULT) value = realInText(type, value) ?? value;
    if (form.isJson && value instanceof JsonNumber && type.kind !== 'union') value = value.value;
    switch (type.kind) {
      case 'null':
        if (value !== null && value !== undefined) throw this.misfit('must be null');
        break;
      case 'boolean':
        if (typeof value !== 'boolean') throw this.misfit('must be true or false');
        bytes.uint8(Number(value));
        break;
      case 'int':
        if (typeof value !== 'number' || (value | 0) !== value)
          throw this.misfit(`must be a whole number of 32 bits${conversionHint(type, value, form)}`);
        bytes.varint(value);
        break;
      case 'long':
        bytes.varlong(this.long(type, value, form));
        break;
      case 'float':
      case 'double':
        this.real(type.kind, value, form);
        break;
      case 'string':
        if (typeof value !== 'string') throw this.misfit('must be a string');
        this.text(value);
        break;
      case 'bytes':
      case 'fixed': {
        let binary = this.binary(type, value, form);
        // Java pads or truncates a default, and schemas with decimals often rely on that.
        if (type.kind === 'fixed' && form === DEFAULT) {
          this.budget.spend(type.size >> 8);
          binary = Buffer.concat([binary, Buffer.alloc(type.size)], type.size);
        }
        if (type.kind !== 'fixed') bytes.varint(binary.length);
        else if (binary.length !== type.size) throw this.misfit(`must be ${type.size} bytes`);
        bytes.copy(binary);
        break;
      }
      case 'enum': {
        const index = type.symbols.indexOf(value as string);
        if (index < 0) throw this.misfit(`must be one of ${shortened(type.symbols.join(', '))}`);
        bytes.varint(index);
        break;
      }
      case 'array':
        if (!Array.isArray(value)) throw this.misfit('must be an array');
        if (value.length > 0) bytes.varint(value.length);
        for (const [at, element] of value.entries()) this.within(at, type.of, element, form);
        bytes.varint(0);
        break;
      case 'map':
        this.map(type.of, value, form);
        break;
      case 'record':
        this.record(type, value, form);
        break;
      case 'union': {
        const [branch, inner] = this.branchOf(type, value, form);
        bytes.varint(type.branches.indexOf(branch));
        this.write(branch, inner, form);
      }
    }
  }

  private within(key: string | number, type: AvroType, value: unknown, form: Form): void {
    if (this.depth + this.path.push(key) > MAX_DEPTH)
      throw new Error(`it is nested deeper than ${MAX_DEPTH}`);
    this.write(type, value, form);
    this.path.pop();
  }

  private misfit(text: string, ...further: string[]): Error {
    return new Error(`${shortened([...this.path, ...further].join('.')) || 'it'} ${text}`);
  }

  private text(value: string): void {
    // Charge for long strings: a default is written again for every record that omits its field.
    this.budget.spend(this.bytes.varintUtf8(value) >> 8);
  }

  private long(type: AvroType, value: unknown, form: Form): number | bigint {
    if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
    const isDigits = form.isJson && typeof value === 'string' && /^-?\d{1,19}$/.test(value);
    const wide = isDigits ? BigInt(value) : value;
    if (typeof wide === 'bigint' && BigInt.asIntN(64, wide) === wide) return wide;
    const bigintHint = form.isJson ? '' : ', beyond 2^53 as a bigint';
    throw this.misfit(`must be a whole number of 64 bits${bigintHint}${conversionHint(type, value, form)}`);
  }

  private real(kind: 'float' | 'double', value: unknown, form: Form): void {
    const isOfJson = typeof value === 'bigint' || REALS_AS_TEXT.includes(value as string);
    if (typeof value !== 'number' && (!form.isJson || !isOfJson)) throw this.misfit('must be a number');
    if (kind === 'float') this.bytes.float32LE(Number(value));
    else this.bytes.float64LE(Number(value));
  }

  private binary(type: AvroType, value: unknown, form: Form): Uint8Array {
    if (isUint8Array(value)) return value;
    if (!form.isJson) throw this.misfit(`must be a Buffer${conversionHint(type, value, form)}`);
    if (typeof value !== 'string' || /[\u0100-\uffff]/.test(value))
      throw this.misfit('must be a string with a character up to \\u00ff for each byte');
    this.budget.spend(value.length >> 8);
    return Buffer.from(value, 'latin1');
  }

  private map(of: AvroType, value: unknown, form: Form): void {
    if (!isPlain(value)) throw this.misfit('must be a plain object');
    const entries = entriesOf(value);
    if (entries.length > 0) this.bytes.varint(entries.length);
    for (const [key, element] of entries) {
      this.text(key);
      this.within(key, of, element, form);
    }
    this.bytes.varint(0);
  }

  private record(type: RecordType, value: unknown, form: Form): void {
    if (!isPlain(value)) throw this.misfit(`must be an object with the fields of ${type.name}`);
    // Reject unknown fields, or a misspelled name would silently be replaced by the default.
    const unknown = Object.keys(value).find((key) => !type.fieldsByName.has(key) && value[key] !== undefined);
    if (unknown !== undefined && form !== DEFAULT)
      throw this.misfit(`is not a field of ${type.name}`, unknown);
    for (const { name, type: inner, default: otherwise } of type.fields) {
      const given = fieldOf(value, name);
      if (given !== undefined) this.within(name, inner, given, form);
      else if (otherwise !== undefined) this.within(name, inner, otherwise, DEFAULT);
      else throw this.misfit('is missing, and has no default', name);
    }
  }

  private branchOf(union: Union, value: unknown, form: Form): [AvroType, unknown] {
    const named = form === DEFAULT ? undefined : namedBranch(form, union, value);
    if (named !== undefined) return [named, (value as Record<string, unknown>)[named.name]];
    const branch =
      form === DEFAULT
        ? (union.branches.find((one) => isValidDefault(one, value)) ??
          impliedBranch(form, union, value) ??
          union.branches[0])
        : impliedBranch(form, union, value);
    if (branch !== undefined) return [branch, value];
    const names = shortened(union.branches.map(({ name }) => name).join(', '));
    const needsName = form.isJson || form.isLogical || branchesIn(form, union).isAmbiguous;
    const nameHint = needsName ? ', written { "name": value }' : '';
    throw this.misfit(`must be one of ${names}${nameHint}${conversionHint(union, value, form)}`);
  }

  /** Converts the value of a logical type. A number or Buffer of the underlying type passes unchanged. */
  private underlying({ kind }: AvroType, logical: LogicalType, value: unknown): unknown {
    let converted: unknown;
    try {
      converted = logical.encode(value);
    } catch (error) {
      throw this.misfit(errorMessage(error));
    }
    if (converted !== undefined) return converted;
    const isUnderlying =
      kind === 'int' || kind === 'long'
        ? jsTypeOf(value) === 'number' || (typeof value === 'string' && /^-?\d{16,19}$/.test(value))
        : isUint8Array(value);
    if (isUnderlying) return value;
    throw this.misfit(`must be a ${logical.name}, such as ${JSON.stringify(logical.example)}`);
  }
}
