import { isError } from '../../../base/realm.ts';
import { isProtoDescriptor } from '../../common/definitions.ts';
import type { Source } from '../../common/format.ts';
import type { SchemaFormat } from '../../common/schema-format.ts';
import { builtInFile, DESCRIPTOR_PATH, DESCRIPTOR_SYMBOLS } from './built-in-files.ts';
import { incompatibilities } from './compatibility.ts';
import { decodeDescriptor, encodeDescriptor } from './descriptor.ts';
import { fromDescriptor } from './from-descriptor.ts';
import {
  identityOf,
  type LinkedSchema,
  normalizedText,
  splitText,
  withoutCustomOptions,
} from './normal-forms.ts';
import { parseText } from './parse-text.ts';
import { printText } from './print-text.ts';
import type { ProtoFile } from './proto-ast.ts';
import { restoreMaps } from './rewrite.ts';
import { Symbols } from './symbols.ts';
import { toDescriptor } from './to-descriptor.ts';
import { validate } from './validate.ts';

interface Loaded {
  readonly file: ProtoFile;
  decodeOptions?(symbols: Symbols): void;
}

function explained<T>(prefix: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new Error(`${prefix}: ${isError(cause) ? cause.message : cause}`, { cause });
  }
}

function load(text: string): Loaded {
  if (!isProtoDescriptor(text)) return { file: parseText(text) };
  return fromDescriptor(
    explained('it is neither a .proto file nor a base64 FileDescriptorProto', () => decodeDescriptor(text)),
  );
}

/** `missing` has the schema's imports that have no reference. */
function link(main: Loaded, sources: readonly Source[]): { schema: LinkedSchema; missing: string[] } {
  const referred = new Map<string, ProtoFile>();
  const missing: string[] = [];
  const symbols = new Symbols(DESCRIPTOR_SYMBOLS);
  const texts = new Map(sources.map(({ name, text }) => [name, text]));
  const seen = new Set([DESCRIPTOR_PATH]);
  const add = ({ file, decodeOptions }: Loaded): void => {
    for (const { path } of file.imports) {
      if (seen.has(path)) continue;
      seen.add(path);
      const text = texts.get(path);
      const imported = text === undefined ? builtInFile(path) : undefined;
      if (text !== undefined) {
        const loaded = explained(`the reference ${path} is invalid`, () => load(text));
        referred.set(path, loaded.file);
        add(loaded);
      } else if (imported !== undefined) add({ file: imported });
      else if (file === main.file) missing.push(path);
    }
    symbols.add(file);
    decodeOptions?.(symbols);
  };
  add(main);
  const isDescriptor = main.decodeOptions !== undefined;
  return { schema: { file: main.file, symbols, referred, isDescriptor }, missing };
}

/** Protobuf schemas, as `.proto` text or as a base64 `FileDescriptorProto`. Both are stored as text. */
export const protobufFormat: SchemaFormat<LinkedSchema> = {
  parse(text, referred, isStored) {
    const { schema, missing } = link(load(text), referred);
    const { file, symbols } = schema;
    restoreMaps(file, symbols);
    if (isStored) return schema;
    validate(file, symbols, missing);
    // A descriptor is stored as text, so that text must be valid.
    if (schema.isDescriptor)
      explained('the descriptor has no valid .proto form', () => parseText(printText(file)));
    return schema;
  },
  canonical: ({ file }) => printText(file),
  formerCanonical: splitText,
  normalized: normalizedText,
  identity: (schema) => identityOf(schema, true),
  normalizedIdentity: (schema) => identityOf(schema, false),
  reduced: withoutCustomOptions,
  formatted: ({ file, symbols }, format) =>
    format === 'serialized' ? encodeDescriptor(toDescriptor(file, symbols)) : undefined,
  incompatibilities,
};
