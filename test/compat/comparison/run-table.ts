import { mapConcurrently } from '../../../src/base/concurrency-limiter.ts';
import { LAST_RELEASE } from '../../../tools/peers/earlier-release.ts';
import type { Context } from '../scenario.ts';
import { cellName, cellsOf } from './cells.ts';
import { compareCell, type Observer } from './compare-cell.ts';
import { observerOf, WORKING_TREE } from './sides.ts';
import type { Cell, Table } from './table.ts';

const PROGRESS_INTERVAL_MS = 15_000;

export interface RunOptions extends Pick<Context, 'toolbox' | 'quick' | 'say'> {
  /** The side to judge. Default: the working tree. */
  readonly build?: string | undefined;
  /** Default: the last release and, except in a quick run, the table's peers. */
  readonly against?: readonly string[] | undefined;
  /** Selects the cells whose names contain all of these texts. */
  readonly only?: readonly string[] | undefined;
  readonly fresh?: boolean;
  readonly verbose?: boolean;
}

export interface Summary {
  readonly isWorse: boolean;
  readonly text: string;
}

/** Prints the cells that differ, and returns a summary for each of the other sides. */
export async function runTable(table: Table, options: RunOptions): Promise<Summary[]> {
  const { toolbox, quick, only = [] } = options;
  const cells = cellsOf(table)
    .filter((cell) => only.every((text) => cellName(cell).includes(text)))
    .slice(0, quick ? table.sampleSize : undefined);
  if (cells.length === 0) throw new Error(`the table "${table.name}" has no cell with ${only.join(' and ')}`);
  const settings = { toolbox, usesCache: options.fresh !== true };
  const build = await observerOf(table, options.build ?? WORKING_TREE, settings);
  const summaries: Summary[] = [];
  for (const side of options.against ?? [String(LAST_RELEASE), ...(quick ? [] : (table.peers ?? []))])
    summaries.push(
      await compareSides(table, cells, [build, await observerOf(table, side, settings)], options),
    );
  return summaries;
}

async function compareSides(
  table: Table,
  cells: readonly Cell[],
  [build, other]: readonly [Observer, Observer],
  { say, verbose }: RunOptions,
): Promise<Summary> {
  const title = `${table.name}, ${build.name} against ${other.name}`;
  const counts = { same: 0, better: 0, 'trade-off': 0, worse: 0, 'not run': 0 };
  let done = 0;
  const progress = setInterval(() => say(`${title}: ${done} of ${cells.length} cells`), PROGRESS_INTERVAL_MS);
  await mapConcurrently(cells, table.concurrency ?? 1, async (cell) => {
    const found = await compareCell(table, cell, build, other);
    const worst = (['worse', 'trade-off', 'better'] as const).find((each) =>
      found?.some(({ verdict }) => verdict === each),
    );
    counts[found === undefined ? 'not run' : (worst ?? 'same')] += 1;
    done += 1;
    const lines = (found ?? []).map(({ verdict, text }) => `${verdict}: ${text}`);
    for (const side of verbose === true ? [build, other] : [])
      lines.push(`${side.name}: ${JSON.stringify(await side.observe(cell, 1))}`);
    if (lines.length > 0) say([cellName(cell), ...lines].join('\n    '));
  }).finally(() => clearInterval(progress));
  const totals = Object.entries(counts).flatMap(([name, count]) => (count > 0 ? `${count} ${name}` : []));
  return { isWorse: counts.worse > 0, text: `${title}: ${totals.join(', ')}` };
}
