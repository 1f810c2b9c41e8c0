// Records from which sources each part was built, so that later commands do not build it again. Even
// without changes, the compiler, the bundler and the declarations take several seconds each.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PARTS } from './parts.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const FILES = ['package.json', 'node_modules/.package-lock.json', 'tsconfig.json', 'tsconfig.types.json'];

const recordOf = (part) => join(ROOT, `dist/${part}-built-from.txt`);

/** Changes when an input of the part is written, added or removed. Call it before the build starts. */
export function sourceState(part) {
  const inFolders = PARTS[part].inputs
    .filter((folder) => existsSync(join(ROOT, folder)))
    .flatMap((folder) =>
      readdirSync(join(ROOT, folder), { recursive: true }).map((name) => join(folder, name)),
    );
  const hash = createHash('sha256').update(process.version);
  for (const path of [...FILES, ...inFolders]) {
    const stats = statSync(join(ROOT, path), { throwIfNoEntry: false });
    hash.update(`${path} ${stats?.size} ${stats?.mtimeMs}\n`);
  }
  return hash.digest('hex');
}

/** Call it when the part's command has succeeded. */
export function recordBuild(part, state) {
  writeFileSync(recordOf(part), state);
}

/** Call it before an output is replaced, in case the build is interrupted. */
export function forgetBuild(part) {
  rmSync(recordOf(part), { force: true });
}

export function isBuilt(part, state) {
  const record = recordOf(part);
  if (!existsSync(record) || !PARTS[part].outputs.every((path) => existsSync(join(ROOT, path)))) return false;
  return readFileSync(record, 'utf8') === state;
}
