import type { Socket } from 'node:net';
import type { DiskFile } from '../disk.ts';
import type { Connection, ConnectionHandler } from '../net.ts';
import { NodeDiskFile } from './node-disk-file.ts';
import { sendFile } from './send-file.ts';
import { atEndOfTurn, SocketConnection } from './socket-connection.ts';
import type { SocketReader } from './socket-reader.ts';

/** A TCP socket that sends the chunks of one turn in one system call. */
export class NodeConnection extends SocketConnection {
  private readonly inlet: SocketReader;
  private readonly hasNativeHandle: boolean;

  /**
   * `socket` must be connected and read into `inlet`. After `end`, the peer has `lingerMs` to close its side.
   * Without a native handle, all bytes pass through the socket's stream.
   */
  constructor(socket: Socket, inlet: SocketReader, lingerMs: number, hasNativeHandle: boolean) {
    const addresses = {
      remoteHost: plainAddress(socket.remoteAddress),
      remotePort: socket.remotePort ?? 0,
      localHost: plainAddress(socket.localAddress),
      localPort: socket.localPort ?? 0,
    };
    super(socket, addresses, lingerMs);
    this.inlet = inlet;
    this.hasNativeHandle = hasNativeHandle;
    socket.setNoDelay(true);
    socket.on('error', (error) => {
      this.error = error;
    });
  }

  /** Whether TLS can use the handle directly. A wrapped or patched connection must see all bytes. */
  static canSurrender(connection: Connection): connection is NodeConnection {
    const { write, start } = NodeConnection.prototype;
    if (!(connection instanceof NodeConnection)) return false;
    return connection.hasNativeHandle && connection.write === write && connection.start === start;
  }

  sendFile(file: DiskFile, position: number, length: number): Promise<number> | undefined {
    if (!this.hasNativeHandle || this.ending || this.socket.destroyed || this.pendingBytes > 0)
      return undefined;
    // A patched connection or file must see all bytes, so it cannot use sendfile.
    const isPlain =
      this.write === NodeConnection.prototype.write && file instanceof NodeDiskFile && file.isPlain;
    return isPlain ? sendFile(this.socket, file, position, length) : undefined;
  }

  holdProcess(isHeld: boolean): void {
    if (isHeld) this.socket.ref();
    else this.socket.unref();
  }

  /** Peeks at the first byte before `start`. Undefined if the connection closes first. */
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

  /**
   * Used instead of `start`: returns the socket, with buffered bytes pushed back, for TLS to take over.
   * `destroy` still closes it.
   */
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
    // A socket emits no 'drain' if the OS accepts a write immediately, but the write callback always runs.
    this.send(chunks, total, this.owesDrain ? this.taken : undefined);
  }
}

/** Converts IPv4-mapped addresses from a dual-stack socket to plain IPv4. */
function plainAddress(address: string | undefined): string {
  return address?.replace(/^::ffff:(?=\d+\.)/, '') ?? '';
}
