/**
 * Generates straight-line code for the fields of one struct. A shared loop would see every message shape and
 * fall back to hash lookups; generated code sees one shape. If code generation is forbidden
 * (`--disallow-code-generation-from-strings`), the loop is used.
 */
import type { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';
import { unknownTags } from './field.ts';

export type Read = (reader: ByteReader) => unknown;
export type Write = (writer: ByteWriter, value: unknown) => void;

type Fields = Record<string | symbol, unknown>;

export interface FieldRead {
  readonly name: string;
  readonly read: Read;
}

export interface FieldWrite {
  readonly name: string;
  readonly write: Write;
  /** Called when the struct omits the field. */
  readonly writeMissing: (writer: ByteWriter) => void;
}

/** Reads `count` tagged fields into the struct. */
export type ReadTags = (reader: ByteReader, struct: Fields, count: number) => void;

/** Returns a function that reads each field in order and builds the struct. Flexible structs need `readTags`. */
export function readerOfFields(fields: readonly FieldRead[], readTags: ReadTags | undefined): Read {
  const values = fields.map(({ name }, at) => `${JSON.stringify(name)}: f${at + 1}(reader)`);
  const tags =
    readTags === undefined ? '' : 'const count = reader.uvarint(); if (count > 0) f0(reader, struct, count);';
  const code = `(reader) => { const struct = { ${values.join(', ')} }; ${tags} return struct; }`;
  return compile<Read>(code, [readTags, ...fields.map(({ read }) => read)], (reader) => {
    const struct: Fields = {};
    for (const { name, read } of fields) struct[name] = read(reader);
    readTags?.(reader, struct, reader.uvarint());
    return struct;
  });
}

interface StructWrite {
  /** Throws the error for a value that is not an object. */
  readonly refuse: () => void;
  readonly fields: readonly FieldWrite[];
  readonly flexible: boolean;
  readonly taggedNames: readonly string[];
  /** Writes the count of tagged fields and the fields. May be skipped for a struct that sets none. */
  readonly writeTags: (writer: ByteWriter, struct: Readonly<Fields>) => void;
}

/** Hands each field of a struct to its writer, in order. */
export function writerOfFields({ refuse, fields, flexible, taggedNames, writeTags }: StructWrite): Write {
  const steps = fields.map(
    ({ name }, at) =>
      `value = struct[${JSON.stringify(name)}]; if (value === undefined) f${2 * at + 3}(writer); else f${2 * at + 4}(writer, value);`,
  );
  const tagKeys = ['f1', ...taggedNames.map((name) => JSON.stringify(name))];
  const code = `(writer, struct) => {
    if (typeof struct !== 'object' || struct === null) f0();
    let value; ${steps.join(' ')}
    if (${tagKeys.map((key) => `struct[${key}] !== undefined`).join(' || ')}) f2(writer, struct);
    ${flexible ? 'else writer.uint8(0);' : ''}
  }`;
  const writes = fields.flatMap(({ write, writeMissing }) => [writeMissing, write]);
  return compile<Write>(code, [refuse, unknownTags, writeTags, ...writes], (writer, struct) => {
    if (typeof struct !== 'object' || struct === null) refuse();
    for (const { name, write, writeMissing } of fields) {
      const value = (struct as Fields)[name];
      if (value === undefined) writeMissing(writer);
      else write(writer, value);
    }
    writeTags(writer, struct as Fields);
  });
}

export type Visit<Tally> = (value: unknown, tally: Tally) => void;

/** A field of a struct; or, with `within`, fields of each struct in the list of that name. */
export interface FieldPath {
  readonly name: string;
  readonly within?: readonly FieldPath[];
}

/** Returns a function that passes the values at these paths to `visit`, including omitted ones. */
export function visitorOfFields<Tally>(paths: readonly FieldPath[], visit: Visit<Tally>): Visit<Tally> {
  const steps = (fields: readonly FieldPath[], depth: number): string =>
    fields
      .map(({ name, within }) => {
        const value = `s${depth}[${JSON.stringify(name)}]`;
        if (within === undefined) return `f0(${value}, tally);`;
        const [list, at, element] = [`list${depth}`, `at${depth}`, `s${depth + 1}`];
        const loop = `for (let ${at} = 0; ${at} < ${list}.length; ${at}++)`;
        const body = `const ${element} = ${list}[${at}]; ${steps(within, depth + 1)}`;
        return `{ const ${list} = ${value}; if (${list}) ${loop} { ${body} } }`;
      })
      .join(' ');
  const walk = (struct: unknown, tally: Tally, fields = paths): void => {
    for (const { name, within } of fields) {
      const value = (struct as Fields)[name];
      if (within === undefined) visit(value, tally);
      else for (const element of (value ?? []) as unknown[]) walk(element, tally, within);
    }
  };
  return compile<Visit<Tally>>(`(s0, tally) => { ${steps(paths, 0)} }`, [visit], walk);
}

/**
 * `code` refers to `values` as f0, f1 and so on. Field names come only from the schemas in this source
 * tree.
 */
function compile<F>(code: string, values: readonly unknown[], loop: F): F {
  try {
    return new Function(...values.map((_, at) => `f${at}`), `return ${code};`)(...values) as F;
  } catch (error) {
    // Compare by name: test runners that isolate modules have their own error classes.
    if ((error as Error).name === 'EvalError') return loop;
    throw error;
  }
}
