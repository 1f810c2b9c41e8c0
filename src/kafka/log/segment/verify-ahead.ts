import { MalformedError } from '../../../base/malformed-error.ts';
import type { Clock } from '../../../env/clock.ts';
import { asLongAs, type BufferLender, type FileComputation, runAsync, waitFor } from '../common/file-io.ts';
import { isDiskError } from '../common/log-error.ts';
import type { BatchEnd, RangeVerifier, VerifiedRange, WatchedSegment } from '../common/verified-range.ts';
import { verifyBatches } from './verified-batches.ts';

/** How long a result is valid. It counts from the read that planned it, which is before its bytes were read. */
const VALID_MS = 1000;
/** The results for a consumer that pauses longer between its reads would often expire, and be verified twice. */
const MAX_PAUSE_MS = VALID_MS / 2;

export interface SpareBuffers extends BufferLender {
  /** Whether there is memory for work that no request awaits. */
  readonly hasSpare: boolean;
}

/** The read that a consumer is expected to make next in a segment. */
interface NextRead {
  readonly segment: WatchedSegment;
  readonly cuts: number;
  readonly range: VerifiedRange;
  readonly startOffset: number;
  /** When the read before it began. */
  readonly plannedMs: number;
  /** Set once the verification has started. */
  verifying?: Promise<void>;
  end?: BatchEnd | undefined;
}

/**
 * Verifies the ranges that one connection's consumer will fetch next, while it processes the last response.
 * It reads one range at a time, and keeps only where the intact batches end. Nothing but a fetch of that range waits for it.
 */
export class VerifyAhead implements RangeVerifier {
  private readonly clock: Clock;
  private readonly buffers: SpareBuffers;
  private nextReads = new WeakMap<WatchedSegment, NextRead>();
  /** Planned by the reads of a response that has not been sent yet. */
  private planned: NextRead[] = [];
  private queue: NextRead[] = [];
  private isRunning = false;

  constructor(clock: Clock, buffers: SpareBuffers) {
    this.clock = clock;
    this.buffers = buffers;
  }

  /** Like {@link verifyBatches}, but uses the result of an earlier verification of the same range, and plans the next. */
  *verify(segment: WatchedSegment, cuts: number, range: VerifiedRange): FileComputation<BatchEnd> {
    const plannedMs = this.clock.monotonicMs();
    const known = this.nextReads.get(segment);
    const expected = known?.range.from === range.from ? known : undefined;
    const isSame = expected?.range.to === range.to;
    if (isSame && expected.verifying !== undefined && expected.end === undefined)
      yield* waitFor(expected.verifying);
    const ahead = isSame && this.isValid(expected) ? expected.end : undefined;
    this.nextReads.delete(segment);
    const isUsable = ahead !== undefined && ahead.offset <= range.limitOffset;
    const end = isUsable ? ahead : yield* verifyBatches(range, this.buffers);
    const next = { segment, cuts, range: rangeAfter(range, end), startOffset: end.offset, plannedMs };
    this.nextReads.set(segment, next);
    const isSteady = expected !== undefined && plannedMs - expected.plannedMs <= MAX_PAUSE_MS;
    if (isSteady && isFollowedByAsMuch(expected, next)) this.planned.push(next);
    return end;
  }

  /** Called when a response has been sent, so that the work does not delay it. */
  start(): void {
    if (this.planned.length === 0) return;
    this.queue = [...this.queue.filter((read) => this.isValid(read)), ...this.planned];
    this.planned = [];
    if (!this.isRunning) void this.run();
  }

  /** Forgets all results, and starts no further read. */
  stop(): void {
    this.nextReads = new WeakMap();
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    for (let read = this.queue.shift(); read !== undefined; read = this.queue.shift()) {
      read.verifying = this.verifyEarly(read);
      await read.verifying;
    }
    this.isRunning = false;
  }

  private async verifyEarly(read: NextRead): Promise<void> {
    const mayRead = (): boolean => this.isValid(read) && this.buffers.hasSpare;
    if (!mayRead()) return;
    try {
      read.end = await runAsync(asLongAs(mayRead, verifyBatches(read.range, this.buffers)));
    } catch (error) {
      // Without a result, the fetch reads the range itself, and reports what it finds. A closed file can throw anything.
      const isLeftToFetch = error instanceof MalformedError || isDiskError(error);
      if (!isLeftToFetch && !read.segment.slices.isLeftOver) throw error;
    }
  }

  /** A cleaning replaces the segment, so its readers find no entry. */
  private isValid(read: NextRead): boolean {
    const { segment } = read;
    if (this.nextReads.get(segment) !== read || segment.cuts !== read.cuts) return false;
    return !segment.slices.isLeftOver && this.clock.monotonicMs() - read.plannedMs < VALID_MS;
  }
}

function rangeAfter(range: VerifiedRange, end: BatchEnd): VerifiedRange {
  return {
    ...range,
    from: end.position,
    afterPrevious: end.offset,
    to: end.position + range.to - range.from,
  };
}

/** Whether as many bytes and offsets can be read again. Otherwise the next fetch would ask for a different range. */
function isFollowedByAsMuch(current: NextRead, { range, startOffset }: NextRead): boolean {
  return range.to <= range.sizeBytes && range.limitOffset - startOffset >= startOffset - current.startOffset;
}
