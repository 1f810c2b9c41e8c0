/** Selects the tables and columns that a comparison reads. */
import { ConfigError } from '../../../base/config-keys/config-error.ts';
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { wholeMatch } from '../../core/patterns.ts';
import { quoteIdentifier } from '../postgres/connection.ts';

interface Column {
  readonly name: string;
  /** Without a length or precision. For a domain, its base type. */
  readonly type: string;
  readonly isGenerated: boolean;
}

export interface Table {
  readonly schema: string;
  readonly name: string;
  /** Equal for the same table of the same running server. */
  readonly identity: string;
  /** For a FROM clause. It includes partitions, but not tables that inherit. */
  readonly from: string;
  /** The partitioned tables that include it, as SCHEMA.TABLE. */
  readonly ancestors: readonly string[];
  readonly key: readonly string[];
  readonly columns: readonly Column[];
  readonly estimatedRows: number;
}

/** The lists have regular expressions, as in the source's filters. */
export interface Selection {
  readonly tables: readonly string[];
  readonly excludedTables: readonly string[];
  readonly excludedColumns: readonly string[];
  /** SCHEMA.TABLE, with the variables {schema} and {table}. */
  readonly copyName: string;
}

/** SQL expressions whose text is equal in both databases if the rows are. */
export interface Projection {
  readonly from: string;
  readonly key: readonly string[];
  readonly values: readonly string[];
}

export interface TablePlan {
  readonly table: string;
  readonly copy: string;
  readonly keyColumns: readonly string[];
  readonly estimatedRows: number;
  /** Differences other than those of rows. */
  readonly problems: readonly string[];
  readonly notes: readonly string[];
  /** Absent if the copy has no such table. */
  readonly projections?: Readonly<Record<'source' | 'copy', Projection>>;
}

const TABLES = `
  WITH tables AS (
    SELECT c.oid, nspname, relname, relkind, reltuples, pg_partition_root(c.oid) AS root
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE relkind IN ('r', 'p') AND nspname !~ '^(pg_|information_schema$)' AND relname !~ '^streamkeeper_sink_'
      AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e'))
  SELECT nspname AS schema, relname AS name,
    concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(), t.oid) AS identity,
    format('%s %I.%I', CASE relkind WHEN 'r' THEN 'ONLY' END, nspname, relname) AS from,
    ARRAY(SELECT n.nspname || '.' || c.relname FROM pg_partition_ancestors(t.oid) JOIN pg_class c ON c.oid = relid
          JOIN pg_namespace n ON n.oid = relnamespace WHERE relid <> t.oid) AS ancestors,
    ARRAY(SELECT attname::text FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND attnum = ANY (conkey)
          WHERE conrelid = t.oid AND contype = 'p' ORDER BY array_position(conkey, attnum)) AS key,
    ARRAY(SELECT json_build_object('name', attname, 'isGenerated', attgenerated <> '',
                                   'type', format_type(coalesce(nullif(typbasetype, 0), atttypid), NULL))
          FROM pg_attribute JOIN pg_type y ON y.oid = atttypid
          WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum) AS columns,
    CASE relkind WHEN 'r' THEN greatest(reltuples, 0)
      ELSE (SELECT coalesce(sum(greatest(p.reltuples, 0)), 0) FROM tables p WHERE p.root = t.oid AND p.relkind = 'r')
    END AS "estimatedRows"
  FROM tables t ORDER BY 1, 2`;

export async function readTables(client: PostgresClient): Promise<Table[]> {
  return (await client.query<Table>(TABLES)).rows;
}

const nameOf = ({ schema, name }: Table): string => `${schema}.${name}`;

const EXACT_NUMBER = /^(?:numeric|money|smallint|integer|bigint)$/;

/** Removes the differences in spelling between two types that hold the same value. */
function expressionOf({ name, type }: Column, other: Column): string {
  const column = quoteIdentifier(name);
  const types = [type, other.type];
  if (types.includes('numeric') && types.every((one) => EXACT_NUMBER.test(one)))
    return `trim_scale(${column}::numeric)`;
  return type === 'json' && other.type === 'jsonb' ? `${column}::jsonb` : column;
}

