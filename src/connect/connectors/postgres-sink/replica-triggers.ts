import type { ConfigProblem } from '../../core/config.ts';
import type { Database } from './database.ts';

/** A subquery for the foreign keys and triggers that writes to `pg_class c` fire, because the role may not turn them off. */
export const FIRING_TRIGGERS = `
  SELECT string_agg(DISTINCT coalesce('the foreign key ' || k.conname, 'the trigger ' || g.tgname), ', ')
  FROM pg_trigger g LEFT JOIN pg_constraint k ON k.oid = g.tgconstraint AND k.contype = 'f'
  WHERE current_setting('session_replication_role') <> 'replica' AND g.tgenabled = 'O' AND (NOT g.tgisinternal OR k.oid IS NOT NULL)
    AND g.tgrelid IN (SELECT c.oid UNION SELECT relid::oid FROM pg_partition_tree(c.oid))`;

export const TRIGGERS_REMEDY =
  "remove them, or run GRANT SET ON PARAMETER session_replication_role for the sink's role (before PostgreSQL 15, ALTER ROLE ... SET session_replication_role = replica)";

/** Without `tables`, it checks all tables that the role may write. */
export async function triggerProblems(
  database: Database,
  tables: readonly string[] | undefined,
): Promise<ConfigProblem[]> {
  const { rows } = await (await database.begin()).query<{ text: string }>(
    `SELECT format('%s on %s', names, c.oid::regclass) AS text FROM pg_class c, LATERAL (${FIRING_TRIGGERS}) AS firing (names)
     WHERE c.relkind IN ('r', 'p') AND names IS NOT NULL AND has_table_privilege(c.oid, 'INSERT')
       AND ($1::text[] IS NULL OR c.oid IN (SELECT to_regclass(name) FROM unnest($1::text[]) AS name)) ORDER BY c.relname`,
    [tables ?? null],
  );
  if (rows.length === 0) return [];
  const message = `the sink's writes would fire ${rows.map(({ text }) => text).join('; ')}: ${TRIGGERS_REMEDY}`;
  return [{ key: 'replica.mode', message }];
}
