import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { SinkContext } from '../../core/connector.ts';
import { RetriableError } from '../../core/errors.ts';
import type { SinkRecord } from '../../core/record.ts';
import { generationOf, markerOf, SUPERSEDED } from '../postgres/replica-protocol.ts';
import { tableOf, tableOfRecord } from './changes.ts';
import type { Options } from './config.ts';
import { type Database, inSavepoint } from './database.ts';
import { discardStatement, releaseHeldRows, tablesWithHeldRows } from './held-rows.ts';
import { deleteStaleRows, forgetKeys } from './noted-keys.ts';
import type { PendingRecords } from './pending-records.ts';
import { ReplicaSchema } from './replica-schema.ts';
import {
  advance,
  beginGeneration,
  currentEntries,
  type Entry,
  type Marker,
  noteOrigin,
  notesKeys,
  problemOf,
  type ReplicaState,
} from './replica-state.ts';
import {
  interruptSnapshots,
  lockState,
  markIncomplete,
  readTarget,
  storeState,
  type Target,
  topicsWithOpenSnapshots,
} from './replica-store.ts';
import { TRIGGERS_REMEDY } from './replica-triggers.ts';
import type { StoredOffsets } from './stored-offsets.ts';
import { type TableStatus, waitingError } from './table-status.ts';
import { ownRows, type Table, type Tables } from './tables.ts';

interface Parts {
  readonly options: Options;
  readonly context: SinkContext;
  readonly tables: Tables;
  readonly status: TableStatus;
}

/** The records of a batch for one table. */
interface Group {
  name: string;
  readonly topic: string;
  readonly entries: Entry[];
  locked?: { readonly state: ReplicaState; readonly stored: string };
}

const keyTypesOf = (table: Table, key: readonly string[]): string =>
  key.map((name) => table.columns.get(name)?.declared).join();

/** The steps that replica mode adds to a `put`. A step that fails for a table postpones only that table's records. */
export class ReplicaBatch {
  /** The tables whose written keys must be noted. */
  readonly noting = new Map<string, Table>();
  /** The records whose columns a start marker has already given to their table. */
  readonly described = new Set<SinkRecord>();
  /** Whether held rows or a problem of a table may remain after `finish`. */
  needsCheck = false;
  /** By configured table name, the full name if the source table has no key. Undefined if it has one, or is gone. */
  readonly keyless = new Map<string, string | undefined>();
  private readonly parts: Parts;
  private readonly database: Database;
  private readonly pending: PendingRecords;
  private readonly groups = new Map<string, Group>();

  constructor(parts: Parts, database: Database, pending: PendingRecords) {
    this.parts = parts;
    this.database = database;
    this.pending = pending;
    for (const record of pending.records) {
      try {
        this.add(record);
      } catch (cause) {
        pending.postpone(record.original, waitingError(undefined, cause));
      }
    }
  }

  /** Starts the batch's new generations, each in its own transaction, and omits the records that they supersede. */
  async prepare(): Promise<void> {
    for (const [configured, group] of this.groups) {
      try {
        const target = await readTarget(await this.database.begin(), configured);
        group.name = target.name;
        if (target.triggers !== null)
          throw new RetriableError(
            `writes to ${target.name} would fire ${target.triggers}: ${TRIGGERS_REMEDY}`,
          );
        const state = (await this.startGenerations(group, target)) ?? target.state;
        if (state !== null) this.omitSuperseded(group, state);
      } catch (cause) {
        this.postpone(group, cause);
        await this.database.end('ROLLBACK');
      }
    }
  }

  /** Call it in the transaction of the rows. Another task may have started a generation since `prepare`. */
  async lock(client: PostgresClient, offsets: StoredOffsets | undefined): Promise<void> {
    for (const place of (await offsets?.gaps(await topicsWithOpenSnapshots(client))) ?? []) {
      await interruptSnapshots(client, place);
      this.needsCheck = true;
    }
    for (const place of offsets?.skipped() ?? []) {
      await markIncomplete(client, place);
      this.needsCheck = true;
    }
    // The order prevents deadlocks between tasks.
    for (const group of [...this.groups.values()].sort((a, b) => (a.name < b.name ? -1 : 1))) {
      if (!group.entries.some(({ record }) => this.pending.has(record))) continue;
      await this.attempt(client, group, async () => {
        const state = await lockState(client, group.name, group.topic);
        group.locked = { state, stored: JSON.stringify(state) };
        for (const entry of group.entries) noteOrigin(state, entry);
        this.omitSuperseded(group, state);
        if (notesKeys(state)) this.noting.set(group.name, await this.existing(client, group.name));
      });
    }
  }

  /** Stores the markers that the written rows have reached, and ends the snapshots that are complete. */
  async finish(client: PostgresClient): Promise<void> {
    const holding = await tablesWithHeldRows(
      client,
      [...this.groups.values()].map(({ name }) => name),
    );
    this.needsCheck ||= holding.size > 0;
    for (const [configured, group] of this.groups) {
      if (group.locked === undefined) continue;
      const { name, entries, locked } = group;
      const { state } = locked;
      const written = currentEntries(state, entries).filter(({ record }) => this.pending.has(record));
      const isComplete = advance(state, written);
      // The keys of held rows are not noted, so they return after the stale rows are deleted.
      const releases = holding.has(name) && !notesKeys(state);
      if (releases || JSON.stringify(state) !== locked.stored)
        await this.attempt(client, group, async () => {
          if (isComplete) await this.complete(client, name, state);
          if (releases) await releaseHeldRows(client, await this.existing(client, name));
          if (!state.isOpen) await forgetKeys(client, name);
          await storeState(client, name, state);
        });
      this.needsCheck ||= problemOf(name, state) !== undefined;
      if (!this.keyless.has(configured))
        this.keyless.set(configured, state.problem === 'noKey' ? name : undefined);
    }
  }

