import { createHash } from 'node:crypto';
import { createServer, type ListenOptions, type Server } from 'node:net';
import { until } from '../until.ts';

const host = '127.0.0.1';

/** Below the ports that systems give to outgoing connections and for port 0. */
const PORTS = { first: 12_000, end: 32_000, perBlock: 250, forLocks: 700 };

/**
 * A listening socket is a lock that is released however its process exits. Undefined if another process holds
 * it.
 */
function claim(address: ListenOptions): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy()).unref();
    server.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(undefined) : reject(error),
    );
    server.listen(address, () => resolve(server));
  });
}

/** Runs `work` under a named, machine-wide lock. */
export async function exclusively<T>(name: string, work: () => Promise<T>): Promise<T> {
  const hash = createHash('sha1').update(name).digest();
  // Only Linux has names for sockets that leave no file behind.
  const address =
    process.platform === 'linux'
      ? { path: `\0streamkeeper-${hash.toString('hex')}` }
      : { host, port: PORTS.end + (hash.readUInt32BE() % PORTS.forLocks) };
  const lock = await until(`nobody else works on ${name}`, () => claim(address), {
    withinMs: 1_800_000,
    everyMs: 200,
  });
  try {
    return await work();
  } finally {
    lock.close();
  }
}

/** Ports that are reserved for this process while it listens on the port before them. */
export class PortBlock {
  private readonly base: number;
  private readonly lock: Server;
  private tried = 0;

  private constructor(base: number, lock: Server) {
    this.base = base;
    this.lock = lock;
  }

  static async claim(): Promise<PortBlock> {
    for (let port = PORTS.first; port < PORTS.end; port += PORTS.perBlock) {
      const lock = await claim({ host, port });
      if (lock !== undefined) return new PortBlock(port, lock);
    }
    throw new Error('all blocks of ports are taken: run fewer jobs');
  }

  /** For a child process that picks the ports itself. */
  get range(): { first: number; count: number } {
    return { first: this.base + 1, count: PORTS.perBlock - 1 };
  }

  take(count: number): Promise<number[]> {
    return Promise.all(Array.from({ length: count }, () => this.next()));
  }

  release(): void {
    this.lock.close();
  }

  /** The next unused port, wrapping around. */
  private next(): Promise<number> {
    return until(`a port behind ${this.base} is free`, async () => {
      const port = this.base + 1 + (this.tried++ % (PORTS.perBlock - 1));
      const server = await claim({ host, port });
      if (server === undefined) return undefined;
      await new Promise((resolve) => server.close(resolve));
      return port;
    });
  }
}
