import { assert } from '../../base/assert.ts';
import type { Connection, ConnectionHandler, TlsSession } from '../net.ts';
import type { Timers } from '../timers.ts';
import type { Peekable } from './opening.ts';

/** Consumes the start of a stream before the connection's handler does. */
export interface Prelude {
  /** Returns undefined while it needs more bytes, and then the remaining bytes for the handler. */
  data(bytes: Buffer): Buffer | undefined;
  close(error?: Error): void;
}

/** Wraps a connection that had to be started before its handler exists, and buffers events until `start`. */
export class Relay implements Peekable {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly localHost: string;
  readonly localPort: number;
  tls: TlsSession | undefined;
  private readonly inner: Connection;
  private readonly timers: Timers;
  private prelude: Prelude | undefined;
  private handler: ConnectionHandler | undefined;
  private held: Buffer[] = [];
  private isPaused = false;
  private isEnding = false;
  private isDestroyed = false;
  private owesDrain = false;
  private state: 'open' | 'closed' | 'told' = 'open';
  private error: Error | undefined;

  constructor(inner: Connection, timers: Timers) {
    this.inner = inner;
    this.timers = timers;
    this.remoteHost = inner.remoteHost;
    this.remotePort = inner.remotePort;
    this.localHost = inner.localHost;
    this.localPort = inner.localPort;
    inner.start({
      data: (bytes) => this.receive(bytes),
      drain: () => {
        this.owesDrain = true;
        this.catchUp();
      },
      close: (error) => {
        this.state = 'closed';
        this.error ??= error;
        this.prelude?.close(error);
        this.catchUp();
      },
    });
  }

  get pendingBytes(): number {
    return this.inner.pendingBytes;
  }

  /** Passes buffered and future bytes to `prelude` first. Call it before `start`. */
  readBy(prelude: Prelude): void {
    this.prelude = prelude;
    this.inner.resume();
    for (const bytes of this.held.splice(0)) this.receive(bytes);
    if (this.state !== 'open') this.prelude?.close(this.error);
  }

  firstByte(): Promise<number | undefined> {
    return new Promise((resolve) => {
      const data = (bytes: Buffer): Buffer => {
        resolve(bytes[0]);
        return bytes;
      };
      this.readBy({ data, close: () => resolve(undefined) });
    });
  }

  start(handler: ConnectionHandler): void {
    assert(this.handler === undefined, 'connection started twice');
    this.handler = handler;
    this.resume();
  }

  write(chunks: readonly Buffer[], waits?: boolean, isLast?: boolean): boolean {
    return this.inner.write(chunks, waits, isLast);
  }

  holdProcess(isHeld: boolean): void {
    this.inner.holdProcess?.(isHeld);
  }

  pause(): void {
    this.isPaused = true;
    this.inner.pause();
  }

  resume(): void {
    this.isPaused = false;
    if (this.held.length === 0) this.inner.resume();
    if (this.held.length > 0 || this.owesDrain || this.state === 'closed')
      this.timers.soon(() => this.catchUp());
  }

  end(): void {
    this.isEnding = true;
    this.inner.end();
    this.resume();
  }

  /** `error` is passed to the handler's `close`. */
  destroy(error?: Error): void {
    this.error ??= error;
    this.isEnding = true;
    this.isDestroyed = true;
    this.held = [];
    this.inner.destroy();
    if (this.state === 'closed') this.timers.soon(() => this.catchUp());
  }

  private receive(received: Buffer): void {
    if (received.length === 0) return;
    const bytes = this.prelude === undefined ? received : this.prelude.data(received);
    if (bytes === undefined || this.isDestroyed) return;
    this.prelude = undefined;
    if (bytes.length === 0) return;
    if (this.handler !== undefined && !this.isPaused && this.held.length === 0) {
      this.handler.data(bytes);
    } else {
      this.held.push(bytes);
      this.inner.pause();
    }
  }

  /** Delivers buffered events to the handler. */
  private catchUp(): void {
    const { handler } = this;
    if (handler === undefined || this.state === 'told') return;
    while (!this.isPaused) {
      const bytes = this.held.shift();
      if (bytes === undefined) break;
      if (this.held.length === 0) this.inner.resume();
      handler.data(bytes);
    }
    if (this.state === 'closed' && (this.held.length === 0 || this.error !== undefined)) {
      this.state = 'told';
      handler.close(this.error);
    } else if (this.owesDrain) {
      this.owesDrain = false;
      if (!this.isEnding) handler.drain?.();
    }
  }
}
