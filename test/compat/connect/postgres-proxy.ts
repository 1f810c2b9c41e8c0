import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** A loopback proxy for a database that counts round trips, and can lose the response to a commit. */
export class PostgresProxy {
  roundTrips = 0;
  /** Closes the connection instead of passing on the next response to a `COMMIT`. */
  losesCommit = false;
  private readonly sockets = new Set<Socket>();
  private readonly server = createServer((client) => this.relay(client));
  private readonly target: number;

  constructor(target: number) {
    this.target = target;
  }

  async listen(): Promise<number> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return (this.server.address() as AddressInfo).port;
  }

  close(): void {
    for (const socket of this.sockets) socket.destroy();
    this.server.close();
  }

  private relay(client: Socket): void {
    const database = connect(this.target, '127.0.0.1');
    for (const socket of [client, database]) {
      this.sockets.add(socket.setNoDelay());
      socket.on('error', () => socket.destroy());
      socket.on('close', () => {
        client.destroy();
        database.destroy();
      });
    }
    client.pipe(database);
    database.on('data', (data: Buffer) => {
      // Each round trip ends with a ReadyForQuery message.
      if (data.includes('Z\0\0\0\x05')) this.roundTrips++;
      if (this.losesCommit && data.includes('COMMIT\0')) {
        this.losesCommit = false;
        client.destroy();
      } else client.write(data);
    });
  }
}
