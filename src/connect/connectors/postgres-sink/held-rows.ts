/**
 * Partitions have no common order, so a replica's row may arrive while another row has its unique value. If its partition waited,
 * two partitions could wait for each other. The row is therefore kept in a separate table, with its later changes, until it fits.
 */
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { quoteIdentifier } from '../postgres/connection.ts';
import { HELD_TABLE } from '../postgres/offsets-table.ts';
import { keyOf, literal, matchingRows, type Row, type Statement } from './statements.ts';
import type { Table } from './tables.ts';

/** A key may be too long for an index. */
const hashOf = (key: string): string => `sha256(convert_to(${key}, 'UTF8'))`;

export async function tablesWithHeldRows(
  client: PostgresClient,
  tables: readonly string[],
): Promise<Set<string>> {
  const { rows } = await client.query<{ name: string }>(
    `SELECT name FROM unnest($1::text[]) AS name, LATERAL (SELECT FROM ${HELD_TABLE} WHERE target = name LIMIT 1) AS held`,
    [[...new Set(tables)]],
  );
  return new Set(rows.map(({ name }) => name));
}

/** Sets `isHeld` on the changes of rows that earlier batches have held. */
export async function markHeld(client: PostgresClient, changes: Row[]): Promise<Row[]> {
  if (
    (
      await tablesWithHeldRows(
        client,
        changes.map(({ table }) => table),
      )
    ).size === 0
  )
    return changes;
  const { rows } = await client.query<{ at: number }>(
    `SELECT n::int - 1 AS at FROM unnest($1::text[], $2::text[]) WITH ORDINALITY AS c (name, key, n)
     JOIN ${HELD_TABLE} ON target = name AND key_hash = ${hashOf('key')}`,
    [changes.map(({ table }) => table), changes.map(keyOf)],
  );
  const held = new Set(rows.map(({ at }) => at));
  return changes.map((row, at) => (held.has(at) ? { ...row, isHeld: true } : row));
}

/** Applies a change to a held row. The old version leaves the replica, which frees its unique values, and supplies omitted columns. */
export function holdStatement(row: Row, connector: string): Statement {
  const { table, action, columns, parameters, keyCount, tableColumns } = row;
  const hash = hashOf(literal(keyOf(row)));
  const held = `${HELD_TABLE} WHERE target = ${literal(table)} AND key_hash = ${hash}`;
  if (action === 'delete') return { text: `DELETE FROM ${held}` };
  const pairs = [...(tableColumns?.keys() ?? [])].map(
    (name) => `${literal(name)}, t.${quoteIdentifier(name)}::text`,
  );
  const cells = Object.fromEntries(columns.map((name, at) => [name, parameters[at]]));
  return {
    text: `WITH moved AS (DELETE FROM ${table} AS t USING ${matchingRows([row], columns.slice(0, keyCount))}
        RETURNING jsonb_object(ARRAY[${pairs.join(', ')}]) AS cells)
      INSERT INTO ${HELD_TABLE} SELECT ${literal(table)}, ${hash}, ${literal(connector)}, coalesce(earlier, '{}') || $${keyCount + 1}::jsonb
      FROM (SELECT coalesce((SELECT cells FROM ${held}), (SELECT cells FROM moved)) AS earlier) AS e
      WHERE ${action !== 'update'} OR earlier IS NOT NULL
      ON CONFLICT (target, key_hash) DO UPDATE SET cells = excluded.cells`,
    values: [...parameters.slice(0, keyCount), JSON.stringify(cells)],
  };
}

export const discardStatement = (table: string): string =>
  `DELETE FROM ${HELD_TABLE} WHERE target = ${literal(table)}`;

/** Moves the held rows that now fit to their table, and stores the error of each other row. */
export async function releaseHeldRows(client: PostgresClient, table: Table): Promise<void> {
  const held = `${HELD_TABLE} WHERE target = ${literal(table.name)}`;
  const names = 'to_jsonb(ARRAY(SELECT jsonb_object_keys(cells)))';
  const { rows } = await client.query<{ names: string[] }>(`SELECT DISTINCT ${names} AS names FROM ${held}`);
  for (const group of rows) {
    const columns = group.names.filter((name) => table.columns.get(name)?.isGenerated === false);
    // Unlike a cast, an assignment does not truncate a long string.
    const variables = columns.map(
      (name, at) => `v${at} ${table.columns.get(name)?.declared} := held.cells ->> ${literal(name)};`,
    );
    const block = `DECLARE held record; BEGIN
      FOR held IN SELECT ctid AS id, cells FROM ${held} AND ${names} = ${literal(JSON.stringify(group.names))} LOOP
        BEGIN
          DECLARE ${variables.join(' ')} BEGIN
            INSERT INTO ${table.name} (${columns.map(quoteIdentifier).join(', ')}) OVERRIDING SYSTEM VALUE
            VALUES (${columns.map((_, at) => `v${at}`).join(', ')});
          END;
          DELETE FROM ${HELD_TABLE} WHERE ctid = held.id;
        EXCEPTION WHEN integrity_constraint_violation OR data_exception THEN
          UPDATE ${HELD_TABLE} SET error = SQLERRM WHERE ctid = held.id AND error IS DISTINCT FROM SQLERRM;
        END;
      END LOOP; END`;
    await client.query(`SET CONSTRAINTS ALL IMMEDIATE; DO ${literal(block)}; SET CONSTRAINTS ALL DEFERRED`);
  }
}
