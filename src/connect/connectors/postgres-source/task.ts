import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { SourceContext, SourceTask } from '../../core/connector.ts';
import { RetriableError } from '../../core/errors.ts';
import type { SourcePosition, SourceRecord } from '../../core/record.ts';
import { causeOf, isTransient } from '../postgres/connection.ts';
import { Catalog } from './catalog.ts';
import { reportUnusedColumnFilters } from './column-filters.ts';
import type { CaptureConfig } from './config.ts';
import { Database } from './database.ts';
import { sourcePartition } from './envelope.ts';
import { checkHistory } from './history.ts';
import { offsetOf, type Position, positionOf } from './position.ts';
import { preparePublication } from './publication.ts';
import { Replication } from './replication.ts';
import { serverProblems } from './server.ts';
import { checkSlot, createSlot } from './slot.ts';
import { Snapshot } from './snapshot.ts';
import { Stream } from './stream.ts';
import { TableErrors } from './table-errors.ts';

/** Takes the snapshot unless the offset shows a finished one, and then streams from the snapshot's LSN. */
export class CaptureTask implements SourceTask {
  private readonly config: CaptureConfig;
  private readonly context: SourceContext;
  private readonly database: Database;
  private sql: PostgresClient | undefined;
  private catalog: Catalog | undefined;
  private position: Position | undefined;
  private snapshot: Snapshot | undefined;
  private stream: Stream | undefined;

  constructor(config: CaptureConfig, context: SourceContext) {
    this.config = config;
    this.context = context;
    this.database = new Database(config, context);
    this.position = positionOf(context.offset(sourcePartition(config)));
  }

  async open(): Promise<this> {
    // Creating a slot waits for all open transactions, and the snapshot waits for locks.
    this.context.signal.addEventListener('abort', this.close);
    try {
      await this.prepare();
      return this;
    } catch (error) {
      this.close();
      throw this.explained(error);
    }
  }

  async poll(signal: AbortSignal): Promise<SourceRecord[]> {
    try {
      if (this.snapshot !== undefined) return await this.pollSnapshot(this.snapshot, signal);
      if (this.config.snapshotMode !== 'initial_only') {
        this.stream ??= await this.startStream();
        return await this.stream.poll(signal);
      }
      this.database.close();
      if (!signal.aborted)
        await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
      return [];
    } catch (error) {
      if (this.context.signal.aborted) return [];
      throw this.explained(error);
    }
  }

  skipped(record: SourceRecord, error: unknown): void {
    new TableErrors(this.config, this.context).skippedEvent(record, error);
  }

  committed({ sourceOffset }: SourcePosition): void {
    const position = positionOf(sourceOffset);
    if (position !== undefined) this.stream?.replication.confirm(position.commitLsn);
  }

  readonly close = (): void => {
    this.context.signal.removeEventListener('abort', this.close);
    this.stream?.close();
    this.database.close();
  };

  private explained(cause: unknown): unknown {
    if (!isTransient(cause)) return cause;
    const { databaseHostname, databasePort } = this.config;
    return new RetriableError(`PostgreSQL at ${databaseHostname}:${databasePort}: ${causeOf(cause)}`, {
      cause,
    });
  }

  private async prepare(): Promise<void> {
    const { config, database } = this;
    const streams = config.snapshotMode !== 'initial_only';
    if (!streams && this.position !== undefined) return;
    const sql = await database.connect('sql');
    this.sql = sql;
    const problems = await serverProblems(sql, config);
    if (problems.length > 0) throw new Error(problems.map(({ message }) => message).join(' '));
    await reportUnusedColumnFilters(sql, config, this.context);
    // pgoutput fails on changes from before the publication, so it must be older than the slot.
    await preparePublication(sql, config, this.context.log);
    this.catalog = new Catalog(sql);
    await this.catalog.load(config);
    const replication = await database.connect('replication');
    const server = await checkHistory(replication, this.position);
    const confirmed = streams ? await checkSlot(sql, config, this.position?.commitLsn) : undefined;
    if (this.position !== undefined) return database.release(replication);
    const takesSnapshot = config.snapshotMode.startsWith('initial');
    if (confirmed !== undefined && !takesSnapshot) {
      this.position = { commitLsn: confirmed, server };
      return database.release(replication);
    }
    // Only a new slot exports a snapshot. An existing slot is kept, and later streams from a temporary slot's LSN.
    const slot = await createSlot(
      replication,
      streams && confirmed === undefined ? config.slotName : undefined,
    );
    this.position = { commitLsn: slot.lsn, server };
    if (takesSnapshot) {
      this.snapshot = new Snapshot(sql, slot.lsn, config, this.context);
      await this.snapshot.start(slot.snapshot);
    }
    database.release(replication);
  }

  private async pollSnapshot(snapshot: Snapshot, signal: AbortSignal): Promise<SourceRecord[]> {
    const { config, context, position } = this;
    const events = await snapshot.poll(signal);
    if (snapshot.isDone && position !== undefined) {
      this.snapshot = undefined;
      // Empty tables have no event to carry the offset.
      context.advance({ sourcePartition: sourcePartition(config), sourceOffset: offsetOf(position) });
    } else if (config.snapshotSingleTransaction) {
      context.keepTransactionOpen();
    }
    return events;
  }

  private async startStream(): Promise<Stream> {
    const { config, sql, catalog, position } = this;
    if (sql === undefined || catalog === undefined || position === undefined)
      throw new Error('the task is not open');
    const client = await this.database.connect('replication');
    const server = await checkHistory(client, position);
    const replication = new Replication(client, this.context.env);
    await replication.start(config, position.commitLsn);
    // Until now, another client could advance the slot.
    await checkSlot(sql, config, position.commitLsn, { isAcquired: true });
    this.context.signal.throwIfAborted();
    return new Stream({ sql, catalog, replication }, { ...position, server }, config, this.context);
  }
}
