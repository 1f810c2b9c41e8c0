import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import type { Timer } from '../../../env/timers.ts';
import type { SourceContext } from '../../core/connector.ts';
import { RetriableError } from '../../core/errors.ts';
import { type CatalogTable, publishedTables } from './catalog.ts';
import { type CaptureConfig, qualified } from './config.ts';
import { unpublishedTables } from './publication.ts';

const SILENCE_TIMEOUT_MS = 30_000;

/** A silent stream may be decoding a large transaction, so the other connection tests the server and the publication. */
export class ServerCheck {
  private readonly sql: PostgresClient;
  private readonly config: CaptureConfig;
  private readonly context: SourceContext;
  private readonly onFailure: (error: unknown) => void;
  private readonly onTables: (tables: readonly CatalogTable[]) => void;
  private timeout: Timer | undefined;

  constructor(
    sql: PostgresClient,
    config: CaptureConfig,
    context: SourceContext,
    onFailure: (error: unknown) => void,
    onTables: (tables: readonly CatalogTable[]) => void = () => undefined,
  ) {
    this.onTables = onTables;
    this.sql = sql;
    this.config = config;
    this.context = context;
    this.onFailure = onFailure;
  }

  /** Starts a check, unless one is in progress. */
  start(): void {
    if (this.timeout !== undefined) return;
    this.timeout = this.context.env.timers.after(SILENCE_TIMEOUT_MS, () => {
      this.onFailure(
        new RetriableError(`PostgreSQL has not responded for ${SILENCE_TIMEOUT_MS / 1000} seconds.`),
      );
      this.sql.connection.stream.destroy();
    });
    this.check().catch(this.onFailure);
  }

  close(): void {
    this.timeout?.cancel();
  }

  private async check(): Promise<void> {
    await this.sql.query('SELECT');
    const [table] = await unpublishedTables(this.sql, this.config);
    if (table) throw new RetriableError(`The table ${qualified(table)} is not in the publication.`);
    this.onTables(await publishedTables(this.sql, this.config));
    this.timeout?.cancel();
    this.timeout = undefined;
  }
}
