import type { LateBytes } from '../../base/byte-writer.ts';
import type { Connection } from '../../env/net.ts';
import type { ResponseMemoryPool, ResponseReservation } from './response-memory-pool.ts';

/** An answer as it is sent: what is in memory, and what is read when its turn comes. */
export type ResponsePart = Buffer | LateBytes;

export interface ResponseSenderOptions {
  readonly parts: readonly ResponsePart[];
  readonly connection: Pick<Connection, 'write' | 'sendFile'>;
  readonly budget: ResponseMemoryPool;
  readonly hold: ResponseReservation;
  /** The socket has taken all of it. */
  readonly onEnd: () => void;
  /** The rest cannot be read: its length was promised, so that nothing else can be sent either. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * An answer that leaves the log's files as its client takes it. Large parts go to the socket without being read, where that can be
 * done; when the socket is full, one small piece is read and written, for only a write hears that there is room again. All else is read
 * piece by piece: while the socket has one the next is read, if the budget allows, and their two buffers are used again and again.
 *
 *     start -> (a piece is read) -> with the socket -> (drained) -> ... -> all taken
 *           -> (the socket takes from the file) -> ...
 *     any -> stopped, by the client's going or a piece that cannot be read
 */
export class ResponseSender {
  private readonly options: ResponseSenderOptions;
  private readonly parts: ResponsePart[];
  /** Of the first part; what lies before it has been read. */
  private offset = 0;
  private unreadBytes: number;
  /** What the socket has of the parts that were in memory from the start. */
  private readyBytes = 0;
  private readonly spare: Buffer[] = [];
  /** Bridges the time in which there is no room for a piece. */
  private small: Buffer | undefined;
  /** What this answer has of the budget, besides its hold. */
  private takenBytes = 0;
  /** With the socket; {@link NOTHING} for what was in memory. */
  private sending: Buffer | undefined;
  /** Read, and waits for the socket. */
  private next: Buffer | undefined;
  private isReading = false;
  /** The socket has taken less of a file than it was offered. */
  private isFull = false;
  private isStopped = false;

  constructor(options: ResponseSenderOptions) {
    this.options = options;
    this.parts = [...options.parts];
    this.unreadBytes = this.parts.reduce((sum, { length }) => sum + length, 0);
  }

  /** Sends what is in memory at once. */
  start(): void {
    this.sendReady();
  }

  /** Sends the parts in front that are in memory. */
  private sendReady(): void {
    const ready: Buffer[] = [];
    this.readyBytes = 0;
    for (let [part] = this.parts; Buffer.isBuffer(part); [part] = this.parts) {
      ready.push(this.offset === 0 ? part : part.subarray(this.offset));
      this.readyBytes += part.length;
      this.unreadBytes -= part.length - this.offset;
      this.parts.shift();
      this.offset = 0;
    }
    this.send(NOTHING, ready);
    this.advance();
  }

  /** The socket has taken all that was written. */
  drained(): void {
    if (this.sending === NOTHING) this.options.hold.release(this.readyBytes);
    else if (this.sending !== undefined) this.reuse(this.sending);
    this.sending = undefined;
    this.advance();
  }

  stop(): void {
    this.isStopped = true;
    this.options.budget.release(this.takenBytes);
    this.takenBytes = 0;
    for (const chunk of this.spare.splice(0)) this.options.budget.recycleChunk(chunk);
  }

  private advance(): void {
    const { next } = this;
    if (this.sending === undefined && next !== undefined) {
      this.next = undefined;
      this.send(next, [next]);
    }
    if (this.next !== undefined || this.isReading) return;
    const late = this.parts.find(isLate);
    if (late !== undefined && !this.goesDirectly(late)) this.readNext();
    else if (this.sending === undefined) this.sendNext(late);
  }

  /** The socket has taken all so far, and nothing has to be read before `late`. */
  private sendNext(late: LateBytes | undefined): void {
    if (late !== undefined && late === this.parts[0]) this.sendDirectly(late);
    else if (this.unreadBytes > 0) this.sendReady();
    else {
      this.stop();
      this.options.onEnd();
    }
  }

