import type { Cell, Observation, Table } from './table.ts';

/** A difference counts if it appears in two of up to three runs. */
const SEEDS = [1, 2, 3];
const CONFIRMATIONS = 2;

export interface Observer {
  readonly name: string;
  observe(cell: Cell, seed: number): Promise<Observation | undefined>;
}

export interface Difference {
  readonly measure: string;
  readonly verdict: 'worse' | 'trade-off' | 'better';
  readonly text: string;
}

type Rules = Pick<Table, 'measures' | 'tradeOff' | 'hasLongCells'>;

/** Runs a cell on two sides, and returns the differences that repeat. Undefined if a side does not run it. */
export async function compareCell(
  rules: Rules,
  cell: Cell,
  build: Observer,
  other: Observer,
): Promise<Difference[] | undefined> {
  const seen = new Map<string, Difference[]>();
  const counts = (same: Difference[]): boolean =>
    same.length >= CONFIRMATIONS || (rules.hasLongCells === true && same[0]?.verdict !== 'worse');
  for (const seed of SEEDS) {
    const theirs = await other.observe(cell, seed);
    const ours = theirs && (await build.observe(cell, seed));
    if (ours === undefined || theirs === undefined) return undefined;
    for (const difference of differences(rules, cell, { ours, theirs, side: other.name })) {
      const key = `${difference.measure} ${difference.verdict}`;
      seen.set(key, [...(seen.get(key) ?? []), difference]);
    }
    if ([...seen.values()].every(counts)) break;
  }
  return [...seen.values()].flatMap((same) => (counts(same) ? same.slice(0, 1) : []));
}

function differences(
  { measures, tradeOff }: Rules,
  cell: Cell,
  observed: { ours: Observation; theirs: Observation; side: string },
): Difference[] {
  return Object.entries(measures).flatMap(([measure, isWorse]): Difference[] => {
    const [ours, theirs] = [observed.ours[measure], observed.theirs[measure]];
    if (ours === undefined || theirs === undefined) return [];
    const text = `${measure} is ${JSON.stringify(ours)}, and ${JSON.stringify(theirs)} on ${observed.side}`;
    if (!isWorse(ours, theirs)) return isWorse(theirs, ours) ? [{ measure, verdict: 'better', text }] : [];
    const reason = tradeOff?.(cell, measure, observed);
    if (reason === undefined) return [{ measure, verdict: 'worse', text }];
    return [{ measure, verdict: 'trade-off', text: `${text}: ${reason}` }];
  });
}
