import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { CatalogTable } from './catalog.ts';
import type { CaptureConfig } from './config.ts';
import { select } from './database.ts';
import { mainName, readState, streamedPublications, triggerName } from './publication-state.ts';
import { COLUMNS_HASH } from './publication-trigger.ts';

/** How a table may have received rows that the stream did not show. */
export interface TableOrigin {
  /** It has not been renamed or moved to another schema, and has its first owner. */
  readonly hasOriginalName: boolean;
  /** A publication has sent its inserts since it was created. */
  readonly hasStreamedInserts: boolean;
  /** The same for its updates and deletes. */
  readonly hasStreamedChanges: boolean;
  /** Those changes give its current rows, so it needs no snapshot. */
  readonly isPublishedSinceCreation: boolean;
  /** A publication for all tables sends its inserts, whatever its membership. */
  readonly isPublishedWithAllTables: boolean;
  /** Its partitions that were attached instead of created as such, each as `OID:TRANSACTION`. */
  readonly attached: readonly string[];
  /** The oids of all its partitions. */
  readonly partitions: readonly number[];
}

export type TracedTable = CatalogTable & TableOrigin;

const hasOriginalColumn = (table: string): string => `EXISTS (
  SELECT FROM pg_attribute a JOIN pg_attribute b ON b.attrelid = a.attrelid AND b.attnum = -1
  WHERE a.attrelid = ${table} AND a.attnum > 0 AND a.xmin = b.xmin AND a.cmin = b.cmin)`;

/**
 * A catalog row that has the same `xmin` and `cmin` as that of the column `ctid` is unchanged since CREATE TABLE. A rename changes
 * the row type, ATTACH and DETACH change all columns, and SET LOGGED changes the file. None of this waits for a lock.
 * `is_own` says that no rows were published under another table's name. A schema that is newer than its table may have been renamed.
 */
const ORIGINS = `
  WITH RECURSIVE tree AS (
    SELECT inhparent AS root, inhrelid, xmin::text AS link FROM pg_inherits
    WHERE inhparent = ANY ($1) AND (SELECT relispartition FROM pg_class WHERE oid = inhrelid)
    UNION ALL SELECT root, i.inhrelid, i.xmin::text FROM tree JOIN pg_inherits i ON i.inhparent = tree.inhrelid),
  joined AS (SELECT string_to_table(obj_description(oid, 'pg_event_trigger'), ' ') AS entry FROM pg_event_trigger WHERE evtname = $4)
  SELECT c.oid, t.xmin = born.xmin AND t.cmin = born.cmin AS "hasOriginalName", attached,
         is_own AND (has_joined OR covering <> '{}') AS "hasStreamedInserts",
         is_own AND (has_joined OR $2 = ANY (covering)) AS "hasStreamedChanges",
         is_own AND (is_as_joined OR $2 = ANY (covering) AND NOT main.pubviaroot) AS "isPublishedSinceCreation",
         CASE WHEN relkind <> 'p' THEN '{}' ELSE ARRAY(
           SELECT inhrelid FROM tree WHERE root = c.oid ORDER BY inhrelid) END AS partitions,
         EXISTS (SELECT FROM pg_publication WHERE pubname = ANY ($3) AND puballtables) AS "isPublishedWithAllTables"
  FROM pg_class c JOIN pg_type t ON t.oid = c.reltype
  JOIN pg_attribute born ON born.attrelid = c.oid AND born.attnum = -1
  JOIN pg_namespace n ON n.oid = relnamespace LEFT JOIN pg_publication main ON pubname = $2
  LEFT JOIN pg_publication_rel m ON prpubid = main.oid AND prrelid = c.oid,
  LATERAL (SELECT CASE WHEN relkind <> 'p' THEN '{}' ELSE ARRAY(
    SELECT inhrelid || ':' || link FROM tree WHERE root = c.oid AND NOT ${hasOriginalColumn('inhrelid')}
    ORDER BY inhrelid) END AS attached) a,
  LATERAL (SELECT
    attached = '{}' AND (NOT main.pubviaroot OR ${hasOriginalColumn('c.oid')}) AS is_own,
    ARRAY(SELECT p.pubname FROM pg_publication p WHERE p.pubname = ANY ($3) AND p.puballtables AND p.pubinsert
          AND age(p.xmin) > age(born.xmin) AND c.relfilenode = c.oid) AS covering,
    format('%s:%s', c.oid, m.oid) IN (SELECT split_part(entry, '/', 1) FROM joined) AS has_joined,
    format('%s:%s/%s', c.oid, m.oid, ${COLUMNS_HASH}) IN (TABLE joined) AND c.relfilenode IN (0, c.oid)
      AND (age(n.xmin), born.cmin::text::int8) > (age(born.xmin), n.cmin::text::int8) AS is_as_joined) facts
  WHERE c.oid = ANY ($1)`;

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
    streamedPublications(await readState(client, config, { withTables: false }), config).map(({ name }) => name),
    triggerName(config),
  );
  const origins = new Map(rows.map((row) => [row.oid, row]));
  return tables.flatMap((table) => {
    const origin = origins.get(table.oid);
    return origin === undefined ? [] : { ...table, ...origin };
  });
}
