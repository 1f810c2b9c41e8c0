import type { PostgresClient } from '../../../../env/node/postgres-driver.ts';
import { select } from '../server/database.ts';
import type { CaptureConfig } from '../settings/config.ts';

/**
 * The stream has all changes that transactions from `txId` on make to a table, while its catalog entries have `version`. So
 * until the stream shows an update, a row with such an `xmin` is a streamed insert. Without a key, an update counts as one.
 */
export interface InsertBoundary {
  readonly txId: number;
  readonly version: string;
}

/**
 * `age` counts to the next id that will be assigned, so earlier subtransactions are before the boundary too. A rewrite, which
 * gives old rows a new `xmin`, changes the version. After a wraparound, a frozen row can have any `xmin`, so there is no boundary.
 */
const BOUNDARIES = `
  SELECT c.oid, next::float8 AS "txId", concat_ws(' ', c.xmin, c.relfilenode, n.xmin, p.oid, p.xmin, r.oid) AS version
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  JOIN pg_publication p ON pubname = $2 AND pubinsert AND pubupdate
  LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = c.oid,
  (SELECT id::text::int8 + age(id::xid) AS next FROM pg_snapshot_xmax(pg_current_snapshot()) id) ids
  WHERE c.oid = ANY ($1) AND relkind = 'r' AND NOT relispartition AND relpersistence = 'p'
    AND (puballtables OR r.oid IS NOT NULL) AND next < 4294967296`;

/** The boundaries as of now, by oid, for the tables that can have one. */
export async function insertBoundaries(
  client: PostgresClient,
  oids: readonly number[],
  config: CaptureConfig,
): Promise<Map<number, InsertBoundary>> {
  const publication = config.publicationName.toLowerCase();
  const rows = await select<InsertBoundary & { oid: number }>(client, BOUNDARIES, oids, publication);
  return new Map(rows.map(({ oid, txId, version }) => [oid, { txId, version }]));
}
