import { MalformedError } from '../../../base/malformed-error.ts';
import type { Env } from '../../../env/env.ts';
import type { Connection, ConnectionHandler } from '../../../env/net.ts';
import type { Timer } from '../../../env/timers.ts';
import type { QuorumPacket } from '../../../wire/zookeeper/quorum.ts';
import { nextChunk, TREE_PACE, type TreePace } from '../../persistence/snapshot-writer.ts';
import { isProtocolError } from '../../zab/learner.ts';
import { PacketParser } from '../../zab/packet-parser.ts';
import type { Flushable } from '../core/server-core.ts';

/** The server around a connection: turns, at whose end what was queued is sent. */
export interface TurnHost {
  turn(action: () => void): void;
  hasOutput(connection: Flushable): void;
}

export interface QuorumConnectionOptions {
  env: Pick<Env, 'timers' | 'clock'>;
  host: TurnHost;
  /** Bounds the data of one packet. */
  maxDataBytes: number;
  /** A packet has come. Throws MalformedError or ProtocolError to have the connection closed. */
  packet(packet: QuorumPacket): void;
  /** Whether the next packet may be handed over; {@link QuorumConnection.proceed} tells when it may again. */
  isReady(): boolean;
  /** How long the other side may be silent; undefined for ever. Asked anew each time. */
  readTimeoutMs(): number | undefined;
  /** This server cannot go on, for a reason that is not the other side's. */
  failed(error: unknown): void;
  /** The connection is gone; the last call. */
  closed(reason: string): void;
}

/** More than this waits in the socket, not in memory. */
const PAUSE_ABOVE_BYTES = 4 * 1024 * 1024;

/**
 * A connection between leader and learner: packets both ways, and after SNAP a tree.
 *
 *     packets --receiveTree--> tree --endTree--> packets
 *     any     --destroy, malformed bytes, silence, network error--> closed
 */
export class QuorumConnection implements ConnectionHandler, Flushable {
  private readonly connection: Connection;
  private readonly options: QuorumConnectionOptions;
  private readonly parser: PacketParser;
  private output: Buffer[] = [];
  /** So many things have to end before anything more is sent. */
  private awaited = 0;
  /** While a long row is being sent: what is to follow it. */
  private afterStream: Buffer[] | undefined;
  private tree: ChunkQueue | undefined;
  private waitingBytes = 0;
  private isPaused = false;
  private isHandling = false;
  private isClosed = false;
  private lastReceivedMs: number;
  private readTimer: Timer | undefined;
  private drained: (() => void) | undefined;

  constructor(connection: Connection, options: QuorumConnectionOptions) {
    this.connection = connection;
    this.options = options;
    this.parser = new PacketParser(options.maxDataBytes);
    this.lastReceivedMs = options.env.clock.monotonicMs();
  }

  get remote(): string {
    return `${this.connection.remoteHost}:${this.connection.remotePort}`;
  }

  /** Lets data flow. */
  start(): void {
    this.connection.start(this);
    this.checkReadTimeout();
  }

  // Reading

  data(bytes: Buffer): void {
    if (this.isClosed) return;
    this.lastReceivedMs = this.options.env.clock.monotonicMs();
    if (this.tree !== undefined) {
      this.tree.push(bytes);
      this.pauseIf(this.tree.bytes > PAUSE_ABOVE_BYTES);
      return;
    }
    this.parser.push(bytes);
    this.waitingBytes += bytes.length;
    this.proceed();
  }

  /** Handles the packets that are there, until one makes the rest wait. Never nested. */
  proceed(): void {
    if (this.isHandling || this.isClosed) return;
    this.isHandling = true;
    try {
      this.options.host.turn(() => this.handlePackets());
    } catch (error) {
      if (isProtocolError(error)) this.end(error.message);
      else this.options.failed(error);
    } finally {
      this.isHandling = false;
    }
  }

  private handlePackets(): void {
    while (!this.isClosed && this.tree === undefined && this.options.isReady()) {
      const packet = this.parser.next();
      if (packet === undefined) {
        this.waitingBytes = 0;
        break;
      }
      this.options.packet(packet);
    }
    this.pauseIf(!this.isClosed && this.tree === undefined && this.waitingBytes > PAUSE_ABOVE_BYTES);
  }

  private pauseIf(isTooMuch: boolean): void {
    if (isTooMuch === this.isPaused || this.isClosed) return;
    this.isPaused = isTooMuch;
    if (isTooMuch) this.connection.pause();
    else this.connection.resume();
  }

  /** What comes from now on is no packet: chunks, until {@link endTree}. Throws when the connection breaks. */
  receiveTree(): AsyncIterable<Buffer> {
    const tree = new ChunkQueue({
      emptied: () => this.pauseIf(false),
      soon: (action) => this.options.env.timers.soon(action),
    });
    tree.push(this.parser.takeRest());
    this.waitingBytes = 0;
    this.tree = tree;
    return tree;
  }

  /** The tree was whole; `rest` is what has been taken and does not belong to it. */
  endTree(rest: Buffer): void {
    const unread = this.tree?.takeAll() ?? [];
    this.tree = undefined;
    for (const bytes of [rest, ...unread]) {
      this.parser.push(bytes);
      this.waitingBytes += bytes.length;
    }
    this.pauseIf(false);
  }

