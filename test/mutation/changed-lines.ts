import { execFileSync } from 'node:child_process';

/** The first and the last line of each changed part of a file. */
export type LineRanges = (readonly [number, number])[];

const SOURCES = ['--', 'src/*.ts', 'src/*.tsx'];

/** The lines of `src` in the working tree that are new or changed since a commit, by file. Throws if git fails. */
export function changedLines(root: string, commit: string): Map<string, LineRanges> {
  const git = (...args: string[]): string[] =>
    execFileSync('git', ['-c', 'core.quotePath=false', ...args, ...SOURCES], {
      cwd: root,
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
      stdio: 'pipe',
    }).split('\n');
  // The user's git configuration must not change the format.
  const format = ['--unified=0', '--inter-hunk-context=0', '--no-color', '--no-ext-diff', '--no-prefix'];
  const changed = new Map<string, LineRanges>();
  let file = '';
  for (const line of git('diff', ...format, '--find-renames', '--merge-base', '--end-of-options', commit)) {
    file = /^\+\+\+ (src\/[^\t]*)/.exec(line)?.[1] ?? file;
    const [, first, count = '1'] = /^@@ \S+ \+(\d+)(?:,(\d+))? @@/.exec(line) ?? [];
    if (first === undefined || count === '0') continue;
    changed.set(file, [...(changed.get(file) ?? []), [Number(first), Number(first) + Number(count) - 1]]);
  }
  for (const untracked of git('ls-files', '--others', '--exclude-standard').slice(0, -1))
    changed.set(untracked, [[1, Infinity]]);
  return changed;
}
