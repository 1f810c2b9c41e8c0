import type { ByteReader } from '../../base/byte-reader.ts';
import type { ByteWriter } from '../../base/byte-writer.ts';
import { isObject, parseJson } from '../../base/json.ts';
import { mayHaveUnsafeInteger, parseWithBigints } from '../../base/json-integers.ts';
import { lazyImport } from '../../base/lazy-import.ts';
import type { Compile, FormatOptions } from '../common/format.ts';
import { failure } from '../common/registry-error.ts';
import { isData } from './data-validator.ts';
import { restoreDoubles } from './integers.ts';
import { checkResolved, type LoadedSchema, loadSchema } from './load-schema.ts';
import { sampleOf } from './sample.ts';
import { patternsOf, type SchemaNode } from './schema-node.ts';
import { stringify } from './stringify.ts';
import type { Validator } from './validator.ts';
import { ValueChecker } from './value-checker.ts';

const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** The strict decoder is slower. It is needed only for text that may be invalid, or has a byte order mark. */
function textIn(reader: ByteReader): string {
  const { buffer, offset, end } = reader;
  const text = reader.utf8(reader.remaining);
  return text.includes('\ufffd') || text.startsWith('\ufeff')
    ? UTF8.decode(buffer.subarray(offset, end))
    : text;
}

const HAS_FORMAT = /"format"\s*:\s*"/;
const stringFormats = lazyImport(async () => (await import('./string-formats.ts')).STRING_FORMATS);

export const compileJsonSchema: Compile = (text, referred, maxValues) => {
  const schema = parseWithBigints(text);
  const name = isObject(schema) && typeof schema.title === 'string' ? schema.title : undefined;
  const checker = new ValueChecker(maxValues);
  // Loaded lazily, so that records can be read even if their schema cannot be used.
  let loaded: LoadedSchema | undefined;
  const load = (): LoadedSchema => {
    // Without a declared draft, a limit beside a `$ref` is meant to apply, as it does in Ajv.
    loaded ??= loadSchema(schema, referred, { appliesRefSiblings: true, parse: parseWithBigints });
    return loaded;
  };
  let state: 'usable' | Error | undefined;
  const isUsable = (): boolean => {
    state ??= stateOf(load, checker.plain);
    return state === 'usable';
  };
  const usableRoot = (): SchemaNode => {
    if (!isUsable()) throw state;
    return load().root;
  };
  // A schema with an unsupported pattern is loaded, although it is not usable.
  const loadedRoots = (): SchemaNode[] => (isUsable() || loaded !== undefined ? [load().root] : []);
  const isValidData = (value: unknown, isStrict: boolean): boolean =>
    isUsable() && checker.accepts(load().root, value, isStrict);
  const parse = (json: string, isExact: boolean, validate = false): unknown => {
    const value = isExact ? parseWithBigints(json) : parseJson(json);
    if (validate && !isValidData(value, true)) checker.check(usableRoot(), value, true);
    return value;
  };
  // Writes the text unchanged, which preserves all digits of its numbers.
  const writeJson = (writer: ByteWriter, json: string, { validate }: FormatOptions): void => {
    const value = parse(json, validate !== false);
    if (validate ?? true) checker.check(usableRoot(), value, validate === true);
    writer.utf8(json);
  };
  const textOf = (value: unknown): string => stringify(value, () => load().root);
  return {
    names: name === undefined ? [] : [name],
    async prepare(warn) {
      if (!HAS_FORMAT.test(text) && !referred.some((other) => HAS_FORMAT.test(other.text))) return;
      checker.useFormats(await stringFormats(), (problem) =>
        warn(
          `${problem}. Such values are written, but validating consumers reject them. Set validate: true to refuse them`,
        ),
      );
    },
    read(reader, { validate, bigints }) {
      const json = textIn(reader);
      const isExact = bigints !== false && mayHaveUnsafeInteger(json);
      const value = parse(json, isExact, validate);
      return { name, value: isExact ? restoreDoubles(value, loadedRoots) : value };
    },
    readJson(reader, { validate = false }) {
      const json = textIn(reader);
      parse(json, validate, validate);
      return { name, json };
    },
    write(writer, value, options) {
      const { validate } = options;
      if ((validate ?? true) ? isValidData(value, validate === true) : isData(value, 0))
        writer.utf8(JSON.stringify(value));
      else writeJson(writer, textOf(value), options);
    },
    sample: () => textOf(sampleOf(usableRoot(), checker.plain)),
    writeJson,
  };
};

function stateOf(load: () => LoadedSchema, validator: Validator): 'usable' | Error {
  try {
    checkResolved(load());
    for (const source of load().reachable.flatMap(patternsOf)) validator.pattern(source);
    return 'usable';
  } catch (error) {
    const what = 'this JSON Schema cannot be used for validation (set validate: false to skip it)';
    return failure('INVALID_SCHEMA', what, error);
  }
}