  private goesDirectly(part: ResponsePart): boolean {
    return isLate(part) && this.options.hold.prefersFile(part.length, 'read');
  }

  private sendDirectly(part: LateBytes): void {
    if (this.isFull) {
      this.isFull = false;
      this.readChunk(this.smallBuffer());
      return;
    }
    const sending = part.sendTo?.(this.options.connection, this.offset);
    if (sending === undefined) {
      this.options.hold.sendsFiles = false;
      this.readNext();
      return;
    }
    this.follow(sending, (count) => {
      this.offset += count;
      this.unreadBytes -= count;
      this.isFull = this.offset < part.length;
      if (this.isFull) return;
      this.parts.shift();
      this.offset = 0;
    });
  }

  private send(chunk: Buffer, chunks: readonly Buffer[]): void {
    this.sending = chunk;
    if (!this.options.connection.write(chunks, true, true)) return;
    // A connection of the user's own may know nothing of `waits`: no `drain` tells when the piece is free, so another takes its place.
    if (chunk === NOTHING) this.options.hold.release(this.readyBytes);
    else this.reuse(Buffer.allocUnsafeSlow(chunk.length));
    this.sending = undefined;
  }

  private readNext(): void {
    const buffer = this.spare.pop() ?? this.newBuffer();
    if (buffer !== undefined) this.readChunk(buffer);
  }

  private readChunk(buffer: Buffer): void {
    this.follow(this.read(buffer), (chunk) => {
      this.next = chunk;
    });
  }

  private follow<T>(reading: Promise<T>, take: (result: T) => void): void {
    this.isReading = true;
    reading.then(
      (result) => {
        this.isReading = false;
        if (this.isStopped) return;
        take(result);
        this.advance();
      },
      (error: unknown) => {
        if (!this.isStopped) this.options.onFailure(error);
      },
    );
  }

  /** Undefined where memory is short and the client has something to take already. */
  private newBuffer(): Buffer | undefined {
    const { budget } = this.options;
    const chunk = budget.takePiece();
    if (chunk !== undefined) {
      this.takenBytes += budget.chunkBytes;
      return chunk;
    }
    return this.sending === undefined ? this.smallBuffer() : undefined;
  }

  private smallBuffer(): Buffer {
    const { small = Buffer.allocUnsafeSlow(this.options.budget.minChunkBytes) } = this;
    this.small = undefined;
    return small;
  }

  private reuse({ buffer }: Buffer): void {
    const { chunkBytes: pieceBytes, minChunkBytes: leastBytes } = this.options.budget;
    if (buffer.byteLength === pieceBytes) this.spare.push(Buffer.from(buffer));
    else if (buffer.byteLength === leastBytes) this.small = Buffer.from(buffer);
  }

  /** Fills a piece with what comes next, up to a part that need not be read. */
  private async read(chunk: Buffer): Promise<Buffer> {
    const reads: Promise<void>[] = [];
    let at = 0;
    for (let [part] = this.parts; at < chunk.length && part !== undefined; [part] = this.parts) {
      if (at > 0 && this.goesDirectly(part)) break;
      const count = Math.min(part.length - this.offset, chunk.length - at);
      const target = chunk.subarray(at, at + count);
      if (Buffer.isBuffer(part)) part.copy(target, 0, this.offset);
      else reads.push(part.readInto(target, this.offset));
      at += count;
      this.offset += count;
      if (this.offset < part.length) break;
      if (Buffer.isBuffer(part)) this.options.hold.release(part.length);
      this.parts.shift();
      this.offset = 0;
    }
    this.unreadBytes -= at;
    await Promise.all(reads);
    return chunk.subarray(0, at);
  }
}

function isLate(part: ResponsePart): part is LateBytes {
  return !Buffer.isBuffer(part);
}

const NOTHING = Buffer.alloc(0);
