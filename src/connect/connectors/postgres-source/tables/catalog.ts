import type { Pgoutput, PostgresClient } from '../../../../env/node/postgres-driver.ts';
import { DataError, RetriableError } from '../../../core/errors.ts';
import { type PublicationState, publishesGenerated, readState } from '../publication/publication-state.ts';
import { coverageOf } from '../publication/table-coverage.ts';
import { quoteTable, select, selectWith } from '../server/database.ts';
import type { CaptureConfig, TableName } from '../settings/config.ts';
import type { ColumnType } from '../settings/type-mapping.ts';
import type { ColumnDescription } from '../types/columns.ts';
import { type TableDescription, topicOf } from './table-events.ts';

export interface CatalogTable extends TableName {
  readonly oid: number;
  readonly isPartitioned: boolean;
  readonly isReadable: boolean;
  readonly hasFullIdentity: boolean;
  readonly hasEventKey: boolean;
  /** Changes when the table has left the publication and joined it again, or its column list or row filter has changed. */
  readonly membership: string;
  /** The row of `pg_publication_rel` that has a row filter. */
  readonly filteredBy?: number | undefined;
  /** Set if changes are published under this table's name. The column list and row filter need PostgreSQL 15. */
  readonly published: { readonly attnames?: string[]; readonly rowfilter?: string | null } | null;
  /** The kinds of generated columns that events have without a column list: `s` for stored, and `v` for virtual. */
  readonly generatedKinds: string;
}

/** `generated` is the column's `attgenerated`. */
export function isPublished(
  { published, generatedKinds }: CatalogTable,
  column: { name: string; generated: string },
): boolean {
  return (
    published?.attnames?.includes(column.name) ??
    (!column.generated || generatedKinds.includes(column.generated))
  );
}

/** The tables that pass the filters, without the text of their row filters. */
export function catalogTables(state: PublicationState, config: CaptureConfig): CatalogTable[] {
  // Without a stream, all columns are read from the table.
  const generatedKinds = config.snapshotMode === 'initial_only' ? 'sv' : publishesGenerated(state) ? 's' : '';
  return coverageOf(state, config)
    .filter(({ table }) => table.isLogged)
    .map(
      ({
        table: { oid, schema, name, isPartitioned, identityKind, hasEventKey },
        membership,
        member,
        isReadable,
      }) => ({
        oid,
        schema,
        name,
        isPartitioned,
        isReadable,
        hasEventKey,
        generatedKinds,
        hasFullIdentity: identityKind === 'f',
        membership: membership ?? '',
        filteredBy: member?.hasRowFilter ? member.oid : undefined,
        published: membership === undefined ? null : { ...(member?.columns && { attnames: member.columns }) },
      }),
    );
}

/** Waits for the table's lock if it has a row filter, unless `settings` has a timeout. */
export async function withRowFilter(
  client: PostgresClient,
  table: CatalogTable,
  settings = '',
): Promise<CatalogTable> {
  if (table.filteredBy === undefined) return table;
  const sql = `SELECT pg_get_expr(prqual, prrelid) AS rowfilter FROM pg_publication_rel WHERE oid = ${table.filteredBy}`;
  const [row] = await selectWith<{ rowfilter: string | null }>(client, settings, sql);
  if (!row?.rowfilter) throw new RetriableError(`The row filter of ${quoteTable(table)} has just changed.`);
  return { ...table, published: { ...table.published, ...row } };
}

/** The selected tables whose changes the publications send now. */
export async function publishedTables(
  client: PostgresClient,
  config: CaptureConfig,
): Promise<CatalogTable[]> {
  const tables: CatalogTable[] = [];
  for (const table of catalogTables(await readState(client, config), config))
    if (table.published !== null) tables.push(await withRowFilter(client, table));
  return tables;
}

interface Attribute {
  readonly name: string;
  readonly number: number;
  readonly typeOid: number;
  readonly typeMod: number;
  readonly isOptional: boolean;
  readonly default: string | null;
  readonly generated: string;
  /** Null unless the column is generated. */
  readonly computedFrom: readonly string[] | null;
  readonly isNondeterministic: boolean;
  /** The position in the key. */
  readonly keyIndex: number | null;
  readonly isKeyDeferrable: boolean;
  readonly ancestors: readonly string[];
}

