import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { SourceContext } from '../../core/connector.ts';
import type { SourceRecord } from '../../core/record.ts';
import { isTransient } from '../postgres/connection.ts';
import type { CatalogTable } from './catalog.ts';
import { ChunkMerge, endsBoundary, type StreamedChange } from './chunk-merge.ts';
import { type CaptureConfig, qualified } from './config.ts';
import type { Database } from './database.ts';
import { JoiningTables } from './joining-tables.ts';
import { formatLsn, offsetOf } from './position.ts';
import type { SnapshotTables } from './snapshot-tables.ts';
import type { Origin, TextRow } from './table-events.ts';
import type { TracedTable } from './table-origins.ts';
import { beginScans, type Chunk, isMigrating, type View } from './table-scan.ts';

/**
 * The stream ends at the last whole record that is flushed, and an idle server flushes the rest only after a commit. Taking a
 * transaction id writes a commit record, needs no privilege and does not wait for a synchronous standby.
 */
const REQUEST_FLUSH = `SELECT pg_current_xact_id() WHERE CASE WHEN pg_is_in_recovery() THEN false ELSE pg_current_wal_flush_lsn() < $1 END`;
const VISIBILITY_ATTEMPTS = 20;
/** With more, the table is read again from its first row. */
const MAX_MOVED_KEYS = 1000;

interface Held {
  readonly chunk: Chunk;
  readonly view: View;
  readonly timeUs: number;
  /** How many of the table's moved keys the chunk covers. Zero for a chunk of the scan. */
  readonly movedKeys: number;
  /** The chunk stands for a lookup of the keys of a joining table. */
  readonly isLookup: boolean;
}

/** Reads the pending tables beside the stream, one chunk at a time, each in a short transaction. */
export class IncrementalSnapshot {
  private readonly tables: SnapshotTables;
  private readonly database: Database;
  private readonly context: SourceContext;
  private readonly merge = new ChunkMerge();
  private readonly joining: JoiningTables;
  private client: PostgresClient | undefined;
  private held: Held | undefined;
  private hasReadKeys = false;
  private captured: readonly TracedTable[] | undefined;

  constructor(tables: SnapshotTables, database: Database, config: CaptureConfig, context: SourceContext) {
    this.joining = new JoiningTables(tables, config, context);
    this.tables = tables;
    this.database = database;
    this.context = context;
  }

  /** Whether `prepare` has something to do without further messages from the stream. */
  get hasWork(): boolean {
    if (this.captured !== undefined) return true;
    return this.held === undefined && this.tables.pending().length > 0;
  }

  /** Whether `release` would return the chunk. */
  isReleasable(commitLsn: bigint): boolean {
    return this.held !== undefined && commitLsn >= this.held.view.lsn;
  }

  /** Adds the tables' changed states to the poll's Kafka transaction. Returns true if there are any. */
  save(): boolean {
    this.joining.save();
    return this.tables.save();
  }

  /** The tables that are captured now. They take effect in the next `prepare`. */
  setTables(tables: readonly TracedTable[]): void {
    this.captured = tables;
  }

  noteTransaction(txId: number): void {
    this.merge.noteTransaction(txId);
  }

  stopTable(oid: number): void {
    this.tables.stop(oid);
    this.discard(oid);
  }

  /** Reads the next chunk. No change may be streamed meanwhile. `sql` reads the catalog. */
  async prepare(sql: PostgresClient): Promise<void> {
    await this.updateTables(sql);
    await this.tables.setBoundaries(sql);
    if (this.held !== undefined) return;
    const pending = this.tables.pending();
    const table = pending.find((each) => this.joining.has(qualified(each))) ?? pending[0];
    if (table === undefined) {
      if (this.client !== undefined && this.tables.isComplete) {
        this.database.release(this.client);
        this.client = undefined;
      }
      return;
    }
    this.client ??= await this.database.connect('sql');
    try {
      await this.readChunk(this.client, table);
    } catch (error) {
      if (isTransient(error) && !isMigrating(error)) throw error;
      this.tables.postpone(table, error);
    }
    await this.client.query('ROLLBACK');
    await this.requestFlush(this.client);
  }

  /** Returns the events that must precede a change. */
  before(change: StreamedChange, isEmitted: boolean, commitLsn: bigint): SourceRecord[] {
    const { held } = this;
    this.merge.noteTransaction(change.txId);
    this.joining.note(change);
    const state = this.tables.states.get(qualified(change.table));
    const isKnown = state?.oid === change.oid;
    if (isKnown && state.status !== 'pending' && held?.chunk.oid !== change.oid) return [];
    const rows = this.merge.before(change, isEmitted);
    const events = held === undefined ? [] : this.eventsOf(held, rows, commitLsn);
    if (isKnown && state.boundary && endsBoundary(change, isEmitted))
      this.tables.states.update(qualified(change.table), { boundary: null });
    if (isKnown) this.noteMovedKey(change);
    return events;
  }

