import type { TLSSocket } from 'node:tls';
import type { Role } from '../handshake/certificates.ts';
import type { Connection, ConnectionHandler, TlsSession } from '../net.ts';
import { atEndOfTurn, LINGER_MS, SocketConnection } from './socket-connection.ts';
import { onTlsError, translate } from './tls-errors.ts';

/**
 * As much as is encrypted at a time. Node encrypts all that it is given within the call, into memory of its own: an answer of
 * 50 MiB would hold up everybody else, and be there twice until a slow reader has taken it.
 */
const SLICE_BYTES = 256 * 1024;
/** The most that a record holds. */
const RECORD_BYTES = 16 * 1024;

/** A connection whose handshake is done. */
export class TlsConnection extends SocketConnection {
  readonly tls: TlsSession;
  private readonly plain: Connection;
  private take: ((bytes: Buffer) => void) | undefined;
  private isSending = false;
  private readonly sent = (): void => {
    this.isSending = false;
    this.flushQueue();
    this.taken();
  };

  /** `socket` sends its records over `plain`. */
  constructor(socket: TLSSocket, plain: Connection, peer: Role, session: TlsSession) {
    super(socket, plain, LINGER_MS);
    this.plain = plain;
    this.tls = session;
    readInPlace(socket, (bytes) => this.receive(bytes));
    onTlsError(socket, (error) => {
      this.error ??= translate(error, peer, false) ?? error;
      this.destroy();
    });
  }

  holdProcess(isHeld: boolean): void {
    this.plain.holdProcess?.(isHeld);
  }

  override destroy(): void {
    super.destroy();
    this.plain.destroy();
  }

  protected deliverTo(handler: ConnectionHandler): void {
    this.take = handler.copies ? (bytes) => handler.data(bytes) : (bytes) => handler.data(Buffer.from(bytes));
    // What had to wait, in memory of its own.
    this.socket.on('data', (bytes: Buffer) => {
      if (!this.socket.destroyed) handler.data(bytes);
    });
    // Node ends this side when the other has ended, and what still waits for its turn would be lost.
    this.socket.prependListener('end', () => this.end());
  }

  protected flushQueue(): void {
    if (this.queue.length === 0 || (this.isSending && !this.ending)) return;
    const total = this.ending ? this.queuedBytes : Math.min(this.queuedBytes, SLICE_BYTES);
    const chunks = total === this.queuedBytes ? this.queue.splice(0) : removeFirst(this.queue, total);
    this.queuedBytes -= total;
    this.isSending = true;
    // An empty write would have Node read, perhaps into the memory that the owner is looking at.
    if (total === 0) atEndOfTurn(this.sent);
    else this.send(chunks, total, this.sent);
  }

  /** Records that were read together go on coming after `pause`, and wait in the stream. Returns false to stop reading. */
  private receive(bytes: Buffer): boolean {
    const { socket, take } = this;
    if (socket.destroyed) return false;
    if (take === undefined || socket.isPaused() || socket.readableLength > 0)
      return socket.push(Buffer.from(bytes));
    take(bytes);
    return true;
  }
}

/**
 * Has records read into one piece of memory, which saves a sixth of the time that a new one for each takes. Node ignores `onread`
 * for TLS over a socket that exists, so what it would set is set here. Where that is not found, the socket stays a stream.
 */
function readInPlace(socket: TLSSocket, receive: (bytes: Buffer) => boolean): void {
  const keys = Object.getOwnPropertySymbols(socket);
  const [memoryKey, callbackKey] = ['kBuffer', 'kBufferCb'].map((name) =>
    keys.find((key) => key.description === name),
  );
  const handle = Reflect.get(socket, '_handle') as { useUserBuffer?(memory: Buffer): void } | null;
  if (memoryKey === undefined || callbackKey === undefined || handle?.useUserBuffer === undefined) return;
  const memory = Buffer.allocUnsafeSlow(RECORD_BYTES);
  Reflect.set(socket, memoryKey, memory);
  Reflect.set(socket, callbackKey, (count: number) => receive(memory.subarray(0, count)));
  handle.useUserBuffer(memory);
}

/** Takes `count` bytes off the front of a queue that has more. */
function removeFirst(queue: Buffer[], count: number): Buffer[] {
  let left = count;
  let whole = 0;
  for (const chunk of queue) {
    if (chunk.length > left) break;
    left -= chunk.length;
    whole++;
  }
  const removed = queue.splice(0, whole);
  const [split] = queue;
  if (left > 0 && split !== undefined) {
    removed.push(split.subarray(0, left));
    queue[0] = split.subarray(left);
  }
  return removed;
}
