import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { type Checkout, found } from './checkout.ts';

/** The files of a package that has only declarations, by their paths. */
export type Declarations = Record<string, string>;

const RELATIVE_IMPORT = /(?:\bfrom|\bimport)\s*\(?['"](\.{1,2}\/[^'"]+)\.[jt]s['"]/g;
const DOC_COMMENT = /^ *\/\*\*[\s\S]*?\*\/\n?/gm;

/** The declarations that the entry points reach, without comments. */
export function recordDeclarations(
  checkout: Checkout,
  directory = join(checkout.root, 'dist/types'),
): Declarations {
  const exports: Record<string, string> = {};
  for (const [name, entry] of Object.entries(checkout.manifest.exports))
    if (typeof entry !== 'string' && entry.types)
      exports[name] = `./${posix.relative('dist/types', entry.types)}`;
  // Without a version, because the compiler takes two packages of the same name and version for one.
  const files: Declarations = { 'package.json': JSON.stringify({ exports }) };
  const paths = new Set(Object.values(exports).map((path) => posix.normalize(path)));
  for (const path of paths) {
    const text = readFileSync(join(directory, path), 'utf8').replace(DOC_COMMENT, '');
    files[path] = text;
    for (const other of found(text, RELATIVE_IMPORT)) paths.add(posix.join(path, '..', `${other}.d.ts`));
  }
  return files;
}

/** Lets the programs in `project` import these declarations as `streamkeeper`. */
export function installDeclarations(project: string, files: Declarations): void {
  for (const [path, text] of Object.entries(files)) {
    const target = join(project, 'node_modules/streamkeeper', path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, text);
  }
}
