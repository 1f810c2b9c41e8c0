/** Compares the tables of a PostgreSQL database with their copies. */
import { errorMessage } from '../../../base/error-message.ts';
import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { RowCursor } from './row-cursor.ts';
import { planTables, readTables, type Selection, type TablePlan } from './tables.ts';

/** With more differences in a table, the next reading compares all rows again. */
const MAX_TRACKED_KEYS = 100_000;
const RETRY_MS = 1000;
const PROGRESS_ROWS = 1000;

type Databases = Readonly<Record<'source' | 'copy', PostgresClient>>;
type Kind = 'missing' | 'extra' | 'changed';

interface CompareOptions extends Selection {
  readonly maxKeys: number;
  /** For this long after the first reading, tables with differing rows are read again. */
  readonly maxWaitMs: number;
  /** `total` is an estimate. */
  onProgress(rows: number, total: number): void;
}

export interface TableResult extends Record<Kind, number> {
  readonly table: string;
  readonly copy: string;
  status: 'equal' | 'different' | 'unverified';
  /** Null if the rows were not read to their end. */
  sourceRows: number | null;
  copyRows: number | null;
  readonly keys: { readonly kind: Kind; readonly key: Record<string, unknown> }[];
  readonly problems: string[];
  readonly notes: readonly string[];
}

/** Merges two sorted cursors. `kind` is undefined for a row that is equal. */
async function merge(
  source: RowCursor,
  copy: RowCursor,
  onRow: (key: Buffer, kind: Kind | undefined) => void,
): Promise<void> {
  for (;;) {
    const [original, copied] = [source.row, copy.row];
    if (original && copied && original.key.equals(copied.key)) {
      onRow(original.key, original.hash.equals(copied.hash) ? undefined : 'changed');
      await source.next();
      await copy.next();
    } else if (original && (!copied || original.key.compare(copied.key) < 0)) {
      onRow(original.key, 'missing');
      await source.next();
    } else if (copied) {
      onRow(copied.key, 'extra');
      await copy.next();
    } else return;
  }
}

async function withCursors(
  databases: Databases,
  projections: NonNullable<TablePlan['projections']>,
  use: (source: RowCursor, copy: RowCursor) => Promise<void>,
): Promise<void> {
  const [source, copy] = [new RowCursor(databases.source, 'source'), new RowCursor(databases.copy, 'copy')];
  try {
    for (const opened of await Promise.allSettled([
      source.open(projections.source),
      copy.open(projections.copy),
    ]))
      if (opened.status === 'rejected') throw opened.reason;
    await use(source, copy);
  } finally {
    // This fails only on a broken connection, which the next table reports.
    await Promise.allSettled([source.close(), copy.close()]);
  }
}

interface Reading {
  readonly plan: TablePlan;
  readonly result: TableResult;
  /** The keys that have differed in every reading. Undefined if they are not tracked. */
  readonly differing: ReadonlySet<string> | undefined;
}

const hasDifferentRows = ({ missing, extra, changed }: TableResult): boolean => missing + extra + changed > 0;

async function readTable(
  databases: Databases,
  { plan, differing: before }: Omit<Reading, 'result'>,
  options: CompareOptions,
  onRow: () => void,
): Promise<Reading> {
  const { table, copy, keyColumns, notes, projections } = plan;
  const counts = { sourceRows: null, copyRows: null, missing: 0, extra: 0, changed: 0 };
  const problems = [...plan.problems];
  const result: TableResult = { table, copy, status: 'different', ...counts, keys: [], problems, notes };
  let differing = options.maxWaitMs > 0 ? new Set<string>() : undefined;
  if (projections === undefined) return { plan, result, differing };
  const note = (key: Buffer, kind: Kind | undefined): void => {
    onRow();
    if (kind === undefined || before?.has(key.toString('latin1')) === false) return;
    result[kind]++;
    differing = differing?.size === MAX_TRACKED_KEYS ? undefined : differing?.add(key.toString('latin1'));
    if (keyColumns.length === 0 || result.keys.length >= options.maxKeys) return;
    const values: unknown[] = JSON.parse(key.toString());
    result.keys.push({ kind, key: Object.fromEntries(keyColumns.map((name, at) => [name, values[at]])) });
  };
  try {
    await withCursors(databases, projections, async (original, copied) => {
      await merge(original, copied, note);
      [result.sourceRows, result.copyRows] = [original.count, copied.count];
    });
    if (problems.length === 0 && !hasDifferentRows(result)) result.status = 'equal';
  } catch (error) {
    result.status = 'unverified';
    problems.push(errorMessage(error));
  }
  return { plan, result, differing };
}

/** Throws ConfigError for an invalid selection. A table that cannot be read does not stop the others. */
export async function compareDatabases(
  env: Env,
  databases: Databases,
  options: CompareOptions,
): Promise<TableResult[]> {
  const plans = planTables(await readTables(databases.source), await readTables(databases.copy), options);
  const total = Math.round(plans.reduce((sum, { estimatedRows }) => sum + estimatedRows, 0));
  let rows = 0;
  const onRow = (): void => {
    if (++rows % PROGRESS_ROWS === 0) options.onProgress(rows, total);
  };
  options.onProgress(0, total);
  const readings: Reading[] = [];
  for (const plan of plans)
    readings.push(await readTable(databases, { plan, differing: undefined }, options, onRow));
  const endMs = env.clock.monotonicMs() + options.maxWaitMs;
  const mayCatchUp = ({ result }: Reading): boolean =>
    result.status === 'different' && hasDifferentRows(result) && env.clock.monotonicMs() < endMs;
  while (readings.some(mayCatchUp)) {
    const due = [...readings.entries()].filter(([, reading]) => mayCatchUp(reading));
    await pause(env.timers, RETRY_MS);
    for (const [at, reading] of due) readings[at] = await readTable(databases, reading, options, onRow);
  }
  return readings.map(({ result }) => result);
}
