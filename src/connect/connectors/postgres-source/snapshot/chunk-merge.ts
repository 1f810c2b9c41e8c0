import type { TableDescription, TextRow } from '../tables/table-events.ts';

/** The transactions that a query sees, from `pg_current_snapshot()`. */
export class Visibility {
  /** The first transaction that had not finished, with its epoch. */
  readonly nextTxId: number;
  private readonly limit: number;
  private readonly running: ReadonlySet<number>;

  /** A standby does not list the running transactions, so only those before the oldest are known to be visible. */
  constructor(snapshot: string, isStandby = false) {
    const [xmin = '', xmax = '', running = ''] = snapshot.split(':');
    const withoutEpoch = (id: string): number => Number(BigInt.asUintN(32, BigInt(id)));
    this.nextTxId = Number(xmax);
    this.limit = withoutEpoch(isStandby ? xmin : xmax);
    this.running = new Set(running.split(',').filter(Boolean).map(withoutEpoch));
  }

  sees(txId: number): boolean {
    return precedes(txId, this.limit) && !this.running.has(txId);
  }

  /** Whether a committed transaction is so old that its id has wrapped around, and seems to be far in the future. */
  hasWrapped(txId: number): boolean {
    return ((txId - this.nextTxId) | 0) > MAX_RUNNING_AHEAD;
  }
}

/** More than the ids that can be assigned after that of the last finished transaction. */
const MAX_RUNNING_AHEAD = 10_000_000;

/** Transaction ids have 32 bits and wrap around. */
export const precedes = (a: number, b: number): boolean => ((a - b) | 0) < 0;

export interface ChunkRow {
  readonly values: TextRow;
  /** The transaction or subtransaction that wrote this version of the row. */
  readonly xmin: number;
}

export interface MergedRow extends ChunkRow {
  /** Set if the stream has sent the row's insert. With `stale`, the topic lacks its current values. */
  readonly streamed?: 'current' | 'stale' | undefined;
}

export interface MergedChunk {
  readonly oid: number;
  readonly table: TableDescription;
  /** Whether the table's key identifies a row. */
  readonly isKeyUnique: boolean;
  readonly visibility: Visibility;
  readonly rows: readonly ChunkRow[];
}

/** A change from the replication stream. A truncation has neither row. */
export interface StreamedChange {
  readonly oid: number;
  readonly table: TableDescription;
  readonly txId: number;
  readonly operation: 'insert' | 'update' | 'delete' | 'truncate';
  readonly old: TextRow | null;
  readonly row: TextRow | null;
  /** It removes a deferrable key that another row may have. */
  readonly isKeyReused?: boolean;
  /** Set for the first change of each partition whose changes are published under the table's name. */
  readonly partitionOid?: number | undefined;
}

/** The inserts of one table that were streamed, by the rows' identity. */
interface Inserts {
  /** The table's name and the columns of the identity. */
  readonly columns: string;
  readonly rows: Map<string, Insert>;
  bytes: number;
}

interface Insert {
  count: number;
  readonly txId: number;
  /** The row as the streamed changes have left it. */
  readonly values: Record<string, string | null | undefined>;
  bytes: number;
}

const MAX_INSERT_BYTES = 16 << 20;
const INSERT_OVERHEAD_BYTES = 80;
/** More than the connections of a server, each of which can have one commit that is not visible yet. */
const MAX_RECENT_TRANSACTIONS = 20_000;

const identityColumns = (table: TableDescription): readonly string[] =>
  table.key.length > 0 ? table.key : table.columns.map(({ name }) => name);

const insertColumns = (table: TableDescription): string =>
  `${table.schema}.${table.name} ${identityColumns(table)}`;

/** Undefined if a value was not sent. */
function identityOf(columns: readonly string[], row: TextRow, old?: TextRow | null): string | undefined {
  const values = columns.map((name) => (row[name] === undefined ? old?.[name] : row[name]));
  return values.includes(undefined) ? undefined : JSON.stringify(values);
}

const isWhole = (row: TextRow | null): boolean => row !== null && !Object.values(row).includes(undefined);

/** All values identify a row without a key, so an update is a delete and an insert. It has them only with REPLICA IDENTITY FULL. */
const replacesRow = ({ operation, table }: StreamedChange): boolean =>
  operation === 'update' && table.key.length === 0 && table.identity === undefined;

