import type { Timer } from '../../../env/timers.ts';
import type { SinkContext } from '../../core/connector.ts';
import { causeOf } from '../postgres/connection.ts';
import { HELD_TABLE, SNAPSHOTS_TABLE } from '../postgres/offsets-table.ts';
import type { Connection } from './config.ts';
import { Database } from './database.ts';
import { releaseHeldRows } from './held-rows.ts';
import { notesKeys } from './replica-state.ts';
import { hasReplicaTables, readTarget } from './replica-store.ts';
import type { TableStatus } from './table-status.ts';
import type { Tables } from './tables.ts';

const INTERVAL_MS = 3000;
const SUMMARY = `SELECT target, count(*), coalesce(min(error), 'other rows have their unique values') AS error
  FROM ${HELD_TABLE} WHERE connector = $1 GROUP BY target ORDER BY target`;

/** Retries and reports held rows, also while no records arrive: another task or the user may remove their conflicts. */
export class HeldRowsMonitor {
  readonly #connection: Connection;
  private readonly context: SinkContext;
  private readonly tables: Tables;
  private readonly status: TableStatus;
  private timer: Timer | undefined;
  private isRequested = false;
  private isClosed = false;

  constructor(connection: Connection, context: SinkContext, tables: Tables, status: TableStatus) {
    this.#connection = connection;
    this.context = context;
    this.tables = tables;
    this.status = status;
    this.request();
  }

  /** Starts checks, which continue until no row is held. */
  request(): void {
    this.isRequested = true;
    if (!this.isClosed) this.timer ??= this.context.env.timers.after(INTERVAL_MS, () => void this.check());
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
  }

  private async check(): Promise<void> {
    this.isRequested = false;
    const problem = await this.retry().catch(
      (cause: unknown) => `The sink cannot retry the rows in ${HELD_TABLE}: ${causeOf(cause)}`,
    );
    this.timer = undefined;
    if (this.isClosed) return;
    this.status.setProblem(HELD_TABLE, problem);
    if (problem !== undefined || this.isRequested) this.request();
  }

  /** Describes the rows that remain, if any. */
  private async retry(): Promise<string | undefined> {
    const database = await Database.connect(this.#connection);
    const summary = async (): Promise<Record<'target' | 'count' | 'error', string>[]> =>
      (await (await database.begin()).query(SUMMARY, [this.context.name])).rows;
    try {
      if (!(await hasReplicaTables(await database.begin()))) return undefined;
      for (const { target } of await summary())
        await database.alter(async (client) => {
          // A task that has the lock retries the rows itself.
          const lock = await client.query(
            `SELECT FROM ${SNAPSHOTS_TABLE} WHERE target = $1 FOR UPDATE SKIP LOCKED`,
            [target],
          );
          const { state, triggers } = await readTarget(client, target);
          if (!lock.rowCount || state === null || notesKeys(state) || triggers !== null || this.isClosed)
            return;
          const table = await this.tables.read(client, target);
          if (table !== undefined) await releaseHeldRows(client, table);
        });
      const tables = (await summary()).map(({ target, count, error }) => `${count} of ${target} (${error})`);
      if (tables.length === 0) return undefined;
      return `Rows wait in ${HELD_TABLE}: ${tables.join(', ')}. If they remain when the sink has no lag, drop the constraint that the source lacks.`;
    } finally {
      database.close();
    }
  }
}
