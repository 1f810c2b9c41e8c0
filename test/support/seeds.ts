/**
 * Splits long seed sweeps between two commands. `npm test` runs the first seeds of each. `npm run test:seeds`
 * runs the test files that import this module, with all their seeds, as does `node --test`.
 */

/** False in `npm test`. Guards assertions that only hold for a whole sweep, such as "this fault occurred". */
export const RUNS_ALL_SEEDS: boolean = process.env.STREAMKEEPER_SEEDS !== 'first';

/** The seeds, or other repetitions, to run: all of them, or only the `first` ones in `npm test`. */
export function sweep<T>(all: readonly T[], first = 1): readonly T[] {
  return RUNS_ALL_SEEDS ? all : all.slice(0, first);
}

/** The number of random cases or records: `all`, or only `quick` in `npm test`. */
export function sweepSize(all: number, quick: number): number {
  return RUNS_ALL_SEEDS ? all : quick;
}

/** For a sweep over positions, such as the bytes of a file: all of them, or only every `nth` in `npm test`. */
export function sweepEvery<T>(nth: number, all: readonly T[]): readonly T[] {
  return RUNS_ALL_SEEDS ? all : all.filter((_, index) => index % nth === 0);
}

/** The seeds `from` to `to`, inclusive. */
export function seedRange(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, index) => from + index);
}
