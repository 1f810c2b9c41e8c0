/** Long work. Each step yields how many microseconds it took, about, or {@link MUCH_MEMORY}. */
export type Steps<T> = Generator<number, T>;

/** The steps that follow take much memory, so that only one such work should be under way. Never the first step. */
export const MUCH_MEMORY = -1;

/** Takes all steps in this turn. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
