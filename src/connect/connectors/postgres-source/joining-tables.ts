import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { SourceContext } from '../../core/connector.ts';
import { DataError } from '../../core/errors.ts';
import type { SourceRecord } from '../../core/record.ts';
import type { CatalogTable } from './catalog.ts';
import type { StreamedChange } from './chunk-merge.ts';
import { type CaptureConfig, qualified } from './config.ts';
import { mayHaveRemovedKeys, STATISTICS_DELAY_MS, UnconfirmedKeys, writersOf } from './publication-gap.ts';
import type { SnapshotTables } from './snapshot-tables.ts';
import type { Origin } from './table-events.ts';
import { type Chunk, TableBusyError } from './table-scan.ts';

const WRITER_ATTEMPTS = 10;

/** Makes up for the changes that PostgreSQL did not send before a table joined the publication. This precedes its snapshot. */
export class JoiningTables {
  private readonly tables: SnapshotTables;
  private readonly config: CaptureConfig;
  private readonly context: SourceContext;
  private readonly keys = new Map<string, UnconfirmedKeys>();
  private readonly unsaved = new Set<string>();
  private readonly writers = new Map<string, readonly string[]>();
  private readonly statisticsAtMs = new Map<string, number>();

  constructor(tables: SnapshotTables, config: CaptureConfig, context: SourceContext) {
    this.tables = tables;
    this.config = config;
    this.context = context;
  }

  has(name: string): boolean {
    return this.tables.states.get(name)?.unconfirmedKeys !== undefined;
  }

  note(change: StreamedChange): void {
    const { states } = this.tables;
    const name = qualified(change.table);
    if (states.get(name) === undefined) states.addUnlisted(name, change.oid);
    if (states.get(name)?.oid !== change.oid || !this.has(name)) return;
    this.keysOf(name).note(change);
    this.unsaved.add(name);
  }

  /** The table has joined again. */
  reset(name: string): void {
    for (const byName of [this.keys, this.unsaved, this.writers]) byName.delete(name);
  }

  /** Puts the keys into the tables' states. */
  save(): void {
    const { states } = this.tables;
    for (const name of this.unsaved) {
      const { all, isIncomplete, isClosed } = this.keysOf(name);
      const isDone = isClosed && all.length === 0;
      states.update(name, { unconfirmedKeys: isDone ? undefined : all });
      if (isIncomplete) states.update(name, { needsStatistics: true });
      if (isDone) this.reset(name);
    }
    this.unsaved.clear();
  }

  /** Throws if a transaction that may have written to the table before it joined is still open. */
  async awaitWriters(client: PostgresClient, table: CatalogTable): Promise<void> {
    const name = qualified(table);
    for (let attempt = 1; this.writers.get(name)?.length !== 0; attempt++) {
      if (attempt === WRITER_ATTEMPTS)
        throw new TableBusyError('A transaction that wrote to it before it was published is still open.');
      if (attempt > 1) await new Promise<void>((resolve) => this.context.env.timers.after(attempt, resolve));
      const open = await writersOf(client, table.oid);
      this.writers.set(name, this.writers.get(name)?.filter((id) => open.includes(id)) ?? open);
    }
  }

  /** Looks up the next keys. Returns a chunk without rows. */
  async lookUp(client: PostgresClient, table: CatalogTable): Promise<Chunk | undefined> {
    const name = qualified(table);
    const unconfirmed = this.keysOf(name);
    const wanted = unconfirmed.startLookup();
    let last: Chunk | undefined;
    for await (const chunk of this.tables.scan(client, table, wanted)) {
      const { key } = chunk.table;
      for (const { values } of chunk.rows) unconfirmed.confirm(key, values);
      // A key that has other columns now cannot be looked up.
      for (const row of wanted) {
        const columns = Object.keys(row);
        if (columns.length === key.length && key.every((column) => column in row)) continue;
        unconfirmed.confirm(columns, row);
        unconfirmed.isIncomplete = true;
      }
      last = chunk;
    }
    return last && { ...last, rows: [] };
  }

  /** Call it when the stream has passed the lookup. Returns the delete events of the keys that it did not find. */
  finishLookup({ name, events }: Chunk, origin: Origin): SourceRecord[] {
    const deleted = this.keysOf(name).finishLookup();
    this.unsaved.add(name);
    this.save();
    if (this.config.skippedOperations.includes('d')) return [];
    try {
      return deleted.flatMap((key) => events.delete(key, origin));
    } catch (error) {
      // The events have another key, from message.key.columns.
      if (!(error instanceof DataError)) throw error;
      this.tables.markGap(name);
      return [];
    }
  }

  /** Reports a gap for each table whose keys were not all looked up, unless it has never had a delete. */
  async checkStatistics(client: PostgresClient, captured: readonly CatalogTable[]): Promise<void> {
    const { states } = this.tables;
    const nowMs = this.context.env.clock.monotonicMs();
    for (const table of captured) {
      const name = qualified(table);
      if (!states.get(name)?.needsStatistics || this.has(name)) continue;
      const dueMs = this.statisticsAtMs.get(name) ?? nowMs + STATISTICS_DELAY_MS;
      this.statisticsAtMs.set(name, dueMs);
      if (nowMs < dueMs) continue;
      // The status names a table of which only inserts are sent anyway.
      const sendsDeletes =
        !table.membership.endsWith(' inserts') && !this.config.skippedOperations.includes('d');
      if (sendsDeletes && (await mayHaveRemovedKeys(client, table.oid))) this.tables.markGap(name);
      states.update(name, { needsStatistics: false });
      this.statisticsAtMs.delete(name);
    }
  }

  private keysOf(name: string): UnconfirmedKeys {
    const keys =
      this.keys.get(name) ?? new UnconfirmedKeys(this.tables.states.get(name)?.unconfirmedKeys ?? []);
    this.keys.set(name, keys);
    return keys;
  }
}
