/**
 * Generates straight-line code for the fields of one struct. A shared loop would see every message shape and
 * fall back to hash lookups; generated code sees one shape. If code generation is forbidden
 * (`--disallow-code-generation-from-strings`), the loop is used.
 */
import type { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';

export type Read = (reader: ByteReader) => unknown;
export type Write = (writer: ByteWriter, value: unknown) => void;

type Fields = Record<string, unknown>;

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

/** Returns a function that reads each field in order and builds the struct. */
export function readerOfFields(fields: readonly FieldRead[]): (reader: ByteReader) => Fields {
  const values = fields.map(({ name }, at) => `${JSON.stringify(name)}: f${at}(reader)`);
  const code = `(reader) => ({ ${values.join(', ')} })`;
  const reads = fields.map(({ read }) => read);
  return compile(code, reads, (reader: ByteReader) => {
    const struct: Fields = {};
    for (const { name, read } of fields) struct[name] = read(reader);
    return struct;
  });
}

/** Hands each field of a struct to its writer, in order. */
export function writerOfFields(
  fields: readonly FieldWrite[],
): (writer: ByteWriter, struct: Readonly<Fields>) => void {
  const steps = fields.map(
    ({ name }, at) =>
      `value = struct[${JSON.stringify(name)}]; if (value === undefined) f${2 * at}(writer); else f${2 * at + 1}(writer, value);`,
  );
  const code = `(writer, struct) => { let value; ${steps.join(' ')} }`;
  const writes = fields.flatMap(({ write, writeMissing }) => [writeMissing, write]);
  return compile(code, writes, (writer: ByteWriter, struct: Readonly<Fields>) => {
    for (const { name, write, writeMissing } of fields) {
      const value = struct[name];
      if (value === undefined) writeMissing(writer);
      else write(writer, value);
    }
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
 * `code` refers to `functions` as f0, f1 and so on. Field names come only from the schemas in this source
 * tree.
 */
function compile<F>(code: string, functions: readonly unknown[], loop: F): F {
  try {
    return new Function(...functions.map((_, at) => `f${at}`), `return ${code};`)(...functions) as F;
  } catch (error) {
    // Compare by name: test runners that isolate modules have their own error classes.
    if ((error as Error).name === 'EvalError') return loop;
    throw error;
  }
}
