import type { Breakage } from './rule-checker.ts';

/** A seed violated a rule. The message has the details, and `cause` is the thrown error, if any. */
export class SimulationFailure extends Error {
  override name = 'SimulationFailure';
  declare readonly seed: number;
  declare readonly rule: string;
  /** The most recent faults, starts, crashes and output lines, with timestamps. */
  declare readonly story: readonly string[];

  constructor(
    seed: number,
    { rule, detail, cause }: Breakage,
    story: readonly string[],
    recentEvents: readonly string[] = [],
  ) {
    const lines = [
      `seed ${seed} breaks '${rule}': ${detail}`,
      ...(recentEvents.length === 0 ? [] : [...recentEvents, 'Recent faults and output:']),
      ...story,
      `To run only this seed, pass { seed: ${seed} } to simulate; add { verbose: true } for the full log.`,
    ];
    super(lines.join('\n'), cause === undefined ? {} : { cause });
    // Not enumerable, because printing the error would otherwise show `story` twice.
    Object.defineProperties(this, { seed: { value: seed }, rule: { value: rule }, story: { value: story } });
  }
}
