import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { TaskProgress } from '../../core/progress.ts';
import { sqlState } from '../postgres/connection.ts';
import { qualified } from './config.ts';
import { SHORT_LOCK_TIMEOUT, select, selectWith } from './database.ts';
import type { Relation } from './publication-state.ts';

/** An idle session reports its statistics within ten seconds. */
export const STATISTICS_DELAY_MS = 11_000;

/** An update that changes the key is never a HOT update. */
const REMOVED_KEYS = `
  SELECT coalesce(sum(n_tup_del + n_tup_upd - n_tup_hot_upd), 0)::float8 AS count FROM pg_stat_all_tables
  WHERE relid = $1 OR $1 IN (SELECT pg_partition_ancestors(relid))`;

/** The tables that may have had a row. */
export async function tablesWithRows(
  client: PostgresClient,
  tables: readonly Relation[],
): Promise<Relation[]> {
  const result: Relation[] = [];
  for (const table of tables) {
    const sql = `SELECT FROM pg_relation_size(${table.oid}) AS bytes WHERE bytes = 0`;
    const empty = await selectWith(client, SHORT_LOCK_TIMEOUT, sql).catch((error: unknown) => {
      if (sqlState(error) !== '55P03') throw error;
      return [];
    });
    if (table.isPartitioned || empty.length === 0) result.push(table);
  }
  return result;
}

/**
 * Until a table joins the main publication, only its inserts are sent. Its snapshot makes up for the updates, but not for the
 * deletes. The statistics do not tell when those happened, so the count is an upper limit.
 */
export async function reportGaps(
  client: PostgresClient,
  tables: readonly Relation[],
  progress: TaskProgress,
): Promise<void> {
  for (const table of tables) {
    const [row] = await select<{ count: number }>(client, REMOVED_KEYS, table.oid);
    const name = qualified(table);
    const reason = `Rows of ${name} may have been deleted or given another key before the table joined the publication. They have no delete event, so compare copies with the table.`;
    if (row !== undefined && row.count > 0) progress.of(name).skipped(row.count, reason);
  }
}
