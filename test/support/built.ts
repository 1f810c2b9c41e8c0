/**
 * Build outputs, for tests of the bundles and for code that runs in another process or thread. A test that
 * runs from source updates the build when it first needs one. In such a test, this module also replaces
 * `src/env/node/package-file.ts` (see `tools/build/source-hooks.mjs`).
 */
import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { RUNS_FROM_SOURCE, repositoryPath } from './paths.ts';

let isCurrent = !RUNS_FROM_SOURCE;

/** Throws if the build fails. */
export function ensureBuilt(): void {
  if (isCurrent) return;
  execFileSync(process.execPath, [repositoryPath('tools/build/main.mjs')], { stdio: 'inherit' });
  isCurrent = true;
}

/** A path under `dist`, such as `bundle/testkit.js` or `src/embedded/index.js`. */
export function builtPath(name: string): string {
  ensureBuilt();
  return repositoryPath('dist', name);
}

/** As {@link builtPath}, for `import`. */
export function builtUrl(name: string): string {
  return pathToFileURL(builtPath(name)).href;
}

export function readBuilt(name: string): Promise<Buffer> {
  return readFile(builtPath(name));
}
