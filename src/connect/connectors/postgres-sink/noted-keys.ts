/** The keys that a replica table has received during a snapshot. Its other rows are stale. */
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { quoteIdentifier } from '../postgres/connection.ts';
import { KEYS_TABLE } from '../postgres/offsets-table.ts';
import { literal, matchingRows, type Run, type Statement, typedValues } from './statements.ts';
import { ownRows, type Table } from './tables.ts';

/** Computed from the stored row, since a record can spell the same key differently. A key may be too long for an index. */
function hashOf(key: readonly string[]): string {
  const columns = key.map((name) => `t.${quoteIdentifier(name)}`);
  return `sha256(convert_to(jsonb_build_array(${columns.join(', ')})::text, 'UTF8'))`;
}

const isStale = (table: string, key: readonly string[]): string =>
  `NOT EXISTS (SELECT FROM ${KEYS_TABLE} k WHERE k.target = ${literal(table)} AND k.key_hash = ${hashOf(key)})`;

/** The statement to run after the rows were written. */
export function noteKeys(run: Run): Statement {
  const { table, columns, keyCount } = run[0];
  const key = columns.slice(0, keyCount);
  return {
    text: `INSERT INTO ${KEYS_TABLE} SELECT ${literal(table)}, ${hashOf(key)} FROM ${table} AS t, ${matchingRows(run, key)} ON CONFLICT DO NOTHING`,
    values: run.flatMap(({ parameters }) => parameters.slice(0, keyCount)),
  };
}

export async function forgetKeys(client: PostgresClient, table: string): Promise<void> {
  await client.query(`DELETE FROM ${KEYS_TABLE} WHERE target = $1`, [table]);
}

export async function deleteStaleRows(
  client: PostgresClient,
  table: Table,
  key: readonly string[],
): Promise<number> {
  // The statistics lack the new keys, and a plan for few keys would take quadratic time.
  await client.query('SET LOCAL enable_nestloop = off');
  const { rowCount } = await client.query(
    `DELETE FROM ${ownRows(table)} AS t WHERE ${isStale(table.name, key)}`,
  );
  await client.query('SET LOCAL enable_nestloop TO DEFAULT');
  return rowCount ?? 0;
}

/** Deletes the stale rows that have the run's values in the violated unique index. That is faster than holding each new row. */
export async function deleteStaleConflicts(
  client: PostgresClient,
  table: Table,
  run: Run,
  violation: unknown,
): Promise<number> {
  const { schema = '', constraint = '' } = violation as { schema?: string; constraint?: string };
  const { rows } = await client.query<{ expressions: string; predicate: string }>(
    `SELECT coalesce(pg_get_expr(indpred, indrelid), 'true') AS predicate,
       (SELECT string_agg(pg_get_indexdef(indexrelid, n, false), ', ') FROM generate_series(1, indnkeyatts) AS n) AS expressions
     FROM pg_index WHERE indexrelid = to_regclass($1)`,
    [[schema, constraint].map(quoteIdentifier).join('.')],
  );
  if (rows[0] === undefined) return 0;
  const { expressions, predicate } = rows[0];
  const { columns, keyCount } = run[0];
  const { rowCount } = await client.query(
    `DELETE FROM ${ownRows(table)} AS t WHERE ${predicate} AND ${isStale(table.name, columns.slice(0, keyCount))}
       AND (${expressions}) IN (SELECT ${expressions} FROM ${typedValues(run, columns)} WHERE ${predicate})`,
    run.flatMap(({ parameters }) => parameters),
  );
  return rowCount ?? 0;
}
