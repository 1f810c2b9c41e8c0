import { isDate } from 'node:util/types';
import type { ByteReader } from '../../base/byte-reader.ts';
import { shortestFloat } from '../common/decimals.ts';
import { put } from '../common/definitions.ts';
import type { Budget } from '../common/format.ts';
import { type AvroType, MAX_DEPTH } from './avro-types.ts';
import { type Form, inUnion } from './forms.ts';

/** Names and symbols are repeated in the output for every value, so long ones count as several values. */
export const CHARACTERS_A_VALUE = 64;

/** Decodes one record. It trusts no count or length. */
export class AvroReader {
  protected readonly bytes: ByteReader;
  protected readonly budget: Budget;
  protected readonly form: Form;

  constructor(bytes: ByteReader, budget: Budget, form: Form) {
    this.bytes = bytes;
    this.budget = budget;
    this.form = form;
  }

  read(type: AvroType, depth = 0): unknown {
    this.enter(depth);
    switch (type.kind) {
      case 'enum':
        return this.named(this.oneOf(type.symbols, type.name));
      case 'array':
      case 'map':
        return this.collection(type.kind, () => this.read(type.of, depth + 1));
      case 'record': {
        const record = {};
        for (const field of type.fields)
          put(record, this.named(field.name), this.read(field.type, depth + 1));
        return record;
      }
      case 'union': {
        const branch = this.oneOf(type.branches, 'a union');
        this.named(branch.name);
        return inUnion(this.form, type, branch, this.read(branch, depth + 1));
      }
      default:
        return this.inForm(type, this.scalar(type));
    }
  }

  protected enter(depth: number): void {
    if (depth > MAX_DEPTH) throw new Error(`it is nested deeper than ${MAX_DEPTH}`);
    this.budget.spend(1);
  }

  /** Reads a primitive or a fixed. Binary values are views of the record. */
  protected scalar(type: AvroType): unknown {
    const { bytes } = this;
    switch (type.kind) {
      case 'boolean': {
        const byte = bytes.uint8();
        if (byte > 1) throw new Error(`${byte} is not a valid index for a boolean`);
        return byte === 1;
      }
      case 'int':
        return bytes.varint();
      case 'long':
        return bytes.varlong();
      case 'float':
        return bytes.float32LE();
      case 'double':
        return bytes.float64LE();
      case 'string':
        return bytes.utf8(bytes.varint());
      case 'bytes':
        return bytes.bytes(bytes.varint());
      case 'fixed':
        return bytes.bytes(type.size);
      default:
        return null;
    }
  }

  protected inForm({ kind, logical }: AvroType, scalar: unknown): unknown {
    const { form } = this;
    const converted = form.isLogical ? logical?.decode(scalar) : undefined;
    if (converted !== undefined) return form.isJson && isDate(converted) ? converted.toJSON() : converted;
    if (kind === 'bytes' || kind === 'fixed')
      return form.isJson ? (scalar as Buffer).toString('latin1') : Buffer.from(scalar as Buffer);
    if (!form.isJson) return scalar;
    if (typeof scalar === 'bigint') return String(scalar);
    if (typeof scalar !== 'number') return scalar;
    if (Object.is(scalar, -0)) return '-0';
    if (!Number.isFinite(scalar)) return String(scalar);
    return form.isJson && form.isLogical && kind === 'float' ? shortestFloat(scalar) : scalar;
  }

  protected named(name: string): string {
    if (name.length >= CHARACTERS_A_VALUE) this.budget.spend(name.length / CHARACTERS_A_VALUE);
    return name;
  }

  protected oneOf<T>(choices: readonly T[], what: string): T {
    const index = this.bytes.varint();
    const choice = choices[index];
    if (choice === undefined) throw new Error(`${index} is not a valid index for ${what}`);
    return choice;
  }

  protected collection(kind: 'array' | 'map', element: () => unknown): unknown {
    const { bytes } = this;
    const result: unknown[] | Record<string, unknown> = kind === 'array' ? [] : {};
    for (let count = bytes.varint(); count !== 0; count = bytes.varint()) {
      // A negative count is followed by the block's byte size, for readers that skip it.
      if (count < 0) bytes.varlong();
      for (let left = Math.abs(count); left > 0; left--) {
        if (Array.isArray(result)) result.push(element());
        else put(result, bytes.utf8(bytes.varint()), element());
      }
    }
    return result;
  }
}
