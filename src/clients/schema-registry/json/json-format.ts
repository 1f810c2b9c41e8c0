import type { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';
import { parseJson } from '../../../base/json.ts';
import { isObject } from '../common/definitions.ts';
import type { Compile, FormatOptions } from '../common/format.ts';
import { failure } from '../common/registry-error.ts';
import { validatorOf } from './validator.ts';

const UTF8 = new TextDecoder('utf-8', { fatal: true });

export const compileJsonSchema: Compile = (text, referred, maxValues) => {
  const schema: unknown = parseJson(text);
  const name = isObject(schema) && typeof schema.title === 'string' ? schema.title : undefined;
  // Compiled lazily, so that records can be read even if their schema does not compile.
  let validator: ((value: unknown) => void) | Error | undefined;
  const check = (value: unknown): void => {
    try {
      validator ??= validatorOf(schema, referred, maxValues);
    } catch (error) {
      validator = failure(
        'INVALID_SCHEMA',
        'this JSON Schema cannot be used for validation (set validate: false to skip it)',
        error,
      );
    }
    if (validator instanceof Error) throw validator;
    validator(value);
  };
  const read = (reader: ByteReader, { validate = false }: FormatOptions) => {
    const json = UTF8.decode(reader.bytes(reader.remaining));
    const value: unknown = parseJson(json);
    if (validate) check(value);
    return { name, value, json };
  };
  // Writes the text unchanged, which preserves all digits of its numbers.
  const writeJson = (writer: ByteWriter, json: string, { validate = true }: FormatOptions): void => {
    const value: unknown = parseJson(json);
    if (validate) check(value);
    writer.utf8(json);
  };
  return {
    names: name === undefined ? [] : [name],
    read,
    readJson: read,
    write: (writer, value, options) => writeJson(writer, JSON.stringify(value), options),
    writeJson,
  };
};
