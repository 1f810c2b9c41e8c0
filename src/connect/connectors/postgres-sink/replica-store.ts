import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { SinkRecord } from '../../core/record.ts';
import { causeOf, isTransient } from '../postgres/connection.ts';
import { HELD_TABLE, KEYS_TABLE, OFFSETS_TABLE, SNAPSHOTS_TABLE } from '../postgres/offsets-table.ts';
import { type Database, DDL_LOCK } from './database.ts';
import { initialState, type ReplicaState } from './replica-state.ts';
import { FIRING_TRIGGERS } from './replica-triggers.ts';
import { REPLICA_SUFFIX } from './stored-offsets.ts';

/** A replica table, which may not exist yet. */
export interface Target {
  /** Quoted where necessary, with its schema. */
  readonly name: string;
  readonly missingSchema: string | null;
  readonly triggers: string | null;
  readonly state: ReplicaState | null;
}

const CREATE = `
  CREATE TABLE IF NOT EXISTS ${SNAPSHOTS_TABLE} (target text PRIMARY KEY, open_topic text, state jsonb NOT NULL);
  CREATE TABLE IF NOT EXISTS ${KEYS_TABLE} (target text, key_hash bytea, PRIMARY KEY (target, key_hash));
  CREATE TABLE IF NOT EXISTS ${HELD_TABLE} (target text, key_hash bytea, connector text NOT NULL, cells jsonb NOT NULL, error text,
    PRIMARY KEY (target, key_hash))`;

const TARGET = `
  SELECT name, (${FIRING_TRIGGERS}) AS triggers,
    CASE WHEN to_regnamespace(schema_name) IS NULL THEN schema_name END AS "missingSchema",
    (SELECT state FROM ${SNAPSHOTS_TABLE} WHERE target = name)
  FROM parse_ident($1) AS parts LEFT JOIN pg_class c ON c.oid = to_regclass($1) LEFT JOIN pg_namespace n ON n.oid = c.relnamespace,
    quote_ident(coalesce(n.nspname::text, parts[cardinality(parts) - 1], current_schema())) AS schema_name,
    format('%s.%I', schema_name, parts[cardinality(parts)]) AS name`;

/** Unlike `to_regclass`, it needs no privilege on the schemas of other sinks. */
export const TARGET_EXISTS = `target IN (SELECT format('%I.%I', schemaname, tablename) FROM pg_tables)`;

export async function hasReplicaTables(client: PostgresClient): Promise<boolean> {
  const { rowCount } = await client.query(
    'SELECT DISTINCT tablename FROM pg_tables WHERE tablename IN ($1, $2, $3) AND schemaname = ANY (current_schemas(false))',
    [SNAPSHOTS_TABLE, KEYS_TABLE, HELD_TABLE],
  );
  return rowCount === 3;
}

export async function prepareReplicaTables(database: Database): Promise<void> {
  try {
    await database.alter(async (client) => {
      if (await hasReplicaTables(client)) return;
      await client.query(DDL_LOCK);
      // Without its noted keys, a snapshot in progress would delete rows that it has sent.
      if (!(await hasReplicaTables(client)))
        await client.query(`${CREATE}; DELETE FROM ${SNAPSHOTS_TABLE} WHERE open_topic IS NOT NULL`);
    });
  } catch (cause) {
    if (isTransient(cause)) throw cause;
    throw new Error(
      `the sink cannot create the tables ${SNAPSHOTS_TABLE}, ${KEYS_TABLE} and ${HELD_TABLE} (${causeOf(cause)}): grant CREATE on their schema`,
      { cause },
    );
  }
}

export async function readTarget(client: PostgresClient, table: string): Promise<Target> {
  return (await client.query(TARGET, [table])).rows[0];
}

/** No other task writes the table until the transaction ends. */
export async function lockState(
  client: PostgresClient,
  target: string,
  topic: string,
): Promise<ReplicaState> {
  const { rows } = await client.query(
    `INSERT INTO ${SNAPSHOTS_TABLE} AS t VALUES ($1, NULL, $2) ON CONFLICT (target) DO UPDATE SET state = t.state RETURNING state`,
    [target, JSON.stringify(initialState(topic))],
  );
  return rows[0].state;
}

export async function storeState(client: PostgresClient, target: string, state: ReplicaState): Promise<void> {
  await client.query(`UPDATE ${SNAPSHOTS_TABLE} SET open_topic = $2, state = $3 WHERE target = $1`, [
    target,
    state.isOpen ? state.topic : null,
    JSON.stringify(state),
  ]);
}

export async function topicsWithOpenSnapshots(client: PostgresClient): Promise<Set<string>> {
  const { rows } = await client.query<{ open_topic: string }>(
    `SELECT open_topic FROM ${SNAPSHOTS_TABLE} WHERE open_topic IS NOT NULL`,
  );
  return new Set(rows.map((row) => row.open_topic));
}

/** Applies to all tables of the topic, including those without a record in this batch. */
export async function interruptSnapshots(
  client: PostgresClient,
  { topic, partition }: SinkRecord['original'],
): Promise<void> {
  await client.query(
    `UPDATE ${SNAPSHOTS_TABLE} SET state = jsonb_set(state, $2, '"interrupted"') WHERE open_topic = $1 AND state #>> $2::text[] = 'reading'`,
    [topic, ['partitions', `${partition}`, 'phase']],
  );
}

/** Marks the copies that have missed records of a partition. A snapshot that starts after the gap replaces those records. */
export async function markIncomplete(
  client: PostgresClient,
  { topic, partition }: SinkRecord['original'],
): Promise<void> {
  await client.query(
    `UPDATE ${SNAPSHOTS_TABLE} SET state = state || '{"problem": "incomplete"}'
     WHERE state ->> 'topic' = $1 AND state ->> 'problem' IS NULL AND state #> $2::text[] IS NOT NULL`,
    [topic, ['partitions', `${partition}`]],
  );
}

/** The states of the copies that exist. */
export async function readStates(client: PostgresClient): Promise<{ target: string; state: ReplicaState }[]> {
  return (
    await client.query(`SELECT target, state FROM ${SNAPSHOTS_TABLE} WHERE ${TARGET_EXISTS} ORDER BY 1`)
  ).rows;
}

/**
 * The topics that a sink has read only without replica mode. In that mode, a topic without a state has had only superseded
 * records: its snapshot follows, or its table was dropped.
 */
export async function topicsWithoutSnapshots(client: PostgresClient): Promise<string[]> {
  if (!(await client.query('SELECT WHERE to_regclass($1) IS NOT NULL', [OFFSETS_TABLE])).rowCount) return [];
  const { rows } = await client.query<{ topic: string }>(
    `SELECT DISTINCT topic FROM ${OFFSETS_TABLE} WHERE next_offset > 0 AND epoch NOT LIKE '%${REPLICA_SUFFIX}'
     ${(await hasReplicaTables(client)) ? `EXCEPT SELECT state ->> 'topic' FROM ${SNAPSHOTS_TABLE}` : ''} ORDER BY 1`,
  );
  return rows.map(({ topic }) => topic);
}
