/**
 * Build outputs, for tests of the bundles and for code that runs in another process or thread. A test that
 * runs from source updates the build when it first needs one. In such a test, this module also replaces
 * `src/env/node/package-file.ts` (see `tools/build/source-hooks.mjs`).
 */
import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { RUNS_FROM_SOURCE, repositoryPath } from './paths.ts';

/** See `tools/build/parts.mjs`. */
type Part = 'bundles' | 'modules';

const current = new Set<Part>();

/** Throws if the build fails. */
export function ensureBuilt(part: Part = 'bundles'): void {
  if (!RUNS_FROM_SOURCE || current.has(part)) return;
  execFileSync(process.execPath, [repositoryPath('tools/build/main.mjs'), part], { stdio: 'inherit' });
  current.add(part);
}

/** A path under `dist`, such as `bundle/testkit.js` or `src/embedded/index.js`. */
export function builtPath(name: string): string {
  // Modules need the bundles too, for their worker threads.
  ensureBuilt();
  if (/^(?:bench|src|test|tools)\//.test(name)) ensureBuilt('modules');
  return repositoryPath('dist', name);
}

/** As {@link builtPath}, for `import`. */
export function builtUrl(name: string): string {
  return pathToFileURL(builtPath(name)).href;
}

export function readBuilt(name: string): Promise<Buffer> {
  return readFile(builtPath(name));
}
