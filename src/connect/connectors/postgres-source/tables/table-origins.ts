import type { PostgresClient } from '../../../../env/node/postgres-driver.ts';
import { mainName, readState, streamedPublications, triggerName } from '../publication/publication-state.ts';
import { COLUMNS_HASH } from '../publication/publication-trigger.ts';
import { select } from '../server/database.ts';
import type { CaptureConfig } from '../settings/config.ts';
import type { CatalogTable } from './catalog.ts';

interface MembershipChange {
  readonly joins: boolean;
  readonly membership: string;
  readonly txId: string;
  readonly counts: string;
}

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
  /** The stream can have had its inserts without its updates and deletes. */
  readonly mayLackChanges: boolean;
  /** When the event trigger added it to the main publication or dropped it, oldest first. */
  readonly history: readonly MembershipChange[];
  /** Its partitions that were attached instead of created as such, each as `OID:TRANSACTION`. */
  readonly attached: readonly string[];
  /** The oids of all its partitions. */
  readonly partitions: readonly number[];
}

export type TracedTable = CatalogTable & TableOrigin;

/** Whether the table was outside the publication only within migrations that updated and deleted none of its rows. */
export function isUninterrupted(table: TracedTable, since: string): boolean {
  const index = table.history.findIndex(({ joins, membership }) => !joins && membership === since);
  const [left, back] = [table.history[index], table.history[index + 1]];
  if (!left?.counts || !back?.joins || back.txId !== left.txId || back.counts !== left.counts) return false;
  return (
    back.membership === table.membership ||
    isUninterrupted({ ...table, history: table.history.slice(index + 1) }, back.membership)
  );
}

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
  histories AS (
    SELECT part[1] AS id, json_object_agg(part[2], part[5]) FILTER (WHERE part[5] <> '') AS hashes, json_agg(json_build_object(
      'membership', part[2], 'txId', part[3], 'counts', part[4], 'joins', part[6] = 't') ORDER BY place) AS history
    FROM pg_event_trigger, string_to_table(obj_description(oid, 'pg_event_trigger'), ' ') WITH ORDINALITY e (entry, place),
      string_to_array(entry, ':') part WHERE evtname = $4 AND cardinality(part) = 6 GROUP BY 1)
  SELECT c.oid, t.xmin = born.xmin AND t.cmin = born.cmin AS "hasOriginalName", attached,
         coalesce(history, '[]') AS history, cardinality($3::name[]) > 1 AND NOT has_joined AS "mayLackChanges",
         is_own AND (has_joined OR covering <> '{}') AS "hasStreamedInserts",
         is_own AND (has_joined OR $2 = ANY (covering)) AS "hasStreamedChanges",
         is_own AND (is_as_joined OR $2 = ANY (covering) AND NOT main.pubviaroot) AS "isPublishedSinceCreation",
         CASE WHEN relkind <> 'p' THEN '{}' ELSE ARRAY(
           SELECT inhrelid FROM tree WHERE root = c.oid ORDER BY inhrelid) END AS partitions,
         EXISTS (SELECT FROM pg_publication WHERE pubname = ANY ($3) AND puballtables) AS "isPublishedWithAllTables"
  FROM pg_class c JOIN pg_type t ON t.oid = c.reltype
  JOIN pg_attribute born ON born.attrelid = c.oid AND born.attnum = -1
  JOIN pg_namespace n ON n.oid = relnamespace LEFT JOIN pg_publication main ON pubname = $2
  LEFT JOIN pg_publication_rel m ON prpubid = main.oid AND prrelid = c.oid LEFT JOIN histories ON id = c.oid::text,
  LATERAL (SELECT CASE WHEN relkind <> 'p' THEN '{}' ELSE ARRAY(
    SELECT inhrelid || ':' || link FROM tree WHERE root = c.oid AND NOT ${hasOriginalColumn('inhrelid')}
    ORDER BY inhrelid) END AS attached) a,
  LATERAL (SELECT
    attached = '{}' AND (NOT main.pubviaroot OR ${hasOriginalColumn('c.oid')}) AS is_own,
    ARRAY(SELECT p.pubname FROM pg_publication p WHERE p.pubname = ANY ($3) AND p.puballtables AND p.pubinsert
          AND age(p.xmin) > age(born.xmin) AND c.relfilenode = c.oid) AS covering,
    hashes -> m.oid::text IS NOT NULL AS has_joined,
    (hashes ->> m.oid::text = ${COLUMNS_HASH}::text) IS TRUE AND c.relfilenode IN (0, c.oid)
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
    streamedPublications(await readState(client, config, { withTables: false }), config).map(
      ({ name }) => name,
    ),
    triggerName(config),
  );
  const origins = new Map(rows.map((row) => [row.oid, row]));
  return tables.flatMap((table) => {
    const origin = origins.get(table.oid);
    return origin === undefined ? [] : { ...table, ...origin };
  });
}
