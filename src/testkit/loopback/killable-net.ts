import type { Connection, ConnectionHandler, ConnectOptions, Listener, Net } from '../../env/net.ts';

/** Calls made by a killed process never settle. */
const never = <T>() => new Promise<T>(() => undefined);

/**
 * The network of a killable process. `end` closes its ports and connections without notifying its handlers.
 */
export class KillableNet implements Net {
  private readonly net: Net;
  private readonly listeners: Listener[] = [];
  private readonly open = new Set<Connection>();
  private isAlive = true;

  constructor(net: Net) {
    this.net = net;
  }

  async listen(
    options: Parameters<Net['listen']>[0],
    accept: (connection: Connection) => void,
  ): Promise<Listener> {
    if (!this.isAlive) return never();
    const listener = await this.net.listen(options, (connection) => {
      if (this.adopt(connection)) accept(connection);
    });
    this.listeners.push(listener);
    if (this.isAlive) return listener;
    this.end();
    return never();
  }

  async connect(options: ConnectOptions): Promise<Connection> {
    if (!this.isAlive) return never();
    const connection = await this.net.connect(options);
    return this.adopt(connection) ? connection : never();
  }

  resolve(host: string): Promise<string[]> {
    return this.net.resolve(host);
  }

  hostname(): string {
    return this.net.hostname();
  }

  end(): void {
    this.isAlive = false;
    for (const listener of this.listeners.splice(0)) void listener.close();
    for (const connection of this.open) connection.destroy();
    this.open.clear();
  }

  private adopt(connection: Connection): boolean {
    if (!this.isAlive) {
      connection.destroy();
      return false;
    }
    this.open.add(connection);
    const start = connection.start.bind(connection);
    connection.start = (handler) => start(this.whileAlive(connection, handler));
    return true;
  }

  private whileAlive(connection: Connection, handler: ConnectionHandler): ConnectionHandler {
    return {
      ...(handler.copies && { copies: true }),
      data: (bytes) => {
        if (this.isAlive) handler.data(bytes);
      },
      drain: () => {
        if (this.isAlive) handler.drain?.();
      },
      close: (error) => {
        this.open.delete(connection);
        if (this.isAlive) handler.close(error);
      },
    };
  }
}
