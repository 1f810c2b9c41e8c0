/**
 * A long task split into steps. Each step yields its estimated cost in microseconds, or {@link MUCH_MEMORY}.
 */
export type Steps<T> = Generator<number, T>;

/**
 * Signals that the following steps use a lot of memory, so only one such task should run at a time. Never the
 * first step.
 */
export const MUCH_MEMORY = -1;

/** For functions that return a quick result directly, because a generator allocates hundreds of bytes. */
export function isSteps<T>(result: T | Steps<T>): result is Steps<T> {
  return typeof (result as Partial<Steps<T>> | undefined)?.next === 'function';
}

/** Calls such a function in the first step of a task. */
export function* inSteps<T>(start: () => T | Steps<T>): Steps<T> {
  const result = start();
  return isSteps(result) ? yield* result : result;
}
