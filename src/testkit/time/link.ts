import { assert } from '../../base/assert.ts';
import type { Connection, ConnectionHandler } from '../../env/net.ts';
import type { Timer } from '../../env/timers.ts';
import type { Turns } from './turns.ts';

const HOST = '127.0.0.1';
/**
 * Models socket buffers: the receiver buffers this much, and the sender as much again before `write` returns
 * false.
 */
const BUFFER_BYTES = 256 * 1024;
/** Time that the peer has to close its side after `end`. */
const LINGER_MS = 2000;

export interface LinkSide {
  readonly turns: Turns;
  readonly port: number;
  /** The machine's open links. */
  readonly open: Set<Link>;
}

/**
 * One end of an in-process connection. Unlike with a socket, it is always known whether data is in flight.
 */
export class Link implements Connection {
  readonly remoteHost = HOST;
  readonly localHost = HOST;
  readonly remotePort: number;
  readonly localPort: number;
  private readonly side: LinkSide;
  private peer: Link = this;
  private handler: ConnectionHandler | undefined;
  private outbox: Buffer[] = [];
  private outboxBytes = 0;
  private inbox: Buffer[] = [];
  private inboxBytes = 0;
  private state: 'open' | 'ending' | 'destroyed' | 'closed' = 'open';
  private hasPeerEnded = false;
  private isPaused = false;
  private owesDrain = false;
  private isTurnDue = false;
  private linger: Timer | undefined;

  private constructor(side: LinkSide, remotePort: number) {
    this.side = side;
    this.localPort = side.port;
    this.remotePort = remotePort;
    side.open.add(this);
  }

  static pair(near: LinkSide, far: LinkSide): [Link, Link] {
    const [one, other] = [new Link(near, far.port), new Link(far, near.port)];
    one.peer = other;
    other.peer = one;
    return [one, other];
  }

  get pendingBytes(): number {
    return this.outboxBytes;
  }

  start(handler: ConnectionHandler): void {
    assert(this.handler === undefined, 'connection started twice');
    this.handler = handler;
    this.wake();
  }

  write(chunks: readonly Buffer[], waits = false): boolean {
    if (this.state !== 'open') return false;
    // Copy, because the writer may reuse its buffers and the receiver may modify the data.
    const bytes = Buffer.concat(chunks);
    this.outbox.push(bytes);
    this.outboxBytes += bytes.length;
    if (waits || this.outboxBytes > BUFFER_BYTES) this.owesDrain = true;
    if (this.side.turns.isRunning && this.peer.inboxBytes < BUFFER_BYTES) this.send();
    if (this.owesDrain || this.outbox.length > 0) this.wake();
    return !this.owesDrain;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    if (this.inbox.length > 0 || this.hasPeerEnded) this.wake();
  }

  end(): void {
    if (this.state !== 'open') return;
    this.state = 'ending';
    this.send();
    this.notifyPeerOfEnd();
    this.resume();
    this.linger = this.side.turns.after(LINGER_MS, () => this.destroy(), { inBackground: true });
  }

  destroy(): void {
    if (this.state === 'destroyed' || this.state === 'closed') return;
    this.state = 'destroyed';
    this.side.open.delete(this);
    this.linger?.cancel();
    [this.outbox, this.outboxBytes, this.inbox, this.inboxBytes] = [[], 0, [], 0];
    this.notifyPeerOfEnd();
    this.wake();
  }

  private get isGone(): boolean {
    return this.state === 'destroyed' || this.state === 'closed';
  }

  private notifyPeerOfEnd(): void {
    this.peer.hasPeerEnded = true;
    this.peer.wake();
  }

  private send(): void {
    const { peer } = this;
    if (this.outbox.length === 0) return;
    if (!peer.isGone) {
      for (const bytes of this.outbox) peer.inbox.push(bytes);
      peer.inboxBytes += this.outboxBytes;
      peer.wake();
    }
    this.outbox = [];
    this.outboxBytes = 0;
  }

  private wake(): void {
    if (this.isTurnDue) return;
    this.isTurnDue = true;
    this.side.turns.soon(() => {
      this.isTurnDue = false;
      this.turn();
    });
  }

  /** Delivers one event per turn, so that its effects complete before the next event. */
  private turn(): void {
    const { handler } = this;
    if (this.peer.inboxBytes < BUFFER_BYTES) this.send();
    if (handler === undefined || this.state === 'closed') return;
    if (this.state === 'destroyed') {
      this.state = 'closed';
      handler.close();
    } else if (this.owesDrain && this.state === 'open' && this.outbox.length === 0) {
      this.owesDrain = false;
      this.wake();
      handler.drain?.();
    } else if (this.inbox.length > 0) {
      if (!this.isPaused) this.deliver(handler);
    } else if (this.hasPeerEnded) {
      this.send();
      this.destroy();
    }
  }

  private deliver(handler: ConnectionHandler): void {
    const [first] = this.inbox;
    const bytes = this.inbox.length === 1 && first !== undefined ? first : Buffer.concat(this.inbox);
    this.inbox = [];
    this.inboxBytes = 0;
    if (this.peer.outbox.length > 0) this.peer.wake();
    if (this.hasPeerEnded) this.wake();
    if (bytes.length > 0) handler.data(bytes);
  }
}
