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

/** Prints the cells that differ, and returns a summary for the targets and for each of the other sides. */
export async function runTable(table: Table, options: RunOptions): Promise<Summary[]> {
  const { toolbox, quick, only = [] } = options;
  const cells = cellsOf(table)
    .filter((cell) => only.every((text) => cellName(cell).includes(text)))
    .filter((cell) => !quick || (table.isQuick?.(cell) ?? true))
    .slice(0, quick ? table.sampleSize : undefined);
  if (cells.length === 0) throw new Error(`the table "${table.name}" has no cell with ${only.join(' and ')}`);
  await table.install?.(toolbox);
  const settings = { toolbox, usesCache: options.fresh !== true };
  const build = await observerOf(table, options.build ?? WORKING_TREE, settings);
  const sides = options.against ?? [String(LAST_RELEASE), ...(quick ? [] : (table.peers ?? []))];
  const checks = sides.map(
    (side) => async () =>
      compareSides(table, cells, [build, await observerOf(table, side, settings)], options),
  );
  if (table.targets !== undefined) checks.unshift(() => checkTargets(table, cells, build, options));
  return mapConcurrently(checks, table.hasLongCells === true ? checks.length : 1, (check) => check());
}

async function checkTargets(
  table: Table,
  cells: readonly Cell[],
  build: Observer,
  { say }: RunOptions,
): Promise<Summary> {
  let failures = 0;
  await mapConcurrently(cells, table.concurrency ?? 1, async (cell) => {
    const observed = await build.observe(cell, 1);
    const missed = Object.entries(table.targets ?? {})
      .filter(([, holds]) => observed !== undefined && !holds(observed, cell))
      .map(([target]) => `missed target: ${target}`);
    if (missed.length === 0) return;
    failures += 1;
    say([cellName(cell), ...missed, `${build.name}: ${JSON.stringify(observed)}`].join('\n    '));
  });
  return {
    isWorse: failures > 0,
    text: `${table.name}, ${build.name}: ${failures} of ${cells.length} cells miss a target`,
  };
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