/** Without a table's oid, pg_get_expr does not wait for the table's lock. */
const ATTRIBUTES = `
  SELECT attname AS name, attnum AS number, atttypid AS "typeOid", atttypmod AS "typeMod", NOT attnotnull AS "isOptional",
         CASE WHEN attgenerated = '' THEN pg_get_expr(adbin, 0) END AS default, attgenerated AS generated,
         (SELECT array_agg(s.attname::text) FROM pg_attribute s WHERE pg_attribute.attgenerated <> '' AND s.attrelid = adrelid
          AND strpos(adbin::text, ':varattno ' || s.attnum || ' ') > 0) AS "computedFrom",
         attcollation IN (SELECT oid FROM pg_collation WHERE oid = attcollation AND NOT collisdeterministic) AS "isNondeterministic",
         (SELECT array_position((indkey::int2[])[0:indnkeyatts - 1], attnum) FROM pg_index
          WHERE indrelid = attrelid AND (indisprimary OR indisreplident)
          ORDER BY indisprimary DESC LIMIT 1) AS "keyIndex",
         EXISTS (SELECT FROM pg_index WHERE indrelid = attrelid AND indisprimary AND NOT indimmediate) AS "isKeyDeferrable",
         ARRAY(SELECT nspname || '.' || relname FROM pg_partition_ancestors($1::oid) JOIN pg_class c ON c.oid = relid
               JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid <> $1) AS ancestors
  FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
  WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum`;

interface TypeRow {
  readonly name: string;
  readonly base: number;
  readonly modifier: number;
  readonly element: number;
  readonly labels: string[] | null;
}

const TYPE = `
  SELECT typname AS name, typbasetype AS base, typtypmod AS modifier,
         CASE WHEN typinput = 'array_in'::regproc THEN typelem ELSE 0 END AS element,
         CASE WHEN typtype = 'e' THEN
           to_json(ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder))
         END AS labels
  FROM pg_type t WHERE oid = $1`;

/** If pgoutput omits a generated column, the rest of such a key would be the same for different rows. */
function hasOmittedKey(attributes: readonly Attribute[], columns: readonly { name: string }[]): boolean {
  return attributes.some(
    ({ name, keyIndex, generated }) =>
      keyIndex !== null && generated && !columns.some((sent) => sent.name === name),
  );
}

function keyOf(attributes: readonly Attribute[]): string[] {
  return attributes
    .filter(({ keyIndex }) => keyIndex !== null)
    .sort((a, b) => Number(a.keyIndex) - Number(b.keyIndex))
    .map(({ name }) => name);
}

/** Describes tables from PostgreSQL's catalog. */
export class Catalog {
  private readonly client: PostgresClient;
  private readonly types = new Map<number, TypeRow>();
  /** The last known columns of tables with REPLICA IDENTITY FULL, whose messages do not show the key. */
  private readonly fullTables = new Map<number, Attribute[]>();
  private readonly topics = new Map<string, { oid: number; name: string }>();

  constructor(client: PostgresClient) {
    this.client = client;
  }

  /** Reserves the topics of the published tables, and reads the keys that are needed after a table is dropped. */
  async load(tables: readonly CatalogTable[], config: CaptureConfig): Promise<void> {
    // The oldest table keeps a shared topic. The others get their error when they are read.
    for (const table of tables.toSorted((a, b) => a.oid - b.oid)) {
      const topic = topicOf(table, config);
      if (!this.topics.has(topic)) this.reserveTopic(table.oid, table, config);
      if (table.hasFullIdentity) await this.attributesOf(table.oid, true);
    }
  }

  /** Throws if a table with another name has the same topic. */
  reserveTopic(oid: number, table: TableName, config: CaptureConfig): void {
    const topic = topicOf(table, config);
    const name = quoteTable(table);
    const owner = this.topics.get(topic);
    if (owner !== undefined && owner.oid !== oid && owner.name !== name) {
      throw new DataError(
        `The tables ${owner.name} and ${name} would share the topic ${topic}. ` +
          'Exclude one of them, and capture it with another connector and topic.prefix.',
      );
    }
    this.topics.set(topic, { oid, name });
  }

