import type { PostgresClient } from '../../../../env/node/postgres-driver.ts';
import type { Timer } from '../../../../env/timers.ts';
import type { SourceContext } from '../../../core/connector.ts';
import { RetriableError } from '../../../core/errors.ts';
import { sqlState } from '../../postgres/connection.ts';
import { PublicationUpdate } from '../publication/publication.ts';
import type { PublicationState } from '../publication/publication-state.ts';
import { SHORT_LOCK_TIMEOUT, select } from '../server/database.ts';
import type { CaptureConfig } from '../settings/config.ts';
import { type CatalogTable, catalogTables, withRowFilter } from '../tables/catalog.ts';

const SILENCE_TIMEOUT_MS = 30_000;
/** Without the event trigger, about as long as a table that loses its key stays unwritable, and a new table's updates are not published. */
const CATALOG_INTERVAL_MS = 250;

/** Changes with each migration that can concern the publications or the captured values. */
const CATALOG_VERSION = `
  SELECT count(*) || ' ' || sum(xmin::text::int8) AS version FROM (
    SELECT xmin FROM pg_class WHERE oid >= 16384 AND relpersistence <> 't' AND relkind IN ('r', 'p', 'i', 'I')
    UNION ALL SELECT xmin FROM pg_publication UNION ALL SELECT xmin FROM pg_publication_rel
    UNION ALL SELECT xmin FROM pg_enum) AS entries`;

interface Listener {
  onFailure(error: unknown): void;
  /** Gets the selected tables whose changes the publications send now. */
  onTables(tables: readonly CatalogTable[]): void;
}

/**
 * Keeps the publications and the tables' status current. It also tests the server, because a silent stream may be decoding a
 * large transaction.
 */
export class ServerCheck {
  private readonly sql: PostgresClient;
  private readonly config: CaptureConfig;
  private readonly context: SourceContext;
  private listener: Listener | undefined;
  private failure: { readonly error: unknown } | undefined;
  private readonly timer: Timer;
  private timeout: Timer | undefined;
  /** The version of the catalog that needs no further check. */
  private version: string | undefined;
  private isDue = true;
  private isClosed = false;
  private tables = new Map<number, CatalogTable>();

  constructor(sql: PostgresClient, config: CaptureConfig, context: SourceContext) {
    this.sql = sql;
    this.config = config;
    this.context = context;
    this.timer = context.env.timers.every(CATALOG_INTERVAL_MS, () => this.poll());
  }

  /** The first snapshot has no listener, and asks before each chunk. */
  throwIfFailed(): void {
    if (this.failure !== undefined) throw this.failure.error;
  }

  listen(listener: Listener): void {
    this.throwIfFailed();
    this.listener = listener;
    this.isDue = true;
  }

  /** Checks even if the catalog's version is the same, which does not cover roles and slots. */
  start(): void {
    this.isDue = true;
    this.poll();
  }

  close(): void {
    this.isClosed = true;
    this.timeout?.cancel();
    this.timer.cancel();
  }

  private readonly onFailure = (error: unknown): void => {
    this.failure ??= { error };
    this.listener?.onFailure(error);
  };

  private poll(): void {
    if (this.timeout !== undefined || this.isClosed) return;
    this.timeout = this.context.env.timers.after(SILENCE_TIMEOUT_MS, () => {
      this.onFailure(
        new RetriableError(`PostgreSQL has not responded for ${SILENCE_TIMEOUT_MS / 1000} seconds.`),
      );
      this.sql.connection.stream.destroy();
    });
    this.check().then(() => {
      this.timeout?.cancel();
      this.timeout = undefined;
    }, this.onFailure);
  }

  private async check(): Promise<void> {
    const { sql, config, context } = this;
    const [catalog] = await select<{ version: string }>(sql, CATALOG_VERSION);
    if (!this.isDue && catalog?.version === this.version) return;
    this.isDue = false;
    this.version = catalog?.version;
    const update = new PublicationUpdate(sql, config, context);
    const state = await update.run();
    if (this.isClosed) return;
    await update.report(state);
    if (update.isStreamOutdated)
      throw new RetriableError('The stream starts again to read the publication of inserts too.');
    if (update.isIncomplete) this.isDue = true;
    await this.updateTables(state);
  }

  private async updateTables(state: PublicationState): Promise<void> {
    const tables = new Map<number, CatalogTable>();
    for (const table of catalogTables(state, this.config)) {
      if (table.published === null) continue;
      try {
        tables.set(table.oid, await withRowFilter(this.sql, table, SHORT_LOCK_TIMEOUT));
      } catch (error) {
        if (sqlState(error) !== '55P03') throw error;
        // The row filter of a locked table cannot be read, and a later check must do so.
        this.isDue = true;
        const known = this.tables.get(table.oid);
        if (known === undefined) return;
        tables.set(table.oid, known);
      }
    }
    this.tables = tables;
    if (!this.isClosed) this.listener?.onTables([...tables.values()]);
  }
}
