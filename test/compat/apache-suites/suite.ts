import { readFileSync } from 'node:fs';
import { repositoryPath } from '../../support/paths.ts';

/** Tests that are known to fail on Streamkeeper for one reason. */
export interface ExpectedFailure {
  /**
   * `internals`: the test uses a Java object inside Apache's server. `difference`: Streamkeeper behaves differently.
   * `wording`: only a message or an unspecified order differs. `setup`: the harness cannot provide what the test needs.
   */
  readonly kind: 'internals' | 'difference' | 'wording' | 'setup';
  readonly reason: string;
  /** `SimpleClassName.method` for all variants of a test, or `SimpleClassName.method#2` for one. */
  readonly tests: readonly string[];
  /** If set, a failure with another message is unexpected. */
  readonly message?: RegExp;
  /** The tests may also pass. Otherwise a pass fails the run, so that the list stays current. */
  readonly isIntermittent?: boolean;
}

/** One project's published tests. Its folder has `tests.txt`, with lines of `CLASS [METHOD-PATTERN]`. */
export interface Suite {
  /** Also the name of its folder. */
  readonly name: string;
  readonly title: string;
  /** About how long the whole suite takes. */
  readonly minutes: number;
  /** Maven coordinates. They must bring JUnit 5 with its launcher, and Jackson. */
  readonly artifacts: readonly string[];
  /** The folders with its Java sources and `replaced-methods.txt`. A source hides an earlier one of the same name. */
  readonly sourceFolders: readonly string[];
  /** JUnit extensions among the sources, which apply to every test. */
  readonly extensions?: readonly string[];
  readonly javaFlags?: readonly string[];
  /** What `--quick` runs, in the format of `tests.txt`. */
  readonly quick: readonly string[];
  readonly expectedFailures: readonly ExpectedFailure[];
}

/** A test class, and a regular expression for the whole names of the methods to run. */
export interface Selection {
  readonly className: string;
  readonly methods: string;
}

export function suitesPath(...parts: string[]): string {
  return repositoryPath('test/compat/apache-suites', ...parts);
}

export function simpleName(className: string): string {
  return className.slice(className.lastIndexOf('.') + 1);
}

export function selectionsOf(suite: Suite, isQuick: boolean): Selection[] {
  const lines = isQuick ? suite.quick : readFileSync(suitesPath(suite.name, 'tests.txt'), 'utf8').split('\n');
  return lines
    .filter((line) => line.trim() !== '' && !line.startsWith('#'))
    .map((line) => {
      const [className = '', methods = '.*'] = line.trim().split(/ +/);
      return { className, methods };
    });
}
