import type { Result } from './reporter.ts';

/** A test of earlier releases that fails today, or a compile error in one of their files. */
export interface Exception {
  readonly kind: 'break' | 'correction' | 'compatible change';
  readonly releases: readonly number[];
  /** The end of the file's path. */
  readonly file: string;
  /** The start of the test's name, or `compiling`. */
  readonly test: string;
  /** A part of the failure's text. A test that fails in another way is not excepted. */
  readonly failure: string;
  readonly reason: string;
}

const SHOWN_CHARACTERS = 2500;

export function covers({ file, test, failure }: Exception, result: Result): boolean {
  return (
    result.path.endsWith(file) && result.name.startsWith(test) && result.failure?.includes(failure) === true
  );
}

/** Describes each failure that has no exception. */
export function unexpectedFailures(results: readonly Result[], exceptions: readonly Exception[]): string[] {
  return results
    .filter((result) => result.failure !== undefined && !exceptions.some((each) => covers(each, result)))
    .map(({ path, name, failure }) => `FAILED ${path}: ${name}\n${failure?.slice(0, SHOWN_CHARACTERS)}`);
}

/** Describes each exception that no failure needs. */
export function unusedExceptions(results: readonly Result[], exceptions: readonly Exception[]): string[] {
  return exceptions
    .filter((exception) => !results.some((result) => covers(exception, result)))
    .map(
      ({ file, test }) => `UNUSED ${file}: "${test}" does not fail as listed. Remove or update its exception`,
    );
}
