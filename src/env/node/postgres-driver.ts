import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import type { Client, ClientConfig, Connection } from 'pg';
import { lazyImport } from '../../base/lazy-import.ts';
import { addressTimeoutMs } from './node-lookup.ts';

export type { Client as PostgresClient, ClientConfig as PostgresClientConfig } from 'pg';
export type { Pgoutput } from 'pg-logical-replication';

const PEM_START = '-----BEGIN ';
const DER_SEQUENCE = 0x30;

/** An optional peer dependency is not installed. */
export class MissingDriverError extends Error {}

function driver<T>(packages: string, load: () => Promise<T>): () => Promise<T> {
  const imported = lazyImport(load);
  return () =>
    imported().catch((cause: NodeJS.ErrnoException) => {
      if (!cause.code?.endsWith('MODULE_NOT_FOUND')) throw cause;
      const message = `the PostgreSQL driver is missing; install it and restart the worker: npm install ${packages}`;
      throw new MissingDriverError(message, { cause });
    });
}

const loadPg = driver('pg', () => import('pg'));

/** Loads the optional package `pg-logical-replication`. */
export const loadReplication = driver('pg pg-logical-replication', () => import('pg-logical-replication'));

/** Loads the optional package `pg` and returns a client that is not yet connected. */
export async function createPostgresClient(config: ClientConfig): Promise<Client> {
  return new (await loadPg()).Client(config);
}

/** For the driver's option `stream`. The driver passes `connect` only a port and a host, or the path of a Unix socket. */
export function createPostgresSocket(): Socket {
  const socket = new Socket();
  const connect = socket.connect.bind(socket);
  return Object.assign(socket, {
    connect: (portOrPath: number | string, host?: string): Socket =>
      host === undefined
        ? connect(String(portOrPath))
        : connect({ port: Number(portOrPath), host, autoSelectFamilyAttemptTimeout: addressTimeoutMs() }),
  });
}

/** Reads certificates in PEM format, or one in DER format. Returns PEM. */
export async function readCertificates(path: string): Promise<string> {
  const bytes = await readFile(path);
  return bytes[0] === DER_SEQUENCE && !bytes.includes(PEM_START)
    ? new X509Certificate(bytes).toString()
    : bytes.toString();
}

/** Reads a key in PEM format, or in the JDBC driver's format, which is PKCS #8 in DER. Returns PEM. */
export async function readKey(path: string, passphrase: string | undefined): Promise<string> {
  const key = await readFile(path);
  if (key.includes(PEM_START)) return key.toString();
  try {
    const parsed = createPrivateKey({ key, format: 'der', type: 'pkcs8', passphrase });
    return parsed.export({ format: 'pem', type: 'pkcs8' }).toString();
  } catch (cause) {
    const remedy = 'check sslpassword, and use PEM or PKCS #8 DER, unencrypted or encrypted with AES';
    throw new Error(`cannot read the client key ${path}: ${remedy}`, { cause });
  }
}

/** Runs a query and passes on each row as it arrives, in PostgreSQL's text format. Resolves to the number of rows. */
export async function streamRows(
  client: Client,
  text: string,
  onRow: (values: readonly (string | null)[]) => void,
): Promise<number> {
  const config = { text, rowMode: 'array', types: { getTypeParser: () => String } };
  const query = new (await loadPg()).Query(config);
  return new Promise((resolve, reject) => {
    query.on('row', onRow).on('error', reject);
    query.on('end', (result) => resolve(result.rowCount ?? 0));
    client.query(query);
  });
}

/**
 * Runs statements in their order with one round trip, and passes on the row count of each. The server skips those after an
 * error. Only the unnamed prepared statement is used, which every pooler supports.
 */
export function runPipeline(
  client: Client,
  statements: readonly { readonly text: string; readonly values?: readonly (string | null)[] }[],
  onComplete: (rowCount: number) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const pipeline = {
      // The driver wraps this to clear its timeout.
      callback: (error?: Error): void => (error === undefined ? resolve() : reject(error)),
      submit(connection: Connection): void {
        connection.stream.cork();
        for (const [at, { text, values = [] }] of statements.entries()) {
          if (text !== statements[at - 1]?.text) connection.parse({ name: '', text, types: [] }, true);
          connection.bind({ values: [...values] }, true);
          connection.execute({}, true);
        }
        connection.sync();
        connection.stream.uncork();
      },
      handleDataRow: (): void => undefined,
      handleCommandComplete: ({ text }: { text: string }): void =>
        onComplete(Number(/\d+$/.exec(text)?.[0] ?? 0)),
      handleError: (error: Error): void => pipeline.callback(error),
      handleReadyForQuery: (): void => pipeline.callback(),
    };
    client.query(pipeline);
  });
}
