import type { LateBytes } from '../../base/byte-writer.ts';
import type { Connection } from '../../env/net.ts';
import type { AnswerBudget, AnswerHold } from './answer-budget.ts';

/** An answer as it is sent: what is in memory, and what is read when its turn comes. */
export type AnswerPart = Buffer | LateBytes;

export interface LeavingAnswerOptions {
  readonly parts: readonly AnswerPart[];
  readonly connection: Pick<Connection, 'write'>;
  readonly budget: AnswerBudget;
  readonly hold: AnswerHold;
  /** The socket has taken all of it. */
  readonly onEnd: () => void;
  /** The rest cannot be read: its length was promised, so that nothing else can be sent either. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * An answer that is read from the log's files piece by piece, as its client takes it. While the socket has a piece the next
 * one is read, if the budget allows; their two buffers are used again and again.
 *
 *     start -> (a piece is read) -> with the socket -> (drained) -> ... -> all taken
 *     any -> stopped, by the client's going or a piece that cannot be read
 */
export class LeavingAnswer {
  private readonly options: LeavingAnswerOptions;
  private readonly parts: AnswerPart[];
  /** Of the first part; what lies before it has been read. */
  private offset = 0;
  private unreadBytes: number;
  /** What was in memory from the start, and leaves first. */
  private readyBytes = 0;
  private readonly spare: Buffer[] = [];
  /** Bridges the time in which there is no room for a piece. */
  private small: Buffer | undefined;
  /** What this answer has of the budget, besides its hold. */
  private takenBytes = 0;
  /** With the socket; {@link NOTHING} at first, for what was in memory. */
  private sending: Buffer | undefined;
  /** Read, and waits for the socket. */
  private next: Buffer | undefined;
  private isReading = false;
  private isStopped = false;

  constructor(options: LeavingAnswerOptions) {
    this.options = options;
    this.parts = [...options.parts];
    this.unreadBytes = this.parts.reduce((sum, { length }) => sum + length, 0);
  }

  /** Sends what is in memory at once. */
  start(): void {
    const ready: Buffer[] = [];
    for (let [part] = this.parts; Buffer.isBuffer(part); [part] = this.parts) {
      ready.push(part);
      this.readyBytes += part.length;
      this.parts.shift();
    }
    this.unreadBytes -= this.readyBytes;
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
    if (this.unreadBytes > 0) {
      this.readNext();
    } else if (this.sending === undefined) {
      this.stop();
      this.options.onEnd();
    }
  }

  private send(piece: Buffer, chunks: readonly Buffer[]): void {
    this.sending = piece;
    if (!this.options.connection.write(chunks, true)) return;
    // A connection of the user's own may know nothing of `waits`: no `drain` tells when the piece is free, so another takes its place.
    if (piece === NOTHING) this.options.hold.release(this.readyBytes);
    else this.reuse(Buffer.allocUnsafeSlow(piece.length));
    this.sending = undefined;
  }

  private readNext(): void {
    const buffer = this.spare.pop() ?? this.newBuffer();
    if (buffer === undefined) return;
    this.isReading = true;
    this.read(buffer.subarray(0, this.unreadBytes)).then(
      (piece) => {
        this.isReading = false;
        if (this.isStopped) return;
        this.next = piece;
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
    if (this.sending !== undefined) return undefined;
    const { small = Buffer.allocUnsafeSlow(budget.leastBytes) } = this;
    this.small = undefined;
    return small;
  }

  private reuse({ buffer }: Buffer): void {
    const { pieceBytes, leastBytes } = this.options.budget;
    if (buffer.byteLength === pieceBytes) this.spare.push(Buffer.from(buffer));
    else if (buffer.byteLength === leastBytes) this.small = Buffer.from(buffer);
  }

  /** Fills a piece with what comes next. */
  private async read(piece: Buffer): Promise<Buffer> {
    const reads: Promise<void>[] = [];
    let at = 0;
    for (let [part] = this.parts; at < piece.length && part !== undefined; [part] = this.parts) {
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
    this.unreadBytes -= piece.length;
    await Promise.all(reads);
    return piece;
  }
}

const NOTHING = Buffer.alloc(0);
