import type { Socket } from 'node:net';
import type { DiskFile } from '../disk.ts';
import type { Connection, ConnectionHandler } from '../net.ts';
import type { Inlet } from './inlet.ts';
import { NodeDiskFile } from './node-disk-file.ts';
import { sendFile } from './send-file.ts';
import { atEndOfTurn, SocketConnection } from './socket-connection.ts';

/** A TCP socket that sends the chunks of one turn in one system call. */
export class NodeConnection extends SocketConnection {
  private readonly inlet: Inlet;

  /** `socket` is connected, and reads into `inlet`. After `end` the other side has `lingerMs` to close, too. */
  constructor(socket: Socket, inlet: Inlet, lingerMs: number) {
    const addresses = {
      remoteHost: plainAddress(socket.remoteAddress),
      remotePort: socket.remotePort ?? 0,
      localHost: plainAddress(socket.localAddress),
      localPort: socket.localPort ?? 0,
    };
    super(socket, addresses, lingerMs);
    this.inlet = inlet;
    socket.setNoDelay(true);
    socket.setKeepAlive(true);
    socket.on('error', (error) => {
      this.error = error;
    });
  }

  /** Who has wrapped a connection, or replaced its calls, wants to see the bytes. */
  static isUnwrapped(connection: Connection): connection is NodeConnection {
    const { write, start } = NodeConnection.prototype;
    return connection instanceof NodeConnection && connection.write === write && connection.start === start;
  }

  sendFile(file: DiskFile, position: number, length: number): Promise<number> | undefined {
    if (this.ending || this.socket.destroyed || this.pendingBytes > 0) return undefined;
    // Who has wrapped the connection or the file wants to see the bytes.
    const isPlain =
      this.write === NodeConnection.prototype.write && file instanceof NodeDiskFile && file.isPlain;
    return isPlain ? sendFile(this.socket, file, position, length) : undefined;
  }

  holdProcess(isHeld: boolean): void {
    if (isHeld) this.socket.ref();
    else this.socket.unref();
  }

  /** Before `start`: the first byte that comes, which stays to be read. Undefined when the connection closes without any. */
  firstByte(): Promise<number | undefined> {
    return new Promise((resolve) => {
      const settle = (): void => {
        this.inlet.onWaiting = undefined;
        this.socket.off('close', settle);
        resolve(this.inlet.waiting[0]?.[0]);
      };
      if (this.inlet.waiting.length > 0 || this.socket.destroyed) return settle();
      this.inlet.onWaiting = settle;
      this.socket.on('close', settle).resume();
    });
  }

  /** In place of `start`: the socket, with what has come put back, for TLS to take over its handle. `destroy` still closes it. */
  surrender(): Socket {
    this.flushQueue();
    this.socket.pause();
    if (this.inlet.waiting.length > 0) this.socket.unshift(this.inlet.removeWaiting());
    return this.socket;
  }

  protected deliverTo(handler: ConnectionHandler): void {
    const take = handler.copies
      ? (bytes: Buffer) => handler.data(bytes)
      : (bytes: Buffer) => handler.data(Buffer.from(bytes));
    const { waiting } = this.inlet;
    if (waiting.length > 0) {
      atEndOfTurn(() => {
        for (const bytes of waiting) if (!this.closed) handler.data(bytes);
      });
    }
    this.inlet.open(take);
  }

  protected flushQueue(): void {
    const chunks = this.queue;
    if (chunks.length === 0) return;
    const total = this.queuedBytes;
    this.queue = [];
    this.queuedBytes = 0;
    // A socket has no 'drain' for what the system takes at once, however much that is. The callback of a write comes always.
    this.send(chunks, total, this.owesDrain ? this.taken : undefined);
  }
}

/** IPv4 addresses that arrive on a dual-stack socket, in their usual form. */
function plainAddress(address: string | undefined): string {
  return address?.replace(/^::ffff:(?=\d+\.)/, '') ?? '';
}