/** Whether the topic gets the change as a whole new row. */
const sendsNewRow = (change: StreamedChange, isEmitted: boolean): boolean =>
  isEmitted && (change.operation === 'insert' || replacesRow(change)) && isWhole(change.row);

/** Whether the change writes a row version that the topic does not get as a whole new row. */
export const endsBoundary = (change: StreamedChange, isEmitted: boolean): boolean =>
  change.row !== null && !sendsNewRow(change, isEmitted);

const shapeOf = ({ name, key, columns }: TableDescription): string =>
  JSON.stringify([name, key, columns.map((column) => [column.name, column.type.name, column.type.modifier])]);

/**
 * Orders the rows of a snapshot chunk among the streamed changes. A row is held until the stream has passed the position at
 * which it was read, or until just before a change of it that the chunk did not see. So it never replaces a newer version.
 * No change is dropped. A row that the stream has inserted is recognized if it is remembered or its `xmin` shows that.
 */
export class ChunkMerge {
  private readonly inserts = new Map<number, Inserts>();
  private insertBytes = 0;
  private recent: number[] = [];
  private chunk: MergedChunk | undefined;
  /** The chunk's rows from this transaction on are inserts that the stream has. */
  private boundaryTxId: number | undefined;
  private held = new Map<string, ChunkRow[]>();
  /** The stream's description of the table, once it is known to match the chunk's. */
  private matching: TableDescription | undefined;

  /** Call it for each transaction in the stream. */
  noteTransaction(txId: number): void {
    if (this.recent.at(-1) === txId) return;
    if (this.recent.push(txId) >= 2 * MAX_RECENT_TRANSACTIONS)
      this.recent = this.recent.slice(MAX_RECENT_TRANSACTIONS);
  }

  /** A commit reaches the log before it becomes visible, with synchronous replication long before. */
  seesStream(visibility: Visibility): boolean {
    this.recent = this.recent.filter((txId) => !visibility.sees(txId) && !visibility.hasWrapped(txId));
    return this.recent.length === 0;
  }

  /** The chunk must see all that has been streamed. */
  hold(chunk: MergedChunk, boundaryTxId?: number): void {
    this.boundaryTxId = boundaryTxId;
    const columns = identityColumns(chunk.table);
    this.chunk = chunk;
    this.matching = undefined;
    this.held = new Map();
    for (const row of chunk.rows) {
      const identity = identityOf(columns, row.values) ?? '';
      const same = this.held.get(identity);
      if (same === undefined) this.held.set(identity, [row]);
      else same.push(row);
    }
  }

  /** Returns the held rows that must precede a change of a table whose snapshot is not complete. */
  before(change: StreamedChange, isEmitted: boolean): MergedRow[] {
    const columns = identityColumns(change.table);
    const { old, row } = change;
    const from = old === null ? null : identityOf(columns, old);
    const to = row === null ? null : identityOf(columns, row, old);
    const rows = this.overtaken(change, [from, to]);
    if (change.operation === 'truncate' || from === undefined) this.forget(change.oid);
    else if (from !== null && (from !== to || replacesRow(change))) this.takeInsert(change.oid, from);
    if (change.operation === 'update' && isEmitted && to) this.updateInsert(change, to);
    if (change.oid === this.chunk?.oid && endsBoundary(change, isEmitted)) this.boundaryTxId = undefined;
    if (sendsNewRow(change, isEmitted) && to && !change.table.isKeyDeferrable)
      this.addInsert(change, insertColumns(change.table), to);
    return rows;
  }

  /** Whether the row is known to be as its streamed insert and updates have left it. */
  hasStreamed({ oid, table }: Pick<MergedChunk, 'oid' | 'table'>, row: TextRow): boolean {
    const insert = this.inserts.get(oid)?.rows.get(identityOf(identityColumns(table), row) ?? '');
    return Object.entries(row).every(([name, value]) => insert?.values[name] === value);
  }

  /** Returns the remaining rows. */
  release(): MergedRow[] {
    const rows = this.take([...this.held.keys()]);
    this.discard();
    return rows;
  }

  discard(): void {
    this.chunk = undefined;
    this.held.clear();
  }

