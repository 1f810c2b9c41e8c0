import assert from 'node:assert/strict';
import { it } from 'node:test';

/** One test per row: `run` must give the expected result for the input. */
export function itEach<Input>(
  run: (input: Input) => unknown,
  rows: readonly (readonly [rule: string, input: NoInfer<Input>, expected: unknown])[],
): void {
  for (const [rule, input, expected] of rows)
    it(rule, async () => assert.deepEqual(await run(input), expected));
}

/** A collaborator that has only the members which the code under test uses. */
export function fake<T>(members: { readonly [Name in keyof NoInfer<T>]?: unknown }): T {
  return members as T;
}

/** The result of an action, or the protocol error that it throws, or else the name of its exception. */
export function resultOrError<T>(action: () => T): T | string {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return 'error' in error ? String(error.error) : error.name;
  }
}
