/** Finds migrations that change the existing rows of a table. PostgreSQL sends no changes for them, so they need a new snapshot. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { valueOfExistingRows } from '../postgres/added-columns.ts';
import { Catalog, type CatalogTable } from './catalog.ts';
import { mapColumn } from './columns.ts';
import { type CaptureConfig, capturesColumn } from './config.ts';
import { select } from './database.ts';

interface StoredColumn {
  readonly number: number;
  readonly name: string;
  /** The transaction that last changed the column's definition. */
  readonly xid: string;
  /** Changes with ALTER COLUMN TYPE, which also recreates the default. */
  readonly type: string;
  /** The value of the rows that are older than the column, if PostgreSQL has added it without a rewrite. */
  readonly missing: string | null;
  /** Whether a rewrite may have given values to the rows that are older than the column. */
  readonly mayBeFilled: boolean;
  readonly isRequired: boolean;
}

interface Storage {
  readonly oid: number;
  /** The table itself, or its oldest partition. */
  readonly leaf: number;
  /** Changes with each rewrite, but also with VACUUM FULL, CLUSTER and TRUNCATE. */
  readonly file: number;
  readonly columns: readonly StoredColumn[] | null;
}

/** Reads only catalog tables, so it never waits for a migration's locks. */
const STORAGE = `
  WITH RECURSIVE tree AS (
    SELECT oid, oid AS member FROM unnest($1::oid[]) oid
    UNION ALL SELECT tree.oid, inhrelid FROM tree JOIN pg_inherits ON inhparent = member
              JOIN pg_class c ON c.oid = inhrelid AND relispartition)
  SELECT DISTINCT ON (tree.oid) tree.oid, c.oid AS leaf, relfilenode AS file,
         (SELECT json_agg(json_build_object(
                   'number', attnum, 'name', attname, 'xid', a.xmin::text,
                   'type', concat_ws(' ', atttypid, atttypmod, d.oid),
                   'missing', CASE WHEN atthasmissing THEN array_to_string(attmissingval, '') END,
                   'isRequired', attnotnull, 'mayBeFilled', atthasdef OR attnotnull OR a.xmin = c.xmin) ORDER BY attnum)
          FROM pg_attribute a LEFT JOIN pg_attrdef d ON adrelid = attrelid AND adnum = attnum
          WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS columns
  FROM tree JOIN pg_class c ON c.oid = member AND relkind = 'r' ORDER BY tree.oid, c.oid`;

const DIGEST_LENGTH = 4;
const digest = (text: string): string =>
  createHash('sha256').update(text).digest('base64url').slice(0, DIGEST_LENGTH);

/** VACUUM FULL changes the definition of a column with a missing value, so the transaction does not identify its version. */
const versionOf = ({ missing, type, xid }: StoredColumn): string =>
  missing === null ? digest(xid) : `=${digest(type)}`;

/** LEAF FILE COLUMNS. At each column's number are the digest of its name, and its version unless the previous column has the same. */
function fingerprintOf({ leaf, file, columns }: Storage): string {
  const entries: string[] = [];
  let previous = '';
  for (const column of columns ?? []) {
    const version = versionOf(column);
    entries[column.number - 1] = digest(column.name) + (version === previous ? '' : version);
    previous = version;
  }
  return `${leaf} ${file} ${entries.join(',')}`;
}

/** Whether the sink gives the existing rows the same value when it adds the column. */
async function isFilledBySink(
  client: PostgresClient,
  config: CaptureConfig,
  table: CatalogTable,
  { name, missing }: StoredColumn,
): Promise<boolean> {
  const description = (await new Catalog(client).describeTable(table)).columns.find(
    (each) => each.name === name,
  );
  const column = description && mapColumn(description, config);
  if (column === undefined || missing === null) return false;
  const value = valueOfExistingRows(column.schema);
  try {
    return value !== null && isDeepStrictEqual(value, column.parse(missing));
  } catch {
    // The snapshot reports the value.
    return false;
  }
}

async function altersRows(
  client: PostgresClient,
  config: CaptureConfig,
  table: CatalogTable,
  storage: Storage,
  fingerprint: string,
): Promise<boolean> {
  const [leaf, file, list = ''] = fingerprint.split(' ');
  if (leaf !== `${storage.leaf}`) return false;
  const isRewritten = file !== `${storage.file}`;
  let version = '';
  const known = list.split(',').map((entry) => {
    version = entry.slice(DIGEST_LENGTH) || version;
    return entry === '' ? undefined : { name: entry.slice(0, DIGEST_LENGTH), version };
  });
  for (const column of storage.columns ?? []) {
    const isPublished = table.published?.attnames?.includes(column.name) ?? true;
    if (!isPublished || !capturesColumn(config, table, column.name)) continue;
    const old = known[column.number - 1];
    if (old !== undefined) {
      // A copy has no values under the new name of a column.
      if (old.name !== digest(column.name)) return true;
      if (isRewritten && old.version !== digest(column.xid) && old.version !== `=${digest(column.type)}`)
        return true;
      // The sink may not have added the column yet, and would fill it with the new default.
      const hasNewDefault = column.missing !== null && column.isRequired && old.version !== versionOf(column);
      if (hasNewDefault && !(await isFilledBySink(client, config, table, column))) return true;
    } else if (column.missing === null) {
      if (isRewritten && column.mayBeFilled) return true;
    } else if (!(await isFilledBySink(client, config, table, column))) {
      return true;
    }
  }
  return false;
}

interface TableVersion {
  readonly table: CatalogTable;
  /** A short text to store, which describes the table's columns and file. */
  readonly fingerprint: string;
  /** Whether a migration since the stored fingerprint has changed the captured values of existing rows. */
  readonly hasAlteredRows: boolean;
}

/** Omits a table that has been dropped or has no partitions. */
export async function tableVersions(
  client: PostgresClient,
  config: CaptureConfig,
  tables: readonly CatalogTable[],
  storedFingerprint: (table: CatalogTable) => string | undefined,
): Promise<TableVersion[]> {
  const byOid = new Map(tables.map((table) => [table.oid, table]));
  const versions: TableVersion[] = [];
  for (const storage of await select<Storage>(client, STORAGE, `{${[...byOid.keys()]}}`)) {
    const table = byOid.get(storage.oid);
    if (table === undefined) continue;
    const stored = storedFingerprint(table);
    const fingerprint = fingerprintOf(storage);
    const hasChanged = stored !== undefined && stored !== fingerprint;
    const hasAlteredRows = hasChanged && (await altersRows(client, config, table, storage, stored));
    versions.push({ table, fingerprint, hasAlteredRows });
  }
  return versions;
}
