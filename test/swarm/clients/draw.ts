import type { SimRandom } from '../../../src/env/sim/sim-random.ts';

export function pick<T>(random: SimRandom, from: readonly T[]): T {
  return from[random.below(from.length)] as T;
}

/** One of the entries, with a probability proportional to its weight. */
export function weighted<T>(random: SimRandom, entries: readonly (readonly [weight: number, value: T])[]): T {
  let rest = random.between(
    0,
    entries.reduce((sum, [weight]) => sum + weight, 0),
  );
  for (const [weight, value] of entries) {
    rest -= weight;
    if (rest < 0) return value;
  }
  return pick(random, entries)[1];
}

/** A subset that is not empty, unless `from` is. */
export function subset<T>(random: SimRandom, from: readonly T[]): T[] {
  const chosen = from.filter(() => random.chance(0.5));
  return chosen.length > 0 || from.length === 0 ? chosen : [pick(random, from)];
}

/** An integer from `min` to `max`. Every order of magnitude is equally likely, and one draw in five is a bound. */
export function inRange(random: SimRandom, min: number, max: number): number {
  if (random.chance(0.2)) return random.chance(0.5) ? min : max;
  const drawn = Math.exp(random.between(Math.log(min + 1), Math.log(max + 2))) - 1;
  return Math.max(min, Math.min(max, Math.floor(drawn)));
}
