import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { connectPostgres, disconnect } from '../postgres/connection.ts';
import type { Connection } from './config.ts';

/** Other sessions queue behind a statement that waits for a lock, and wait for the locks that its transaction has. */
const LOCK_TIMEOUT_MS = 2000;
/** Limits how long a suspended worker keeps its locks. */
const MAX_IDLE_MS = 15_000;

/** Without this lock, concurrent tasks fail despite IF NOT EXISTS. */
export const DDL_LOCK = "SELECT pg_advisory_xact_lock(hashtext('streamkeeper sink'))";

/** Turns off foreign keys and triggers. If the role may not, the tables that have any are not written. */
const REPLICA_ROLE =
  'DO $$BEGIN SET LOCAL session_replication_role = replica; EXCEPTION WHEN insufficient_privilege THEN NULL; END$$';

/** If `step` fails, it is undone and the transaction stays usable. */
export async function inSavepoint<T>(client: PostgresClient, step: () => Promise<T>): Promise<T> {
  await client.query('SAVEPOINT step');
  const result = await step().catch(async (error: unknown) => {
    await client.query('ROLLBACK TO step; RELEASE step');
    throw error;
  });
  await client.query('RELEASE step');
  return result;
}

/** A connection whose settings are local to each transaction, because a pooler may share its session. */
export class Database {
  readonly client: PostgresClient;
  private readonly start: string;
  private isInTransaction = false;

  private constructor(client: PostgresClient, { queryTimeoutMs, searchPath, isReplica }: Connection) {
    this.client = client;
    this.start = [
      // A stricter default would fail the transaction after it has waited for the row of an offset.
      'BEGIN ISOLATION LEVEL READ COMMITTED',
      'SET CONSTRAINTS ALL DEFERRED',
      "SET LOCAL TimeZone = 'UTC'",
      `SET LOCAL statement_timeout = ${queryTimeoutMs}`,
      `SET LOCAL lock_timeout = ${LOCK_TIMEOUT_MS}`,
      `SET LOCAL idle_in_transaction_session_timeout = ${Math.min(queryTimeoutMs, MAX_IDLE_MS)}`,
      // With synchronous_commit=off, a crash of the server would lose rows whose offsets are committed.
      "SELECT set_config('synchronous_commit', 'local', true) WHERE current_setting('synchronous_commit') = 'off'",
      ...(isReplica ? [REPLICA_ROLE] : []),
      ...(searchPath === undefined
        ? []
        : [`SELECT set_config('search_path', ${client.escapeLiteral(searchPath)}, true)`]),
    ].join('; ');
  }

  static async connect(connection: Connection): Promise<Database> {
    // The server cancels a slow statement. The client's own timeout detects a server that does not respond.
    const { client } = await connectPostgres(connection, {
      query_timeout: Math.min(connection.queryTimeoutMs + 5000, 2 ** 31 - 1),
    });
    return new Database(client, connection);
  }

  /** Begins a transaction unless one is open. */
  async begin(): Promise<PostgresClient> {
    if (!this.isInTransaction) await this.client.query(this.start);
    this.isInTransaction = true;
    return this.client;
  }

  async end(command: 'COMMIT' | 'ROLLBACK'): Promise<void> {
    if (this.isInTransaction) await this.client.query(command);
    this.isInTransaction = false;
  }

  /** Commits directly after `change`, so that its locks are not held while rows are written. */
  async alter<T>(change: (client: PostgresClient) => Promise<T>): Promise<T> {
    const result = await change(await this.begin());
    await this.end('COMMIT');
    return result;
  }

  close(): void {
    disconnect(this.client);
  }
}
