import { type ExpectedFailure, simpleName } from './suite.ts';

/** As `Runner.java` reports it. */
export interface TestResult {
  /** The method, with `#N` for a variant. `(class)` for a failure outside of any method. */
  readonly test: string;
  readonly displayName: string;
  readonly status: 'passed' | 'failed' | 'skipped';
  /** The kind of Streamkeeper servers that the test used, or `none`. */
  readonly servers: string;
  readonly durationMs: number;
  readonly message: string;
}

export interface ClassResult {
  readonly className: string;
  readonly tests: readonly TestResult[];
  /** Why the class did not run to its end. */
  readonly interruption?: string;
}

function expectationFor(
  className: string,
  { test }: TestResult,
  expected: readonly ExpectedFailure[],
): ExpectedFailure | undefined {
  const name = `${simpleName(className)}.${test}`;
  return expected.find(({ tests }) => tests.includes(name) || tests.includes(name.replace(/#.*/, '')));
}

function outcomeOf(result: TestResult, expectation: ExpectedFailure | undefined): string {
  if (result.status === 'skipped') return 'skipped';
  if (result.status === 'passed') return result.servers === 'none' ? 'passed without a server' : 'passed';
  if (expectation === undefined || expectation.message?.test(result.message) === false) return 'failed';
  return `failed as expected (${expectation.kind})`;
}

/** Everything about a class's result that fails the run. */
export function problemsOf(
  { className, tests, interruption }: ClassResult,
  expected: readonly ExpectedFailure[],
): string[] {
  const name = simpleName(className);
  const problems = tests.flatMap((result) => {
    const expectation = expectationFor(className, result, expected);
    if (outcomeOf(result, expectation) === 'failed')
      return [`${name}.${result.test}: ${result.message.slice(0, 300)}`];
    if (result.status === 'passed' && expectation !== undefined && expectation.isIntermittent !== true)
      return [`${name}.${result.test} passed: remove it from expected-failures.ts`];
    return [];
  });
  if (interruption !== undefined) problems.push(`${name}: ${interruption}`);
  else if (tests.every(({ status }) => status === 'skipped')) problems.push(`${name}: no test ran`);
  return problems;
}

/** For a whole run: the expected failures that name none of its tests. */
export function unknownTests(
  results: readonly ClassResult[],
  expected: readonly ExpectedFailure[],
): string[] {
  const names = results.flatMap(({ className, tests }) =>
    tests.map(({ test }) => `${simpleName(className)}.${test}`),
  );
  const known = new Set(names.flatMap((name) => [name, name.replace(/#.*/, '')]));
  return expected.flatMap(({ tests }) => tests).filter((name) => !known.has(name));
}

/** Such as `12 passed, 1 failed as expected (internals)`. */
export function summaryOf(results: readonly ClassResult[], expected: readonly ExpectedFailure[]): string {
  const counts = new Map([['passed', 0]]);
  for (const { className, tests } of results) {
    for (const result of tests) {
      const outcome = outcomeOf(result, expectationFor(className, result, expected));
      counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
    }
  }
  return Array.from(counts, ([outcome, count]) => `${count} ${outcome}`).join(', ');
}
