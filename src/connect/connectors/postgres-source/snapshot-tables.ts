import { errorMessage } from '../../../base/error-message.ts';
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { SourceContext } from '../../core/connector.ts';
import { DataError } from '../../core/errors.ts';
import type { SourceRecord } from '../../core/record.ts';
import type { Catalog, CatalogTable } from './catalog.ts';
import { type CaptureConfig, qualified, takesSnapshots } from './config.ts';
import { insertBoundaries } from './insert-boundary.ts';
import { tableVersions } from './migrations.ts';
import { TableErrors } from './table-errors.ts';
import type { Origin, TextRow } from './table-events.ts';
import type { TracedTable } from './table-origins.ts';
import { type Chunk, isMigrating, scanTable, type WantedKey } from './table-scan.ts';
import type { TableStates } from './table-states.ts';

const MIGRATION_RETRY_MS = 1000;
const ERROR_RETRY_MS = 10_000;

const GAP =
  'The table was recreated, lost a partition or was not captured for a time, so copies of it may still have rows that were deleted. ' +
  'Empty the copies, and request a snapshot with snapshot.request.tables and snapshot.request.id.';

/** The captured tables, which of them wait for a snapshot, and their progress in the status. */
export class SnapshotTables {
  readonly states: TableStates;
  private readonly context: SourceContext;
  private readonly config: CaptureConfig;
  private readonly catalog: Catalog;
  private readonly errors: TableErrors;
  private tables = new Map<string, CatalogTable>();
  /** The pending tables. */
  private readonly queue = new Set<string>();
  /** A table can lose changes before `update` has listed it. */
  private readonly stopped = new Set<number>();
  private readonly retryAtMs = new Map<string, number>();

  constructor(states: TableStates, catalog: Catalog, config: CaptureConfig, context: SourceContext) {
    this.catalog = catalog;
    this.config = config;
    this.errors = new TableErrors(config, context);
    this.states = states;
    this.context = context;
  }

  get isComplete(): boolean {
    return this.queue.size === 0;
  }

  /** Returns the names of the known tables whose snapshot starts again. */
  update(
    tables: readonly TracedTable[],
    needsNoSnapshot: (table: TracedTable) => boolean = () => false,
  ): string[] {
    const hadGap = new Set([...this.tables.keys()].filter((name) => this.states.get(name)?.hasGap));
    const restarted = this.states.reconcile(
      tables,
      (table) => !this.stopped.delete(table.oid) && needsNoSnapshot(table),
    );
    const previous = this.tables;
    this.tables = new Map(tables.map((table) => [qualified(table), table]));
    for (const name of this.queue) if (!this.tables.has(name)) this.dequeue(name);
    for (const name of this.tables.keys()) {
      if (this.states.get(name)?.status === 'pending') this.queue.add(name);
      if (!previous.has(name) || hadGap.has(name) !== this.states.get(name)?.hasGap) this.reportGap(name);
    }
    return restarted;
  }

  /** Starts the snapshot of each table whose existing rows a migration has changed. Returns their oids. */
  async restartMigrated(client: PostgresClient): Promise<number[]> {
    const { config, states } = this;
    if (!takesSnapshots(config)) return [];
    const stored = (table: CatalogTable): string | undefined => states.get(qualified(table))?.fingerprint;
    const restarted: number[] = [];
    for (const { table, fingerprint, hasAlteredRows } of await tableVersions(
      client,
      config,
      [...this.tables.values()],
      stored,
    )) {
      const name = qualified(table);
      if (fingerprint !== stored(table)) states.update(name, { fingerprint });
      if (!hasAlteredRows) continue;
      this.context.log.info(`Taking a new snapshot of ${name}, because a migration has changed its rows`);
      this.restart(name);
      restarted.push(table.oid);
    }
    return restarted;
  }

  /** `hasGap` says that changes of the table have been lost. */
  restart(name: string, hasGap = false): void {
    this.states.restart(name);
    this.queue.add(name);
    if (hasGap) this.markGap(name);
  }

  markGap(name: string): void {
    if (this.states.get(name)?.hasGap) return;
    this.states.update(name, { hasGap: true });
    this.reportGap(name);
  }

  restartAll(hasGap: boolean): void {
    for (const name of this.tables.keys()) this.restart(name, hasGap);
  }

  /** A change of the table was dropped. Its snapshot is attempted until the table can be captured again. */
  stop(oid: number): void {
    this.stopped.add(oid);
    for (const [name, table] of this.tables) {
      if (table.oid !== oid) continue;
      this.restart(name, true);
    }
  }

