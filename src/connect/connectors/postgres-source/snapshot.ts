import { type PostgresClient, streamRows } from '../../../env/node/postgres-driver.ts';
import type { SourceContext } from '../../core/connector.ts';
import { RetriableError } from '../../core/errors.ts';
import type { SourceRecord } from '../../core/record.ts';
import { quoteIdentifier } from '../postgres/connection.ts';
import { Catalog, type CatalogTable, capturedTables } from './catalog.ts';
import { type CaptureConfig, TRANSACTION_TIMEOUT } from './config.ts';
import { quoteTable, select } from './database.ts';
import { Inbox } from './inbox.ts';
import { offsetOf, unfinishedSnapshotOffset } from './position.ts';
import { TableErrors } from './table-errors.ts';
import { TableEvents, type TextRow } from './table-events.ts';

/** TRUNCATE and table rewrites ignore snapshots, so one between the snapshot and the locks would hide rows. */
const REWRITTEN = `
  SELECT relname FROM pg_locks JOIN pg_class c ON c.oid = relation
  WHERE pid = pg_backend_pid() AND relkind = 'r' AND c.oid >= 16384
    AND relfilenode IS DISTINCT FROM pg_relation_filenode(c.oid)`;

const PROGRESS_INTERVAL_MS = 10_000;

export interface SnapshotRow {
  readonly table: TableEvents;
  readonly row: TextRow;
}

/** The value of `source.snapshot` for a row between two others. */
export function snapshotMarker(
  previous: SnapshotRow | undefined,
  { table }: SnapshotRow,
  next: SnapshotRow | undefined,
): string {
  if (next === undefined) return 'last';
  if (previous === undefined) return 'first';
  if (next.table !== table) return 'last_in_data_collection';
  return previous.table === table ? 'true' : 'first_in_data_collection';
}

/** Reads the captured tables as they were at `lsn`. */
export class Snapshot {
  isDone = false;
  private readonly client: PostgresClient;
  private readonly config: CaptureConfig;
  private readonly context: SourceContext;
  private readonly lsn: bigint;
  /** Undefined ends the snapshot. */
  private readonly inbox: Inbox<SnapshotRow | undefined>;
  private readonly errors: TableErrors;
  private txId = 0;
  private timeUs = 0;
  private previous: SnapshotRow | undefined;
  /** A row's event depends on the next row. */
  private current: SnapshotRow | undefined;
  private rows = 0;
  private startedAtMs = 0;
  private reportedAtMs = 0;

  constructor(client: PostgresClient, lsn: bigint, config: CaptureConfig, context: SourceContext) {
    this.client = client;
    this.lsn = lsn;
    this.config = config;
    this.context = context;
    this.errors = new TableErrors(config, context);
    this.inbox = new Inbox(client);
  }

  /** `exported` names the snapshot that a new slot exported. */
  async start(exported: string): Promise<void> {
    const { client } = this;
    await client.query(
      `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT ${client.escapeLiteral(exported)}`,
    );
    const tables = (await capturedTables(client, this.config)).filter((table) => table.published !== null);
    if (tables.length > 0)
      await client.query(`LOCK ${tables.map(relationOf).join(', ')} IN ACCESS SHARE MODE`);
    const [rewritten] = await select<{ relname: string }>(client, REWRITTEN);
    if (rewritten)
      throw new RetriableError(`The table ${rewritten.relname} was rewritten as the snapshot began.`);
    const [started] = await select<{ id: string }>(
      client,
      'SELECT txid_snapshot_xmax(txid_current_snapshot()) AS id',
    );
    this.txId = Number(started?.id);
    this.timeUs = this.context.env.clock.nowMs() * 1000;
    this.startedAtMs = this.context.env.clock.monotonicMs();
    this.reportedAtMs = this.startedAtMs;
    this.context.log.info(`Starting a snapshot of ${tables.length} tables`);
    this.read(tables).catch((error: unknown) => this.inbox.fail(error));
  }

  async poll(signal: AbortSignal): Promise<SourceRecord[]> {
    const { lsn, txId, timeUs, context } = this;
    const rows = await this.inbox.take(this.config.maxBatchSize, signal);
    const nowMs = context.env.clock.nowMs();
    const unfinished = unfinishedSnapshotOffset(lsn);
    const events: SourceRecord[] = [];
    for (const next of rows) {
      const { previous, current } = this;
      if (current !== undefined) {
        const offset = next === undefined ? offsetOf({ commitLsn: lsn }) : unfinished;
        const snapshot = snapshotMarker(previous, current, next);
        const origin = { offset, lsn, lastCommitLsn: undefined, txId, timeUs, snapshot, nowMs };
        const event = this.errors.attempt(current.table.table, () => current.table.read(current.row, origin));
        if (event !== undefined) events.push(event);
        if (next?.table !== current.table) this.errors.succeeded(current.table.table);
      }
      this.previous = current;
      this.current = next;
      this.isDone = next === undefined;
    }
    this.rows += events.length;
    if (this.config.snapshotSingleTransaction) this.checkDuration();
    const elapsedMs = context.env.clock.monotonicMs() - this.reportedAtMs;
    if (this.isDone || elapsedMs >= PROGRESS_INTERVAL_MS) {
      this.reportedAtMs += elapsedMs;
      context.log.info(`The snapshot has read ${this.isDone ? 'all ' : ''}${this.rows} rows`);
    }
    return events;
  }

  /** Fails before the broker aborts the transaction, after which the task would repeat the snapshot forever. */
  private checkDuration(): void {
    const { env, settings } = this.context;
    const { key, defaultMs } = TRANSACTION_TIMEOUT;
    const timeoutMs = Number(settings[key] ?? defaultMs);
    if (this.isDone || env.clock.monotonicMs() - this.startedAtMs < 0.9 * timeoutMs) return;
    throw new Error(
      `The snapshot does not fit in one Kafka transaction of ${timeoutMs} ms, and was stopped after ${this.rows} rows. ` +
        `Raise ${key} and the brokers' transaction.max.timeout.ms, or set snapshot.single.transaction=false.`,
    );
  }

  private async read(tables: readonly CatalogTable[]): Promise<void> {
    const { client, config, inbox } = this;
    const catalog = new Catalog(client);
    await catalog.load(config);
    for (const each of tables) {
      let table: TableEvents;
      try {
        catalog.reserveTopic(each.oid, each, config);
        table = new TableEvents(await catalog.describeTable(each), config);
      } catch (error) {
        this.errors.stop(each, error);
        continue;
      }
      const names = table.columnNames;
      const add = (values: readonly (string | null)[]): void => {
        const row: Record<string, string | null | undefined> = Object.create(null);
        let bytes = 0;
        names.forEach((name, index) => {
          row[name] = values[index];
          bytes += values[index]?.length ?? 0;
        });
        inbox.add({ table, row }, bytes);
      };
      await client.query(
        `DECLARE captured NO SCROLL CURSOR FOR SELECT ${names.map(quoteIdentifier).join(', ')}
         FROM ${relationOf(each)} WHERE ${each.published?.rowfilter ?? 'true'}`,
      );
      let count: number;
      do count = await streamRows(client, `FETCH ${config.snapshotFetchSize} FROM captured`, add);
      while (count === config.snapshotFetchSize);
      await client.query('CLOSE captured');
    }
    await client.query('COMMIT');
    inbox.add(undefined, 0);
  }
}

/** Tables that inherit from another are captured under their own names. */
function relationOf(table: CatalogTable): string {
  return `${table.isPartitioned ? '' : 'ONLY '}${quoteTable(table)}`;
}