  /** Call it when the table's snapshot is complete, or when its streamed inserts no longer show that a row is current. */
  forget(oid: number): void {
    this.insertBytes -= this.inserts.get(oid)?.bytes ?? 0;
    this.inserts.delete(oid);
  }

  private overtaken(change: StreamedChange, identities: readonly (string | null | undefined)[]): MergedRow[] {
    const { chunk } = this;
    if (chunk?.oid !== change.oid || this.held.size === 0 || chunk.visibility.sees(change.txId)) return [];
    if (this.matching !== change.table && shapeOf(change.table) === shapeOf(chunk.table))
      this.matching = change.table;
    const isIdentified =
      this.matching === change.table &&
      change.operation !== 'truncate' &&
      !identities.includes(undefined) &&
      (chunk.isKeyUnique || change.operation === 'insert');
    // The stream may still have updates of other rows that the chunk saw. Without a key, those are new rows.
    if (!isIdentified && chunk.isKeyUnique) this.boundaryTxId = undefined;
    return this.take(isIdentified ? identities.flatMap((each) => each ?? []) : [...this.held.keys()]);
  }

  private take(identities: readonly string[]): MergedRow[] {
    const rows: MergedRow[] = [];
    for (const identity of identities) {
      for (const row of this.held.get(identity) ?? []) {
        const remembered = this.compareWithInsert(identity, row);
        const isAfterBoundary = row.xmin >= (this.boundaryTxId ?? Number.POSITIVE_INFINITY);
        rows.push({ ...row, streamed: isAfterBoundary ? 'current' : remembered });
      }
      this.held.delete(identity);
    }
    return rows;
  }

  private compareWithInsert(identity: string, row: ChunkRow): MergedRow['streamed'] {
    const { chunk } = this;
    const inserts = chunk && this.inserts.get(chunk.oid);
    const insert = inserts?.rows.get(identity);
    if (!chunk || !insert || inserts?.columns !== insertColumns(chunk.table)) return undefined;
    // Without a key, an older row can have the same values.
    if (!chunk.isKeyUnique && (chunk.table.key.length > 0 || precedes(row.xmin, insert.txId)))
      return undefined;
    // Migrations, and updates from before the table joined the publication, are not streamed.
    const isCurrent = this.hasStreamed(chunk, row.values);
    this.takeInsert(chunk.oid, identity);
    return isCurrent ? 'current' : 'stale';
  }

  private addInsert({ oid, txId, row }: StreamedChange, columns: string, identity: string): void {
    if (this.inserts.get(oid)?.columns !== columns) {
      this.forget(oid);
      this.inserts.set(oid, { columns, rows: new Map(), bytes: 0 });
    }
    const inserts = this.inserts.get(oid) as Inserts;
    const known = inserts.rows.get(identity);
    if (known !== undefined) {
      known.count++;
      Object.assign(known.values, row);
    } else if (this.insertBytes < MAX_INSERT_BYTES) {
      const bytes = INSERT_OVERHEAD_BYTES + identity.length + Object.values(row ?? {}).join().length;
      inserts.rows.set(identity, { count: 1, txId, values: { ...row }, bytes });
      this.account(inserts, bytes);
    }
  }

  private updateInsert({ oid, row }: StreamedChange, identity: string): void {
    const inserts = this.inserts.get(oid);
    const insert = inserts?.rows.get(identity);
    if (inserts === undefined || insert === undefined) return;
    for (const [name, value] of Object.entries(row ?? {})) {
      if (value === undefined) continue;
      const growth = (value?.length ?? 0) - (insert.values[name]?.length ?? 0);
      insert.values[name] = value;
      insert.bytes += growth;
      this.account(inserts, growth);
    }
    if (this.insertBytes > 2 * MAX_INSERT_BYTES) this.takeInsert(oid, identity);
  }

  private takeInsert(oid: number, identity: string): void {
    const inserts = this.inserts.get(oid);
    const insert = inserts?.rows.get(identity);
    if (inserts === undefined || insert === undefined || --insert.count > 0) return;
    inserts.rows.delete(identity);
    this.account(inserts, -insert.bytes);
  }

  private account(inserts: Inserts, bytes: number): void {
    inserts.bytes += bytes;
    this.insertBytes += bytes;
  }
}
