import type { LateBytes } from '../../base/byte-writer.ts';
import type { Connection } from '../../env/net.ts';
import type { AnswerBudget, AnswerHold } from './response-memory-pool.ts';

/** An answer as it is sent: what is in memory, and what is read when its turn comes. */
export type AnswerPart = Buffer | LateBytes;

export interface LeavingAnswerOptions {
  readonly parts: readonly AnswerPart[];
  readonly connection: Pick<Connection, 'write' | 'sendFile'>;
  readonly budget: AnswerBudget;
  readonly hold: AnswerHold;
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
export class LeavingAnswer {
  private readonly options: LeavingAnswerOptions;
  private readonly parts: AnswerPart[];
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

  constructor(options: LeavingAnswerOptions) {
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
    this.goOn();
  }

  /** The socket has taken all that was written. */
  drained(): void {
    if (this.sending === NOTHING) this.options.hold.release(this.readyBytes);
    else if (this.sending !== undefined) this.reuse(this.sending);
    this.sending = undefined;
    this.goOn();
  }

  stop(): void {
    this.isStopped = true;
    this.options.budget.release(this.takenBytes);
    this.takenBytes = 0;
    for (const piece of this.spare.splice(0)) this.options.budget.sparePiece(piece);
  }

  private goOn(): void {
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

  private goesDirectly(part: AnswerPart): boolean {
    return isLate(part) && this.options.hold.prefersFile(part.length, 'read');
  }

  private sendDirectly(part: LateBytes): void {
    if (this.isFull) {
      this.isFull = false;
      this.readPiece(this.smallBuffer());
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

  private send(piece: Buffer, chunks: readonly Buffer[]): void {
    this.sending = piece;
    if (!this.options.connection.write(chunks, true, true)) return;
    // A connection of the user's own may know nothing of `waits`: no `drain` tells when the piece is free, so another takes its place.
    if (piece === NOTHING) this.options.hold.release(this.readyBytes);
    else this.reuse(Buffer.allocUnsafeSlow(piece.length));
    this.sending = undefined;
  }

  private readNext(): void {
    const buffer = this.spare.pop() ?? this.newBuffer();
    if (buffer !== undefined) this.readPiece(buffer);
  }

  private readPiece(buffer: Buffer): void {
    this.follow(this.read(buffer), (piece) => {
      this.next = piece;
    });
  }

  private follow<T>(reading: Promise<T>, take: (result: T) => void): void {
    this.isReading = true;
    reading.then(
      (result) => {
        this.isReading = false;
        if (this.isStopped) return;
        take(result);
        this.goOn();
      },
      (error: unknown) => {
        if (!this.isStopped) this.options.onFailure(error);
      },
    );
  }

  /** Undefined where memory is short and the client has something to take already. */
  private newBuffer(): Buffer | undefined {
    const { budget } = this.options;
    const piece = budget.takePiece();
    if (piece !== undefined) {
      this.takenBytes += budget.pieceBytes;
      return piece;
    }
    return this.sending === undefined ? this.smallBuffer() : undefined;
  }

  private smallBuffer(): Buffer {
    const { small = Buffer.allocUnsafeSlow(this.options.budget.leastBytes) } = this;
    this.small = undefined;
    return small;
  }

  private reuse({ buffer }: Buffer): void {
    const { pieceBytes, leastBytes } = this.options.budget;
    if (buffer.byteLength === pieceBytes) this.spare.push(Buffer.from(buffer));
    else if (buffer.byteLength === leastBytes) this.small = Buffer.from(buffer);
  }

  /** Fills a piece with what comes next, up to a part that need not be read. */
  private async read(piece: Buffer): Promise<Buffer> {
    const reads: Promise<void>[] = [];
    let at = 0;
    for (let [part] = this.parts; at < piece.length && part !== undefined; [part] = this.parts) {
      if (at > 0 && this.goesDirectly(part)) break;
      const count = Math.min(part.length - this.offset, piece.length - at);
      const target = piece.subarray(at, at + count);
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
    return piece.subarray(0, at);
  }
}

function isLate(part: AnswerPart): part is LateBytes {
  return !Buffer.isBuffer(part);
}

const NOTHING = Buffer.alloc(0);
