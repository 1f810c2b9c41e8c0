import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { setFlagsFromString } from 'node:v8';
import { PGlite } from '@electric-sql/pglite';
import { dataDir } from '@electric-sql/pglite-prepopulatedfs';

const ROLLBACK = Buffer.from('Q\0\0\0\x0dROLLBACK\0');

/** AuthenticationOk, BackendKeyData and ReadyForQuery. */
function welcomeOf(pid: number): Buffer {
  const key = Buffer.from('K\0\0\0\x0c\0\0\0\0\0\0\0\0');
  key.writeInt32BE(pid, 5);
  return Buffer.concat([Buffer.from('R\0\0\0\x08\0\0\0\0'), key, Buffer.from('Z\0\0\0\x05I')]);
}

/**
 * PostgreSQL in WebAssembly on a loopback port, without TLS or authentication. It has one session, which the connections share
 * as behind a pooler: while one has a transaction open, the others wait.
 */
export class PgliteServer {
  readonly sockets = new Set<Socket>();
  /** Sees each request, and can close its connection before it runs, or after it has run and before the response. */
  breaks: ((request: string) => 'before' | 'after' | undefined) | undefined;
  private readonly database: PGlite;
  private readonly welcome: Buffer;
  private readonly server = createServer({ noDelay: true }, (socket) => this.accept(socket));
  private waiting: { socket: Socket; request: Buffer }[] = [];
  private owner: Socket | undefined;

  private constructor(database: PGlite, pid: number) {
    this.database = database;
    this.welcome = welcomeOf(pid);
  }

  static async start(): Promise<PgliteServer> {
    // The optimizing compiler costs more CPU time than it saves in a test.
    setFlagsFromString('--no-wasm-tier-up --no-wasm-dynamic-tiering');
    // A prepared data directory saves the seconds that initdb takes.
    const database = await PGlite.create({
      loadDataDir: await dataDir(),
      startParams: [...PGlite.defaultStartParams, '-c', 'wal_level=logical'],
    });
    const { rows } = await database.query<{ pid: number }>('SELECT pg_backend_pid() AS pid');
    const started = new PgliteServer(database, Number(rows[0]?.pid));
    await once(started.server.listen(0, '127.0.0.1'), 'listening');
    return started;
  }

  get url(): string {
    return `postgres://postgres@127.0.0.1:${(this.server.address() as AddressInfo).port}/postgres?sslmode=disable`;
  }

  async close(): Promise<void> {
    await Promise.all([...this.sockets].map((socket) => once(socket.destroy(), 'close')));
    this.server.close();
    await this.database.close();
  }

  private accept(socket: Socket): void {
    this.sockets.add(socket);
    // The client resets connections. `close` follows.
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.sockets.delete(socket);
      this.waiting = this.waiting.filter((one) => one.socket !== socket);
      if (this.owner === socket) this.execute(socket, ROLLBACK);
      this.serve();
    });
    socket.once('data', () => {
      socket.write(this.welcome);
      let bytes = Buffer.alloc(0);
      let end = 0;
      socket.on('data', (chunk: Buffer) => {
        bytes = Buffer.concat([bytes, chunk]);
        while (end + 5 <= bytes.length && end + 1 + bytes.readInt32BE(end + 1) <= bytes.length) {
          const type = bytes.toString('latin1', end, end + 1);
          end += 1 + bytes.readInt32BE(end + 1);
          // Query and Sync end a request.
          if (type !== 'Q' && type !== 'S') continue;
          this.waiting.push({ socket, request: bytes.subarray(0, end) });
          bytes = bytes.subarray(end);
          end = 0;
        }
        this.serve();
      });
    });
  }

  private serve(): void {
    for (;;) {
      const next = this.waiting.find(({ socket }) => socket === (this.owner ?? socket));
      if (next === undefined) return;
      this.waiting.splice(this.waiting.indexOf(next), 1);
      const { socket, request } = next;
      const fault = this.breaks?.(request.toString());
      const response = fault === 'before' ? undefined : this.execute(socket, request);
      if (fault === undefined && response !== undefined) socket.write(response);
      else socket.destroy();
    }
  }

  private execute(socket: Socket, request: Buffer): Buffer {
    const response = Buffer.from(this.database.execProtocolRawSync(request));
    // The last byte is the transaction status of ReadyForQuery.
    this.owner = response.toString('latin1', response.length - 1) === 'I' ? undefined : socket;
    return response;
  }
}
