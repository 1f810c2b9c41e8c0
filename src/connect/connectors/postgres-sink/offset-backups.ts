/**
 * A crash or failover of PostgreSQL empties an unlogged table of offsets, so each of its rows is also stored in a large object.
 * Large objects are transactional and durable, and no publication includes them.
 */
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { OFFSETS_TABLE } from '../postgres/offsets-table.ts';

/** The OID is a hash of the row's key, in the upper half of the range. Only its owner may write an object, so each role has its own. */
const BACKUPS = `
  SELECT r.*, name, id, CASE WHEN m.oid IS NOT NULL THEN convert_from(lo_get(id, 0, 65536), 'UTF8') END AS content
  FROM json_populate_recordset(NULL::${OFFSETS_TABLE}, $1) AS r
    CROSS JOIN concat(jsonb_build_array('${OFFSETS_TABLE}', current_schema(), current_user, kafka_cluster, consumer_group, topic, partition)) AS name
    CROSS JOIN CAST(set_bit(('x' || encode(sha256(convert_to(name, 'UTF8')), 'hex'))::bit(32), 0, 1)::bigint AS oid) AS id
    LEFT JOIN pg_largeobject_metadata m ON m.oid = id`;

export interface OffsetRow {
  readonly topic: string;
  readonly partition: number;
  readonly epoch: string;
  readonly next_offset: string;
}

/** `json` has rows of the table of offsets, which the transaction has locked. */
export async function readBackups(client: PostgresClient, json: string): Promise<OffsetRow[]> {
  const { rows } = await client.query<OffsetRow>(
    `SELECT topic, partition, split_part(content, chr(10), 2) AS epoch, split_part(content, chr(10), 3) AS next_offset
     FROM (${BACKUPS}) AS b WHERE starts_with(content, name)`,
    [json],
  );
  return rows;
}

/** Fails instead of overwriting another object that has the same OID. */
export async function writeBackups(client: PostgresClient, json: string): Promise<void> {
  const { rows } = await client.query<{ id: number; isNew: boolean }>(
    `SELECT id, content IS NULL AS "isNew", lo_put(CASE WHEN starts_with(content, name) THEN id ELSE lo_create(id) END, 0,
       convert_to(concat_ws(chr(10), name, epoch, next_offset, ''), 'UTF8')) FROM (${BACKUPS}) AS b`,
    [json],
  );
  // pg_dump fails on a large object that its role cannot read, even with pg_read_all_data.
  const created = rows.filter(({ isNew }) => isNew).map(({ id }) => id);
  if (created.length > 0) await client.query(`GRANT SELECT ON LARGE OBJECT ${created} TO PUBLIC`);
}
