import type { Socket } from 'node:net';
import { assert } from '../../base/assert.ts';
import type { DiskFile } from '../disk.ts';
import type { Connection, ConnectionHandler } from '../net.ts';
import type { Inlet } from './inlet.ts';
import { NodeDiskFile } from './node-disk-file.ts';
import { sendFile } from './send-file.ts';

/** `write` asks its caller to stop when more than this is waiting. */
const FULL_BYTES = 256 * 1024;
/** A turn's chunks up to this much are cheaper to copy together than to hand over one by one. */
const JOIN_BYTES = 16 * 1024;

/** Its reactions cost a fraction of `queueMicrotask`, which makes an asynchronous resource for each call. */
const settled = Promise.resolve();

/** Runs `action` after the callback under way and all promise reactions that it sets off, before any other event. */
function atEndOfTurn(action: () => void): void {
  // Ticks run before promise reactions, a tick set by a reaction after all of them.
  void settled.then(() => process.nextTick(action));
}

/** A TCP socket that sends the chunks of one turn in one system call. */
export class NodeConnection implements Connection {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly localHost: string;
  readonly localPort: number;
  private readonly socket: Socket;
  private readonly inlet: Inlet;
  private readonly lingerMs: number;
  private handler: ConnectionHandler | undefined;
  private queue: Buffer[] = [];
  private queuedBytes = 0;
  private owesDrain = false;
  private ending = false;
  private error: Error | undefined;
  private closed = false;
  private readonly flush = (): void => this.flushQueue();
  private readonly taken = (): void => this.tellDrained();

  /** `socket` is connected, and reads into `inlet`. After `end` the other side has `lingerMs` to close, too. */
  constructor(socket: Socket, inlet: Inlet, lingerMs: number) {
    this.socket = socket;
    this.inlet = inlet;
    this.lingerMs = lingerMs;
    this.remoteHost = plainAddress(socket.remoteAddress);
    this.remotePort = socket.remotePort ?? 0;
    this.localHost = plainAddress(socket.localAddress);
    this.localPort = socket.localPort ?? 0;
    socket.setNoDelay(true);
    socket.setKeepAlive(true);
    socket.on('error', (error) => {
      this.error = error;
    });
    socket.on('close', () => {
      this.closed = true;
      this.handler?.close(this.error);
    });
  }

  get pendingBytes(): number {
    return this.queuedBytes + this.socket.writableLength;
  }

  start(handler: ConnectionHandler): void {
    assert(this.handler === undefined, 'connection started twice');
    this.handler = handler;
    if (this.closed) {
      atEndOfTurn(() => handler.close(this.error));
      return;
    }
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
    if (this.owesDrain) atEndOfTurn(this.taken);
    this.socket.resume();
  }

  write(chunks: readonly Buffer[], waits = false, isLast = false): boolean {
    if (this.ending || this.socket.destroyed) return false;
    if (this.queue.length === 0 && !isLast) atEndOfTurn(this.flush);
    for (const chunk of chunks) {
      this.queue.push(chunk);
      this.queuedBytes += chunk.length;
    }
    if (waits || this.pendingBytes > FULL_BYTES) this.owesDrain = true;
    if (isLast) this.flushQueue();
    return !this.owesDrain;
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

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    if (this.handler !== undefined) this.socket.resume();
  }

  end(): void {
    if (this.ending) return;
    this.flushQueue();
    this.ending = true;
    // The end of the other side is only heard by reading up to it.
    this.resume();
    this.socket.end(() => {
      const timer = setTimeout(() => this.socket.destroy(), this.lingerMs);
      timer.unref();
      this.socket.once('close', () => clearTimeout(timer));
    });
  }

  destroy(): void {
    this.ending = true;
    this.queue = [];
    this.queuedBytes = 0;
    this.socket.destroy();
  }

  private flushQueue(): void {
    const chunks = this.queue;
    if (chunks.length === 0) return;
    const total = this.queuedBytes;
    this.queue = [];
    this.queuedBytes = 0;
    if (this.socket.destroyed || this.socket.writableEnded) return;
    // A socket has no 'drain' for what the system takes at once, however much that is. The callback of a write comes always.
    const taken = this.owesDrain ? this.taken : undefined;
    const only = chunks[0];
    if (chunks.length === 1 && only !== undefined) {
      this.socket.write(only, taken);
    } else if (total <= JOIN_BYTES) {
      this.socket.write(Buffer.concat(chunks, total), taken);
    } else {
      this.socket.cork();
      for (const [at, chunk] of chunks.entries())
        this.socket.write(chunk, at === chunks.length - 1 ? taken : undefined);
      this.socket.uncork();
    }
  }

  /** Keeps the promise of a `write` that returned false, once nothing waits any more. */
  private tellDrained(): void {
    if (!this.owesDrain || this.pendingBytes > 0 || this.handler === undefined) return;
    if (this.ending || this.socket.destroyed) return;
    this.owesDrain = false;
    this.handler.drain?.();
  }
}

/** IPv4 addresses that arrive on a dual-stack socket, in their usual form. */
function plainAddress(address: string | undefined): string {
  return address?.replace(/^::ffff:(?=\d+\.)/, '') ?? '';
}
