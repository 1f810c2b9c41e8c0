import { createHash } from 'node:crypto';
import type { Redirected } from './imports.ts';
import { LEFT_OUT } from './scope.ts';

export interface TestFile {
  readonly path: string;
  /** Equal for files that are identical, with all their helpers. */
  readonly digest: string;
  readonly whyLeftOut: string | undefined;
}

function whyLeftOut(test: Redirected, loaded: readonly Redirected[]): string | undefined {
  for (const [reason, paths] of Object.entries(LEFT_OUT)) if (paths.test(test.path)) return reason;
  const isPublic = test.internals.length === 0 && loaded.some(({ usesPublicApi }) => usesPublicApi);
  return isPublic ? undefined : 'test internals';
}

/** The test files among `files`, each with the reason if it is left out. */
export function classify(files: readonly Redirected[]): TestFile[] {
  const byPath = new Map(files.map((file) => [file.path, file]));
  return files
    .filter(({ path }) => path.endsWith('.test.ts'))
    .map((test) => {
      const loaded = new Set([test]);
      const hash = createHash('sha256').update(test.path);
      for (const { text, helpers } of loaded) {
        hash.update(text);
        for (const helper of helpers.flatMap((path) => byPath.get(path) ?? [])) loaded.add(helper);
      }
      return { path: test.path, digest: hash.digest('hex'), whyLeftOut: whyLeftOut(test, [...loaded]) };
    });
}

/** The failures of earlier releases are not classified in `exceptions.ts`, so these run only by number. */
const FIRST_DEFAULT_RELEASE = 3;

/** The texts that select paths of a release, from a list such as `4,streams,3/clients`. */
export function wordsFor(release: number, list: string): string[] {
  return list.split(',').flatMap((item) => {
    const [, number, word = ''] = /^(?:(\d+)(?:\/|$))?(.*)/.exec(item) ?? [];
    const applies = number === undefined ? release >= FIRST_DEFAULT_RELEASE : Number(number) === release;
    return applies ? [word] : [];
  });
}
