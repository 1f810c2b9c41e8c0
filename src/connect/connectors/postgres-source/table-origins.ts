import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { CatalogTable } from './catalog.ts';
import type { CaptureConfig } from './config.ts';
import { select } from './database.ts';
import { mainName, readPublications, streamedPublications } from './publication-state.ts';

/** How a table may have received rows that the stream did not show. */
export interface TableOrigin {
  /** It has not been renamed or moved to another schema, and has its first owner. */
  readonly hasOriginalName: boolean;
  /** A publication has sent its inserts since it was created. */
  readonly hasStreamedInserts: boolean;
  /** A publication for all tables has sent its changes since it was created. */
  readonly isPublishedSinceCreation: boolean;
  /** Its partitions that were attached instead of created as such, each as `OID:TRANSACTION`. */
  readonly attached: readonly string[];
  /** The oids of all its partitions. */
  readonly partitions: readonly number[];
}

export type TracedTable = CatalogTable & TableOrigin;

/**
 * A catalog row that has the same `xmin` and `cmin` as that of the column `ctid` is unchanged since CREATE TABLE. A rename changes
 * the row type, ATTACH and DETACH change all columns, and SET LOGGED changes the file. None of this waits for a lock.
 */
const ORIGINS = `
  WITH RECURSIVE tree AS (
    SELECT inhparent AS root, inhrelid, xmin::text AS link FROM pg_inherits
    WHERE inhparent = ANY ($1) AND (SELECT relispartition FROM pg_class WHERE oid = inhrelid)
    UNION ALL SELECT root, i.inhrelid, i.xmin::text FROM tree JOIN pg_inherits i ON i.inhparent = tree.inhrelid)
  SELECT c.oid, t.xmin = born.xmin AND t.cmin = born.cmin AS "hasOriginalName",
         c.relfilenode = c.oid AND EXISTS (
           SELECT FROM pg_publication p WHERE pubname = ANY ($3) AND puballtables AND pubinsert AND age(p.xmin) > age(born.xmin)
           AND (NOT pubviaroot OR EXISTS (
             SELECT FROM pg_attribute a WHERE attrelid = c.oid AND attnum > 0 AND a.xmin = born.xmin AND a.cmin = born.cmin))
         ) AS "hasStreamedInserts",
         c.relfilenode = c.oid AND EXISTS (
           SELECT FROM pg_publication p
           WHERE pubname = $2 AND puballtables AND pubinsert AND NOT pubviaroot AND age(p.xmin) > age(born.xmin)
         ) AS "isPublishedSinceCreation",
         CASE WHEN relkind <> 'p' THEN '{}' ELSE ARRAY(
           SELECT inhrelid || ':' || link FROM tree WHERE root = c.oid AND NOT EXISTS (
             SELECT FROM pg_attribute a JOIN pg_attribute b ON b.attrelid = a.attrelid AND b.attnum = -1
             WHERE a.attrelid = inhrelid AND a.attnum > 0 AND a.xmin = b.xmin AND a.cmin = b.cmin)
           ORDER BY inhrelid) END AS attached,
         CASE WHEN relkind <> 'p' THEN '{}' ELSE ARRAY(
           SELECT inhrelid FROM tree WHERE root = c.oid ORDER BY inhrelid) END AS partitions
  FROM pg_class c JOIN pg_type t ON t.oid = c.reltype
  JOIN pg_attribute born ON born.attrelid = c.oid AND born.attnum = -1 WHERE c.oid = ANY ($1)`;

/** Omits the tables that have been dropped meanwhile. */
export async function withOrigins(
  client: PostgresClient,
  tables: readonly CatalogTable[],
  config: CaptureConfig,
): Promise<TracedTable[]> {
  const oids = tables.map(({ oid }) => oid);
  const rows = await select<TableOrigin & { oid: number }>(
    client,
    ORIGINS,
    oids,
    mainName(config),
    streamedPublications(await readPublications(client, config), config).map(({ name }) => name),
  );
  const origins = new Map(rows.map((row) => [row.oid, row]));
  return tables.flatMap((table) => {
    const origin = origins.get(table.oid);
    return origin === undefined ? [] : { ...table, ...origin };
  });
}
