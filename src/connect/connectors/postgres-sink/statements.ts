import type { SinkRecord } from '../../core/record.ts';
import { quoteIdentifier } from '../postgres/connection.ts';
import type { Change } from './changes.ts';

/** A change with its values as parameters. */
export interface Row {
  readonly record: SinkRecord;
  /** Quoted, with its schema. */
  readonly table: string;
  readonly action: Change['action'];
  /** The columns of the key come first. */
  readonly columns: readonly string[];
  readonly keyCount: number;
  readonly parameters: readonly (string | null)[];
  /** All columns of the table, by name. */
  readonly tableColumns?: ReadonlyMap<string, unknown>;
  /** Whether the change applies to a replica's held rows instead of the table. */
  readonly isHeld?: boolean;
  /** Whether the update must find its row, because it lacks a value. */
  readonly needsRow?: boolean;
  /** Whether an upsert also assigns the key, because equal keys can be spelled differently. */
  readonly assignsKey?: boolean;
}

export interface Statement {
  readonly text: string;
  readonly values?: readonly (string | null)[];
}

export const literal = (text: string): string => `E'${text.replace(/['\\]/g, '$&$&')}'`;

export const keyOf = ({ parameters, keyCount }: Row): string => JSON.stringify(parameters.slice(0, keyCount));

/** Rows that one statement writes. */
export type Run = readonly [Row, ...Row[]];

/** The protocol counts parameters in 16 bits. */
const MAX_PARAMETERS = 65_535;

function isSameStatement(a: Row, b: Row): boolean {
  return (
    !a.isHeld &&
    !b.isHeld &&
    a.table === b.table &&
    a.action === b.action &&
    a.needsRow === b.needsRow &&
    a.keyCount === b.keyCount &&
    a.columns.length === b.columns.length &&
    a.columns.every((column, at) => column === b.columns[at])
  );
}

/**
 * Groups consecutive rows. Nothing is reordered, because constraints can make one key depend on another. A
 * statement can update a row only once, so a repeated key starts a new run.
 */
export function runsOf(rows: readonly Row[], maxRows: number): Run[] {
  const runs: [Row, ...Row[]][] = [];
  const keys = new Set<string>();
  for (const row of rows) {
    const run = runs.at(-1);
    const updates = row.action === 'upsert' || row.action === 'update';
    const key = updates ? row.parameters.slice(0, row.keyCount).join('\0') : undefined;
    const hasRoom =
      run !== undefined && run.length < maxRows && (run.length + 1) * row.columns.length <= MAX_PARAMETERS;
    if (hasRoom && isSameStatement(run[0], row) && (key === undefined || !keys.has(key))) run.push(row);
    else {
      runs.push([row]);
      keys.clear();
    }
    if (key !== undefined) keys.add(key);
  }
  return runs;
}

function tuplesOf(run: Run, columns: readonly string[]): string {
  let count = 0;
  return run.map(() => `(${columns.map(() => `$${++count}`).join(',')})`).join(',');
}

/** The run's parameters for these columns, as the relation `v`. */
export function typedValues(run: Run, names: readonly string[]): string {
  const columns = names.map(quoteIdentifier);
  // The row of nulls gives the parameters their types and matches no key. A cast would truncate long strings.
  const types = columns.map((name) => `(NULL::${run[0].table}).${name}`).join(', ');
  return `(VALUES (${types}),${tuplesOf(run, columns)}) AS v (${columns.join(', ')})`;
}

/** The relation `v`, joined with the table `t` by the key. */
export function matchingRows(run: Run, names: readonly string[]): string {
  const keys = names.slice(0, run[0].keyCount).map(quoteIdentifier);
  return `${typedValues(run, names)} WHERE ${keys.map((name) => `t.${name} = v.${name}`).join(' AND ')}`;
}

export function statementOf(run: Run): string {
  const { table, action, keyCount, assignsKey } = run[0];
  if (action === 'truncate') return `TRUNCATE ${table}`;
  const columns = run[0].columns.map(quoteIdentifier);
  const keys = columns.slice(0, keyCount);
  const others = assignsKey ? columns : columns.slice(keyCount);
  const assignments = (from: string): string => others.map((name) => `${name} = ${from}.${name}`).join(', ');
  if (action === 'insert' || action === 'upsert') {
    const insert = `INSERT INTO ${table} AS t (${columns.join(', ')}) OVERRIDING SYSTEM VALUE VALUES ${tuplesOf(run, columns)}`;
    if (action === 'insert') return insert;
    return `${insert} ON CONFLICT (${keys.join(', ')}) DO ${others.length > 0 ? `UPDATE SET ${assignments('excluded')}` : 'NOTHING'}`;
  }
  const source = matchingRows(run, run[0].columns);
  if (action === 'delete') return `DELETE FROM ${table} AS t USING ${source}`;
  if (others.length === 0) return `SELECT FROM ${table} AS t, ${source}`;
  return `UPDATE ${table} AS t SET ${assignments('v')} FROM ${source}`;
}
