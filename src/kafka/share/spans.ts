import { DeliveryState } from '../coordinator/share/state-batches.ts';

/** Consecutive records with identical state. */
export interface Span {
  first: number;
  last: number;
  state: number;
  deliveryCount: number;
  /** The member that holds the lock, and when the lock expires. */
  memberId: string;
  deadlineMs: number;
  /** The number of the change that set this state. The records are not redelivered until it is durable. */
  change: number;
  /** The batch in which the records were first delivered, shared by all its spans. */
  batch: { readonly size: number };
}

/** Contiguous spans that cover the offsets in [start, end). */
export class Spans {
  start: number;
  readonly all: Span[] = [];

  constructor(start: number) {
    this.start = start;
  }

  get end(): number {
    const last = this.all.at(-1);
    return last === undefined ? this.start : last.last + 1;
  }

  /** Extends the spans to `last` with never-delivered records. */
  extendTo(last: number): void {
    const first = this.end;
    if (last < first) return;
    const state = DeliveryState.available;
    const batch = { size: last - first + 1 };
    this.all.push({ first, last, state, deliveryCount: 0, memberId: '', deadlineMs: 0, change: 0, batch });
  }

  /** The spans that overlap `first` to `last`. The outer ones may extend beyond the range. */
  touching(first: number, last: number): Span[] {
    return first > last ? [] : this.all.slice(this.indexOf(first), this.indexOf(last) + 1);
  }

  /** Splits spans as needed, and returns those that cover exactly the tracked part of the range. */
  isolate(first: number, last: number): Span[] {
    return first > last ? [] : this.all.slice(this.splitAt(first), this.splitAt(last + 1));
  }

  /** Forgets everything below the offset. */
  startAt(offset: number): void {
    if (offset <= this.start) return;
    this.all.splice(0, this.splitAt(offset));
    this.start = offset;
  }

  /**
   * Splits so that a span boundary lies at `offset`. Returns the index of the first span after the boundary.
   */
  private splitAt(offset: number): number {
    const index = this.indexOf(offset);
    const span = this.all[index];
    if (span === undefined || span.first >= offset) return index;
    this.all.splice(index, 0, { ...span, last: offset - 1 });
    span.first = offset;
    return index + 1;
  }

  /** Index of the first span that ends at or after the offset. */
  private indexOf(offset: number): number {
    let [low, high] = [0, this.all.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.all[middle]?.last ?? Infinity) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
