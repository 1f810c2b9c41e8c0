/** Signals a bug, never bad input. Assertions are enabled in production. */
export class AssertionError extends Error {
  override name = 'AssertionError';
}

/**
 * Checks an invariant that only a programming error can break. On hot paths, pass the message as a function:
 * formatting it costs more than the check.
 */
export function assert(condition: unknown, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionError(typeof message === 'string' ? message : message());
}

/** Marks a branch that the types prove impossible. */
export function unreachable(value: never, what: string): never {
  throw new AssertionError(`unreachable ${what}: ${String(value)}`);
}
