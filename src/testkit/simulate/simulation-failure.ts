import type { Breakage } from './rule-checker.ts';

/** A seed has broken a rule. The message tells all; `cause` is what was thrown, if anything was. */
export class SimulationFailure extends Error {
  override name = 'SimulationFailure';
  declare readonly seed: number;
  declare readonly rule: string;
  /** The last faults, starts, crashes and lines of output, each with its time. */
  declare readonly story: readonly string[];

  constructor(seed: number, { rule, detail, cause }: Breakage, story: readonly string[]) {
    const lines = [
      `seed ${seed} breaks '${rule}': ${detail}`,
      ...story,
      `To run it alone, give simulate { seed: ${seed} }; with { verbose: true } it tells all.`,
    ];
    super(lines.join('\n'), cause === undefined ? {} : { cause });
    // Not enumerable, or the story is shown twice wherever the error is.
    Object.defineProperties(this, { seed: { value: seed }, rule: { value: rule }, story: { value: story } });
  }
}
