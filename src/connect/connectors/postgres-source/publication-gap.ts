/**
 * Until a new table joins the main publication, at most its inserts are sent. Its snapshot makes up for the updates. For the
 * deletes, the keys of the streamed inserts are stored, and looked up once the table has joined.
 */
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { StreamedChange } from './chunk-merge.ts';
import { select } from './database.ts';
import type { TextRow } from './table-events.ts';

/** The keys are stored in one record of the offsets topic. */
const MAX_KEY_CHARACTERS = 128 << 10;
const KEYS_PER_LOOKUP = 1000;

/** An idle session reports its statistics within ten seconds. */
export const STATISTICS_DELAY_MS = 11_000;

/** An update that changes the key is never a HOT update. */
const REMOVED_KEYS = `
  SELECT FROM pg_stat_all_tables WHERE n_tup_del + n_tup_upd - n_tup_hot_upd > 0
  AND (relid = $1 OR $1 IN (SELECT pg_partition_ancestors(relid)))`;

const WRITERS = `
  SELECT DISTINCT virtualtransaction AS id FROM pg_locks
  WHERE locktype = 'relation' AND mode = 'RowExclusiveLock'
  AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND (relation = $1 OR $1 IN (SELECT pg_partition_ancestors(relation)))`;

/** The statistics do not tell when a row was deleted or given another key. */
export async function mayHaveRemovedKeys(client: PostgresClient, oid: number): Promise<boolean> {
  return (await select(client, REMOVED_KEYS, oid)).length > 0;
}

/** The open transactions that have written to a table. What they wrote before it joined the publication is never sent. */
export async function writersOf(client: PostgresClient, oid: number): Promise<string[]> {
  return (await select<{ id: string }>(client, WRITERS, oid)).map(({ id }) => id);
}

/** The keys of a table's streamed inserts that no later change or lookup has confirmed. Each is a JSON object. */
export class UnconfirmedKeys {
  /** Some inserts are not covered, because there were too many or they have no unique key. */
  isIncomplete = false;
  /** The stream has passed the position at which the table joined, so further inserts need no lookup. */
  isClosed = false;
  private readonly keys: Set<string>;
  private readonly inLookup = new Set<string>();
  private characters: number;

  constructor(stored: readonly string[]) {
    this.keys = new Set(stored);
    this.characters = stored.join('').length;
  }

  get all(): string[] {
    return [...this.keys];
  }

  /** Updates and deletes are sent only after the table has joined, so each confirms its keys. */
  note({ table, operation, old, row }: StreamedChange): void {
    if (operation === 'truncate') for (const key of this.keys) this.remove(key);
    if (old !== null) this.remove(keyText(table.key, old));
    if (row === null) return;
    const key = keyText(table.key, row);
    this.remove(key);
    if (operation !== 'insert' || this.isClosed) return;
    if (table.key.length === 0 || table.isKeyDeferrable || this.characters > MAX_KEY_CHARACTERS) {
      this.isIncomplete = true;
      return;
    }
    this.keys.add(key);
    this.characters += key.length;
  }

  /** Returns the next keys to look up. */
  startLookup(): TextRow[] {
    const keys = this.all.slice(0, KEYS_PER_LOOKUP);
    this.inLookup.clear();
    for (const key of keys) this.inLookup.add(key);
    return keys.map((key) => JSON.parse(key));
  }

  /** The lookup has found this row. */
  confirm(columns: readonly string[], row: TextRow): void {
    this.remove(keyText(columns, row));
  }

  /** Call it when the stream has passed the lookup. Returns the keys that were deleted without an event. */
  finishLookup(): TextRow[] {
    const deleted = [...this.inLookup];
    for (const key of deleted) this.remove(key);
    this.isClosed = true;
    return deleted.map((key) => JSON.parse(key));
  }

  private remove(key: string): void {
    this.inLookup.delete(key);
    if (this.keys.delete(key)) this.characters -= key.length;
  }
}

const keyText = (columns: readonly string[], row: TextRow): string =>
  JSON.stringify(Object.fromEntries(columns.map((name) => [name, row[name]])));