function planOf(source: Table, copy: Table, isExcluded: (column: string) => boolean): TablePlan {
  const table = nameOf(source);
  if (source.identity === copy.identity)
    throw new ConfigError(`${table} would be compared with itself: check the URLs, or set --copy-name`);
  const problems: string[] = [];
  const notes: string[] = [];
  const isCompared = ({ name }: Column): boolean => !isExcluded(`${table}.${name}`);
  const unmatched = new Map(copy.columns.filter(isCompared).map((column) => [column.name, column]));
  const expressions = new Map<string, Record<'source' | 'copy', string>>();
  for (const column of source.columns.filter(isCompared)) {
    const { name, type } = column;
    const copied = unmatched.get(name);
    unmatched.delete(name);
    if (copied !== undefined) {
      expressions.set(name, { source: expressionOf(column, copied), copy: expressionOf(copied, column) });
      if (type !== copied.type) notes.push(`column ${name} is ${type}, but ${copied.type} in the copy`);
    } else if (column.isGenerated) notes.push(`the generated column ${name} is not in the copy`);
    else problems.push(`column ${name} is not in the copy`);
  }
  for (const name of unmatched.keys()) notes.push(`column ${name} is only in the copy`);
  const keyColumns = source.key.every((name) => expressions.has(name)) ? source.key : [];
  const project = (side: 'source' | 'copy', { from }: Table): Projection => ({
    from,
    key: keyColumns.flatMap((name) => expressions.get(name)?.[side] ?? []),
    values: [...expressions.values()].map((pair) => pair[side]),
  });
  const projections = { source: project('source', source), copy: project('copy', copy) };
  const { estimatedRows } = source;
  return { table, copy: nameOf(copy), keyColumns, estimatedRows, problems, notes, projections };
}

/** Refuses a pattern that matches none of `names`, so that a misspelled table is not taken to be equal. */
function matcher(
  flag: string,
  patterns: readonly string[],
  names: readonly string[],
): (name: string) => boolean {
  const expressions = patterns.map((pattern) => {
    const expression = wholeMatch(flag, pattern, { ignoresCase: true });
    if (names.some((name) => expression.test(name))) return expression;
    throw new ConfigError(
      `${flag} ${pattern} matches nothing in the source: write a whole name, such as ${names[0]}`,
    );
  });
  return (name) => expressions.some((expression) => expression.test(name));
}

/** Throws ConfigError. */
export function planTables(
  sources: readonly Table[],
  copies: readonly Table[],
  selection: Selection,
): TablePlan[] {
  if (sources.length === 0) throw new ConfigError('the source has no tables: check the database in its URL');
  if (!/^[^{}]+\.[^{}]+$/.test(selection.copyName.replace(/\{(schema|table)\}/g, '$1')))
    throw new ConfigError('write --copy-name as SCHEMA.TABLE, which may contain {schema} and {table}');
  const names = sources.map(nameOf);
  const columns = sources.flatMap((table) => table.columns.map(({ name }) => `${nameOf(table)}.${name}`));
  const isIncluded = matcher('--table', selection.tables.length > 0 ? selection.tables : ['(?s).*'], names);
  const isExcluded = matcher('--exclude-table', selection.excludedTables, names);
  const isExcludedColumn = matcher('--exclude-column', selection.excludedColumns, columns);
  const isSelected = (name: string): boolean => isIncluded(name) && !isExcluded(name);
  const selected = sources.filter((table) => isSelected(nameOf(table)) && !table.ancestors.some(isSelected));
  if (selected.length === 0) throw new ConfigError('--exclude-table leaves no table to compare');
  const copiesByName = new Map(copies.map((table) => [nameOf(table), table]));
  return selected.map((source) => {
    const copy = selection.copyName.replace(/\{schema\}|\{table\}/g, (variable) =>
      variable === '{schema}' ? source.schema : source.name,
    );
    const found = copiesByName.get(copy);
    if (found !== undefined) return planOf(source, found, isExcludedColumn);
    const problems = [`the copy has no table ${copy} (see --copy-name)`];
    return { table: nameOf(source), copy, keyColumns: source.key, estimatedRows: 0, problems, notes: [] };
  });
}
