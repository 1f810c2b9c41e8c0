import { quantile } from '../../../bench/macro/table.ts';

export type Point = readonly [minute: number, value: number];

/** A broker keeps config change notifications for 15 minutes after its start, and purges them once a minute. */
const WARM_UP_MINUTES = 16;

/** Each third of the judged time then spans two of the longest expiry that the scenario sets. */
export const MIN_STEADY_MINUTES = WARM_UP_MINUTES + 12;

/** The growth that counts as level: the larger of a fraction of the earlier value and a fixed amount. */
export interface Tolerance {
  readonly fraction: number;
  readonly amount: number;
}

export interface Trend {
  readonly early: number;
  readonly late: number;
  /** The slope between the two levels. */
  readonly perHour: number;
  readonly isLevel: boolean;
}

/**
 * Compares the first and the last third of the time after the warm-up. It uses their lower quartiles, which a leak
 * raises and a peak does not. Minutes count from the start of the steady phase. Undefined if the series is too short.
 */
export function levelOff(points: readonly Point[], { fraction, amount }: Tolerance): Trend | undefined {
  const end = points.at(-1)?.[0] ?? 0;
  if (end < MIN_STEADY_MINUTES) return undefined;
  const third = (end - WARM_UP_MINUTES) / 3;
  const levelFrom = (start: number): number => {
    const within = points.filter(([minute]) => minute >= start && minute <= start + third);
    return quantile(
      within.map(([, value]) => value),
      0.25,
    );
  };
  const [early, late] = [levelFrom(WARM_UP_MINUTES), levelFrom(end - third)];
  const perHour = ((late - early) / (2 * third)) * 60;
  return { early, late, perHour, isLevel: late - early <= Math.max(early * fraction, amount) };
}

/** The most minutes between two samples of a counter in which it did not rise. */
export function longestPause(points: readonly Point[]): number {
  let longest = 0;
  let lastRise: Point | undefined;
  for (const point of points) {
    if (lastRise === undefined || point[1] > lastRise[1]) lastRise = point;
    longest = Math.max(longest, point[0] - lastRise[0]);
  }
  return longest;
}