  /** Returns the rest of the chunk if the stream has passed it. */
  release(commitLsn: bigint): SourceRecord[] {
    const { held, tables } = this;
    if (held === undefined || !this.isReleasable(commitLsn)) return [];
    const { name, oid } = held.chunk;
    const events = this.eventsOf(held, this.merge.release(), commitLsn);
    this.held = undefined;
    if (held.isLookup)
      return this.joining.finishLookup(held.chunk, { ...this.originOf(held, commitLsn), snapshot: 'false' });
    if (held.movedKeys === 0) tables.advance(held.chunk);
    else
      tables.states.update(name, {
        movedKeys: tables.states.get(name)?.movedKeys.slice(held.movedKeys) ?? [],
      });
    if (tables.states.get(name)?.status !== 'pending') this.merge.forget(oid);
    return events;
  }

  private async updateTables(sql: PostgresClient): Promise<void> {
    const { captured, held } = this;
    if (captured === undefined) return;
    this.captured = undefined;
    const known = captured.filter((table) => this.tables.states.get(qualified(table))?.oid === table.oid);
    const restarted = new Set(this.tables.update(captured, (table) => table.isPublishedSinceCreation));
    for (const table of captured) {
      const state = this.tables.states.get(qualified(table));
      if (state?.status === 'done') this.merge.forget(table.oid);
      if (state?.status === 'done' || restarted.has(qualified(table))) this.joining.reset(qualified(table));
    }
    for (const table of known) if (restarted.has(qualified(table))) this.discard(table.oid);
    for (const oid of await this.tables.restartMigrated(sql)) this.discard(oid);
    await this.joining.checkStatistics(sql, captured);
    if (held === undefined) return;
    const { name, oid } = held.chunk;
    if (!captured.some((table) => table.oid === oid && qualified(table) === name)) this.discard(oid);
  }

  private discard(oid: number): void {
    this.merge.forget(oid);
    if (this.held?.chunk.oid !== oid) return;
    this.merge.release();
    this.held = undefined;
  }

  private async readChunk(client: PostgresClient, table: CatalogTable): Promise<void> {
    const { clock, timers } = this.context.env;
    const isLookup = this.joining.has(qualified(table));
    if (isLookup) await this.joining.awaitWriters(client, table);
    let view = await beginScans(client);
    for (let attempt = 1; !this.merge.seesStream(view.visibility); attempt++) {
      if (attempt === VISIBILITY_ATTEMPTS)
        throw new Error(
          'A committed transaction is not visible yet. It may be waiting for a synchronous standby.',
        );
      await client.query('ROLLBACK');
      await new Promise<void>((resolve) => timers.after(attempt, resolve));
      view = await beginScans(client);
    }
    const keys = this.tables.states.get(qualified(table))?.movedKeys ?? [];
    // Moved keys and the scan take turns, so that neither waits without end.
    const readsKeys = !isLookup && keys.length > 0 && !this.hasReadKeys;
    this.hasReadKeys = readsKeys;
    const chunk = isLookup
      ? await this.joining.lookUp(client, table)
      : (await this.tables.scan(client, table, readsKeys ? keys : undefined).next()).value;
    if (!chunk) return;
    // The moved rows do not fit in one chunk.
    if (readsKeys && !chunk.isLast) return this.tables.restart(chunk.name);
    this.merge.hold({ ...chunk, visibility: view.visibility }, await this.tables.boundaryOf(client, chunk));
    this.held = {
      chunk,
      view,
      timeUs: clock.nowMs() * 1000,
      movedKeys: readsKeys ? keys.length : 0,
      isLookup,
    };
  }

  private async requestFlush(client: PostgresClient): Promise<void> {
    if (this.held !== undefined) await client.query(REQUEST_FLUSH, [formatLsn(this.held.view.lsn)]);
  }

  /** A row that moves into the part that has been read would otherwise never get its TOAST values. */
  private noteMovedKey({ oid, table, old, row }: StreamedChange): void {
    if (old === null || row === null) return;
    const value = (column: string): string | null | undefined =>
      row[column] === undefined ? old[column] : row[column];
    if (table.key.every((column) => old[column] === value(column))) return;
    if (table.columns.every(({ name }) => value(name) !== undefined)) return;
    const name = qualified(table);
    const movedKeys = [
      ...(this.tables.states.get(name)?.movedKeys ?? []),
      table.key.map((each) => `${value(each)}`),
    ];
    if (movedKeys.length <= MAX_MOVED_KEYS) this.tables.states.update(name, { movedKeys });
    else {
      this.discard(oid);
      this.tables.restart(name);
    }
  }

  private eventsOf(held: Held, rows: readonly TextRow[], commitLsn: bigint): SourceRecord[] {
    if (rows.length === 0) return [];
    const origin = this.originOf(held, commitLsn);
    return rows.flatMap((row) => this.tables.read(held.chunk, row, origin));
  }

  private originOf({ view, timeUs }: Held, commitLsn: bigint): Origin {
    return {
      // The poll ends with the exact offset.
      offset: offsetOf({ commitLsn }),
      lsn: commitLsn,
      lastCommitLsn: commitLsn,
      txId: view.visibility.nextTxId,
      timeUs,
      snapshot: 'incremental',
      nowMs: this.context.env.clock.nowMs(),
    };
  }
}
