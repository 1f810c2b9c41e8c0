import type { ProtoSchema } from './compatibility.ts';
import { fromDescriptor } from './from-descriptor.ts';
import { parseText } from './parse-text.ts';
import { printText } from './print-text.ts';
import type { ProtoFile } from './proto-ast.ts';
import {
  dropCustomOptions,
  mergeReserved,
  restoreMaps,
  sortDeclarations,
  splitStatements,
} from './rewrite.ts';
import { Symbols } from './symbols.ts';
import { toDescriptor } from './to-descriptor.ts';

export interface LinkedSchema extends ProtoSchema {
  /** The direct and indirect imports that have a reference, by path. */
  readonly referred: ReadonlyMap<string, ProtoFile>;
  readonly isDescriptor: boolean;
}

/** A descriptor has full names and one form for each value, so the conversion does most of the work. */
function normalizedCopy(original: ProtoFile, known: Symbols, keepsIndexes: boolean): ProtoFile {
  const { file, decodeOptions } = fromDescriptor(toDescriptor(original, known));
  decodeOptions(known);
  const symbols = new Symbols(known);
  symbols.add(file);
  restoreMaps(file, symbols, keepsIndexes);
  sortDeclarations(file);
  return file;
}

export const normalizedText = ({ file, symbols }: ProtoSchema): string =>
  printText(normalizedCopy(file, symbols, true));

/** With `keepsIndexes`, schemas differ if a map's entry message gives a nested message another index. */
export function identityOf({ file, symbols, referred }: LinkedSchema, keepsIndexes: boolean): string {
  const textOf = (original: ProtoFile): string => {
    // Records never have the indexes of an imported file.
    const copy = normalizedCopy(original, symbols, keepsIndexes && original === file);
    mergeReserved(copy);
    return printText(copy);
  };
  const imports = [...referred].sort(([a], [b]) => (a < b ? -1 : 1));
  return JSON.stringify([textOf(file), imports.map(([path, imported]) => [path, textOf(imported)])]);
}

/** The text that older `_schemas` topics have. */
export function splitText({ file }: ProtoSchema): string {
  const copy = parseText(printText(file));
  splitStatements(copy);
  return printText(copy);
}

/** Confluent's registry stores a descriptor without its custom options. */
export function withoutCustomOptions(schema: LinkedSchema): LinkedSchema | undefined {
  if (!schema.isDescriptor) return undefined;
  const text = printText(schema.file);
  const file = parseText(text);
  dropCustomOptions(file);
  if (printText(file) === text) return undefined;
  const symbols = new Symbols(schema.symbols);
  symbols.add(file);
  return { ...schema, file, symbols };
}