  /** The columns are those that the publication sends. */
  async describeTable(table: CatalogTable): Promise<TableDescription> {
    const { oid, schema, name } = table;
    const all = await select<Attribute>(this.client, ATTRIBUTES, oid);
    const attributes = all.filter((each) => isPublished(table, each));
    const columns: ColumnDescription[] = [];
    for (const each of attributes) columns.push(await this.column(each, each, each.number));
    return {
      schema,
      name,
      columns,
      key: hasOmittedKey(all, columns) ? [] : keyOf(attributes),
      oid,
      ancestors: all[0]?.ancestors ?? [],
    };
  }

  /** The message has the columns at the time of the change. Since then, the table may have been altered or dropped. */
  async describeRelation(relation: Pgoutput.MessageRelation): Promise<TableDescription> {
    const { schema, name, keyColumns, replicaIdentity } = relation;
    const isFull = replicaIdentity === 'full';
    const oid = relation.relationOid >>> 0;
    const attributes = await this.attributesOf(oid, isFull);
    const current = keyOf(attributes);
    const identity = isFull ? [] : keyColumns;
    // A deferrable primary key is not a replica identity.
    const isCurrent =
      replicaIdentity === 'default' && identity.length > 0
        ? current.length === identity.length && current.every((each) => identity.includes(each))
        : current.length > 0 && current.every((each) => relation.columns.some((sent) => sent.name === each));
    const columns: ColumnDescription[] = [];
    for (const sent of relation.columns) {
      const named = attributes.find((each) => each.name === sent.name);
      const known = named?.typeOid === sent.typeOid >>> 0 ? named : undefined;
      columns.push(
        await this.column(
          sent,
          known ?? { isOptional: !identity.includes(sent.name), default: null },
          named?.number,
        ),
      );
    }
    const key = hasOmittedKey(attributes, columns) ? [] : isCurrent ? current : identity;
    return {
      schema,
      name,
      columns,
      key,
      oid,
      ancestors: attributes[0]?.ancestors ?? [],
      numbers: attributes.map(({ number }) => number),
      ...(!isFull && { identity }),
      ...(key === current && attributes[0]?.isKeyDeferrable && { isKeyDeferrable: true }),
      ...(isFull && attributes.length === 0 && columns.length > 0 && { isKeyUnknown: true }),
    };
  }

  private async attributesOf(oid: number, isFull: boolean): Promise<Attribute[]> {
    const attributes = await select<Attribute>(this.client, ATTRIBUTES, oid);
    if (!isFull) return attributes;
    if (attributes.length > 0) this.fullTables.set(oid, attributes);
    return this.fullTables.get(oid) ?? [];
  }

  private async column(
    { name, typeOid, typeMod }: Pick<Attribute, 'name' | 'typeOid' | 'typeMod'>,
    {
      isOptional,
      default: expression,
      isNondeterministic,
      computedFrom,
    }: Omit<ColumnDescription, 'name' | 'type'>,
    number: number | undefined,
  ): Promise<ColumnDescription> {
    const type = await this.type(typeOid >>> 0, typeMod);
    return {
      name,
      number,
      type,
      isOptional,
      default: expression,
      ...(isNondeterministic && { isNondeterministic }),
      ...(computedFrom && { computedFrom }),
    };
  }

  private async type(oid: number, modifier: number): Promise<ColumnType> {
    const row = this.types.get(oid) ?? (await select<TypeRow>(this.client, TYPE, oid))[0];
    // The type has been dropped since the change.
    if (row === undefined) return { name: 'text', modifier };
    const { name, labels } = row;
    // An enum can gain values.
    if (labels !== null) return { name, modifier, labels };
    this.types.set(oid, row);
    if (row.base !== 0) return this.type(row.base, row.modifier);
    if (row.element === 0) return { name, modifier };
    return { name, modifier, element: await this.type(row.element, modifier) };
  }
}