  private checkReadTimeout(): void {
    const { timers, clock } = this.options.env;
    const limitMs = this.options.readTimeoutMs();
    const leftMs = limitMs === undefined ? undefined : limitMs - (clock.monotonicMs() - this.lastReceivedMs);
    // What has been received and not been looked at yet is no silence.
    const isWaiting = this.waitingBytes > 0 || this.isPaused;
    if (leftMs !== undefined && leftMs <= 0 && !isWaiting) {
      this.end(`nothing heard for ${limitMs} ms`);
      return;
    }
    const delayMs = Math.max(1, Math.ceil(Math.min(leftMs ?? READ_TIMEOUT_CHECK_MS, READ_TIMEOUT_CHECK_MS)));
    this.readTimer = timers.after(delayMs, () => this.checkReadTimeout());
  }

  // Writing

  /** What waits to be sent: packets behind others of this side, and bytes, also those in the socket. */
  get queued(): { readonly packets: number; readonly bytes: number } {
    const waiting = [...this.output, ...(this.afterStream ?? [])];
    const bytes = waiting.reduce((sum, packet) => sum + packet.length, this.connection.pendingBytes);
    return { packets: waiting.length, bytes };
  }

  send(bytes: Buffer): void {
    if (this.isClosed) return;
    if (this.afterStream !== undefined) {
      this.afterStream.push(bytes);
      return;
    }
    this.output.push(bytes);
    this.options.host.hasOutput(this);
  }

  /** Sends no packet before that has ended. Not for a connection that a row is still to come by. */
  holdBack(until: Promise<void>): void {
    this.awaited++;
    void until.then(() => {
      this.awaited--;
      this.options.host.hasOutput(this);
    });
  }

  /**
   * Sends a long row of bytes, piece by piece as the network takes them: `taken` hears of each. What is sent meanwhile
   * follows it.
   */
  sendStream(chunks: Iterator<Buffer>, taken: () => void, pace = TREE_PACE): void {
    this.flush();
    this.afterStream = [];
    this.sendNextChunk(chunks, taken, pace);
  }

  private sendNextChunk(chunks: Iterator<Buffer>, taken: () => void, pace: TreePace): void {
    if (this.isClosed) return;
    taken();
    const { value, done } = chunks.next();
    if (done !== true) {
      const proceed = (): void => this.sendNextChunk(chunks, taken, pace);
      if (this.connection.write([value])) nextChunk(this.options.env.timers, pace, proceed);
      else this.drained = proceed;
      return;
    }
    const behind = this.afterStream ?? [];
    this.afterStream = undefined;
    if (behind.length > 0) this.connection.write(behind);
  }

  drain(): void {
    const { drained } = this;
    this.drained = undefined;
    drained?.();
  }

  flush(): void {
    if (this.isClosed || this.awaited > 0 || this.output.length === 0) return;
    const { output } = this;
    this.output = [];
    this.connection.write(output.length > 1 ? [Buffer.concat(output)] : output, false, true);
  }

  // Ending

  /** Closes at once; `closed` is not called. */
  destroy(): void {
    if (this.isClosed) return;
    this.leave('closed by this server');
    this.connection.destroy();
  }

  private end(reason: string): void {
    if (this.isClosed) return;
    this.leave(reason);
    this.connection.destroy();
    this.options.host.turn(() => this.options.closed(reason));
  }

  private leave(reason: string): void {
    this.isClosed = true;
    this.output = [];
    this.afterStream = undefined;
    this.readTimer?.cancel();
    this.tree?.fail(new MalformedError(`the connection ended within the tree: ${reason}`));
  }

  close(error?: Error): void {
    if (this.isClosed) return;
    this.options.host.turn(() => {
      const reason = error === undefined ? 'the other side closed the connection' : error.message;
      this.leave(reason);
      this.options.closed(reason);
    });
  }
}

const READ_TIMEOUT_CHECK_MS = 500;

interface ChunkQueueOptions {
  emptied(): void;
  /** Calls `action` in a turn of its own. */
  soon(action: () => void): void;
}

/** Chunks on their way from the network to one reader, who gets each in a turn of its own. */
class ChunkQueue implements AsyncIterable<Buffer>, AsyncIterator<Buffer> {
  bytes = 0;
  private chunks: Buffer[] = [];
  private failure: Error | undefined;
  private waiting: { resolve(result: IteratorResult<Buffer>): void; reject(error: Error): void } | undefined;
  private readonly options: ChunkQueueOptions;

  constructor(options: ChunkQueueOptions) {
    this.options = options;
  }

  [Symbol.asyncIterator](): AsyncIterator<Buffer> {
    return this;
  }

  push(bytes: Buffer): void {
    if (bytes.length === 0) return;
    if (this.waiting !== undefined) {
      const { resolve } = this.waiting;
      this.waiting = undefined;
      resolve({ done: false, value: bytes });
      return;
    }
    this.chunks.push(bytes);
    this.bytes += bytes.length;
  }

  fail(error: Error): void {
    this.failure = error;
    this.waiting?.reject(error);
    this.waiting = undefined;
  }

  takeAll(): Buffer[] {
    this.bytes = 0;
    return this.chunks.splice(0);
  }

  next(): Promise<IteratorResult<Buffer>> {
    if (this.failure !== undefined) return Promise.reject(this.failure);
    const value = this.chunks.shift();
    if (value === undefined) {
      this.options.emptied();
      return new Promise((resolve, reject) => {
        this.waiting = { resolve, reject };
      });
    }
    this.bytes -= value.length;
    return new Promise((resolve) => {
      this.options.soon(() => resolve({ done: false, value }));
    });
  }

  return(): Promise<IteratorResult<Buffer>> {
    return Promise.resolve({ done: true, value: undefined });
  }
}