  /** Continues the table's snapshot, or reads the rows with `keys`. */
  scan(
    client: PostgresClient,
    table: CatalogTable,
    keys?: readonly WantedKey[],
  ): AsyncGenerator<Chunk, void> {
    this.catalog.reserveTopic(table.oid, table, this.config);
    const { position, scope = [] } = this.states.get(qualified(table)) ?? {};
    return scanTable(client, table, keys === undefined ? { from: position, scope } : { keys }, this.config);
  }

  /** Gives the pending tables their boundaries. `isNewStream` replaces those that they have. No change may be streamed meanwhile. */
  async setBoundaries(client: PostgresClient, isNewStream = false): Promise<void> {
    const tables = [...this.queue].flatMap((name) =>
      isNewStream || this.states.get(name)?.boundary === undefined ? (this.tables.get(name) ?? []) : [],
    );
    if (tables.length === 0) return;
    const boundaries = await insertBoundaries(
      client,
      tables.map(({ oid }) => oid),
      this.config,
    );
    for (const table of tables)
      this.states.update(qualified(table), { boundary: boundaries.get(table.oid) ?? null });
  }

  /** The transaction id of the table's boundary, if that is still valid. `client` is in the chunk's transaction. */
  async boundaryOf(
    client: PostgresClient,
    { name, oid, isKeyUnique, table }: Chunk,
  ): Promise<number | undefined> {
    const boundary = this.states.get(name)?.boundary;
    if (!boundary || !isKeyUnique || table.isKeyDeferrable) return undefined;
    const current = (await insertBoundaries(client, [oid], this.config)).get(oid);
    return current?.version === boundary.version ? boundary.txId : undefined;
  }

  /** The pending tables that can be read now. */
  pending(): CatalogTable[] {
    const nowMs = this.context.env.clock.monotonicMs();
    return [...this.queue].flatMap((name) =>
      (this.retryAtMs.get(name) ?? 0) <= nowMs ? (this.tables.get(name) ?? []) : [],
    );
  }

  /** The table could not be read. The other tables continue. */
  postpone(table: CatalogTable, error: unknown): void {
    const name = qualified(table);
    if (error instanceof DataError) this.errors.stop(table, error);
    const delayMs = isMigrating(error) ? MIGRATION_RETRY_MS : ERROR_RETRY_MS;
    const message = `The snapshot of ${name} is waiting: ${errorMessage(error)}`;
    if (!this.retryAtMs.has(name)) this.context.log.warn(message);
    this.retryAtMs.set(name, this.context.env.clock.monotonicMs() + delayMs);
    if (!(error instanceof DataError)) this.context.progress.of(name).failed(message);
  }

  /** Returns no event for a row that is skipped because it cannot be converted. */
  read({ table, events }: Chunk, row: TextRow, origin: Origin): SourceRecord[] {
    return this.errors.attempt(table, () => [events.read(row, origin)]) ?? [];
  }

  /** The chunk's rows have been emitted. */
  advance({ name, rows: { length }, end, isLast, estimate }: Chunk): void {
    const state = this.states.get(name);
    if (state?.status !== 'pending') return;
    const rows = state.rows + length;
    const progress = this.context.progress.of(name);
    this.retryAtMs.delete(name);
    progress.succeeded();
    if (!isLast || state.movedKeys.length > 0) {
      this.states.update(name, { rows, position: end ?? state.position });
      progress.setLag(Math.max(1, (estimate ?? 0) - rows));
      return;
    }
    this.states.update(name, {
      rows,
      position: undefined,
      scope: [],
      boundary: undefined,
      unconfirmedKeys: undefined,
      status: 'done',
    });
    this.dequeue(name);
    this.context.log.info(`The snapshot of ${name} is complete with ${rows} rows`);
  }

  /** Adds the changed states to the poll's Kafka transaction. Returns true if there are any. */
  save(): boolean {
    const changes = this.states.takeChanges();
    for (const change of changes) this.context.advance(change);
    return changes.length > 0;
  }

  /** The notice has its own entry in the status, because the table's entry recovers with its next change. */
  private reportGap(name: string): void {
    const progress = this.context.progress.of(`${name} (deleted rows)`);
    if (this.states.get(name)?.hasGap) {
      progress.failed(GAP);
      this.context.log.warn(`${name}: ${GAP}`);
    } else progress.remove();
  }

  private dequeue(name: string): void {
    const progress = this.context.progress.of(name);
    this.queue.delete(name);
    if (this.retryAtMs.delete(name)) progress.remove();
    else progress.setLag(undefined);
  }
}