  /** Includes the records that write no row. */
  records(): { table: string; record: SinkRecord }[] {
    return [...this.groups.values()].flatMap(({ name, entries }) =>
      entries.map(({ record }) => ({ table: name, record })),
    );
  }

  private add(record: SinkRecord): void {
    const { options } = this.parts;
    const marker = markerOf(record);
    const generation = marker?.generation ?? generationOf(record);
    if (marker !== undefined || generation === SUPERSEDED) this.pending.omitted.add(record);
    if (generation === SUPERSEDED && marker === undefined) return;
    const name = marker ? tableOf(record.topic, marker.source, options) : tableOfRecord(record, options);
    if (generation === SUPERSEDED) {
      this.keyless.set(name, undefined);
      return;
    }
    // The table may have been created again.
    this.keyless.delete(name);
    const group = this.groups.get(name) ?? { name, topic: record.original.topic, entries: [] };
    this.groups.set(name, group);
    group.entries.push({ record, marker, generation });
  }

  private async startGenerations(group: Group, target: Target): Promise<ReplicaState | undefined> {
    const starts = group.entries.flatMap(({ record, marker }) =>
      marker?.phase === 'start' ? { topic: record.topic, marker } : [],
    );
    const newest = Math.max(...starts.map(({ marker }) => marker.generation));
    let state: ReplicaState | undefined;
    for (const { marker, topic } of starts) {
      try {
        state = await this.database.alter(async (client) => {
          const locked = await lockState(client, group.name, group.topic);
          for (const entry of group.entries) noteOrigin(locked, entry);
          await this.start(client, target, locked, marker, topic);
          await storeState(client, group.name, locked);
          return locked;
        });
      } catch (error) {
        // The user may already have given the table the columns of the newest generation.
        if (marker.generation === newest) throw error;
        await this.database.end('ROLLBACK');
      }
    }
    return state;
  }

  private async start(
    client: PostgresClient,
    target: Target,
    state: ReplicaState,
    marker: Marker,
    topic: string,
  ): Promise<void> {
    const { options, context, tables } = this.parts;
    const isShared = state.sharedWith !== undefined;
    if (marker.generation < state.generation && !isShared) return;
    const isNew = marker.generation > state.generation && !isShared;
    if (marker.key.length === 0) {
      if (isNew) beginGeneration(state, marker, undefined);
      return;
    }
    const before = await tables.read(client, target.name);
    if (before !== undefined && !isNew) return;
    const schema = new ReplicaSchema(client, options, context.log);
    const source = await schema.describe(marker, topic);
    await (before === undefined ? schema.create(target, source) : schema.alter(before, source, state.layout));
    if (isShared) return;
    const table = await this.existing(client, target.name);
    const { rowCount } = await client.query(`SELECT FROM ${ownRows(table)} LIMIT 1`);
    beginGeneration(state, marker, rowCount ? keyTypesOf(table, source.key) : undefined);
    state.layout = {
      key: source.key,
      columns: source.columns.map(({ name, type, modifier }) => ({ name, type, modifier })),
    };
    await forgetKeys(client, target.name);
    await client.query(discardStatement(target.name));
  }

  private async complete(client: PostgresClient, name: string, state: ReplicaState): Promise<void> {
    let count = 0;
    if (state.notedKeyTypes !== undefined && state.layout !== undefined) {
      // The key's types must not change between the check and the delete.
      await client.query(`LOCK ${name} IN ROW EXCLUSIVE MODE`);
      const table = await this.existing(client, name);
      if (keyTypesOf(table, state.layout.key) !== state.notedKeyTypes) {
        state.problem = 'retyped';
        return;
      }
      count = await deleteStaleRows(client, table, state.layout.key);
    }
    this.parts.context.log.info(`The snapshot of ${name} is complete`, { deletedRows: count });
  }

  private async existing(client: PostgresClient, name: string): Promise<Table> {
    const table = await this.parts.tables.read(client, name);
    if (table === undefined) throw new RetriableError(`the table ${name} was dropped or renamed: restore it`);
    return table;
  }

  private omitSuperseded({ entries }: Group, state: ReplicaState): void {
    const current = new Set(currentEntries(state, entries));
    for (const entry of entries) {
      if (!current.has(entry)) this.pending.omitted.add(entry.record);
      else if (entry.generation === state.generation && state.sharedWith === undefined)
        this.described.add(entry.record);
    }
  }

  private attempt(client: PostgresClient, group: Group, step: () => Promise<void>): Promise<void> {
    return inSavepoint(client, step).catch((cause: unknown) => this.postpone(group, cause));
  }

  private postpone({ name, entries }: Group, cause: unknown): void {
    const error = waitingError(name, cause);
    for (const { record } of entries)
      if (this.pending.has(record)) this.pending.postpone(record.original, error);
    this.parts.status.failed(name, error);
  }
}
