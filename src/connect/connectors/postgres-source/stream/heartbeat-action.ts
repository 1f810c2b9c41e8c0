import type { PostgresClient } from '../../../../env/node/postgres-driver.ts';
import type { SourceContext } from '../../../core/connector.ts';
import type { Progress } from '../../../core/progress.ts';
import { causeOf } from '../../postgres/connection.ts';
import { Database } from '../server/database.ts';
import type { CaptureConfig } from '../settings/config.ts';

/** While the query waits for a lock, the application's statements can queue behind it. */
const LIMITS = `SET LOCAL lock_timeout = '1s'; SET LOCAL statement_timeout = '5s'`;

/** Runs `heartbeat.action.query` on a connection of its own, so that capture never waits for it. */
export class HeartbeatAction {
  private readonly query: string;
  private readonly database: Database;
  private readonly progress: Progress;
  private readonly context: SourceContext;
  private client: PostgresClient | undefined;
  private isRunning = false;
  private isClosed = false;
  private lastError: string | undefined;

  constructor(config: CaptureConfig, context: SourceContext) {
    this.query = config.heartbeatActionQuery?.trim() ?? '';
    this.database = new Database(config, context);
    this.progress = context.progress.of('heartbeat.action.query');
    this.context = context;
  }

  /** Starts the query, unless there is none or it is still running. */
  start(): void {
    if (this.query !== '' && !this.isRunning) void this.run();
  }

  close(): void {
    this.isClosed = true;
    this.database.close();
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    try {
      this.client ??= await this.database.connect('brief');
      // With a single message, the server never holds locks while it waits for the worker.
      await this.client.query(`BEGIN; ${LIMITS}; ${this.query}\n; COMMIT`);
      this.lastError = undefined;
      // A success would count as progress of the task.
      this.progress.remove();
    } catch (cause) {
      if (this.client !== undefined) this.database.release(this.client);
      this.client = undefined;
      if (this.isClosed) return;
      const error = causeOf(cause);
      this.progress.failed(error);
      if (error !== this.lastError) this.context.log.warn('heartbeat.action.query has failed', { error });
      this.lastError = error;
    } finally {
      this.isRunning = false;
    }
  }
}
