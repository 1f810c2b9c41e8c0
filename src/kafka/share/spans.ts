import { DeliveryState } from '../coordinator/share/state-batches.ts';

/** Records next to each other of which the same is true. */
export interface Span {
  first: number;
  last: number;
  state: number;
  deliveryCount: number;
  /** Who has them acquired, and until when. */
  memberId: string;
  deadlineMs: number;
  /** The number of the change that gave them their state; they wait until that is durable. */
  change: number;
  /** What was first delivered together, one object for all its parts. */
  batch: { readonly size: number };
}

/** All offsets from `start` to before `end`, in spans without holes. */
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

  /** Adds what is missing up to `last`, as never delivered. */
  extendTo(last: number): void {
    const first = this.end;
    if (last < first) return;
    const state = DeliveryState.available;
    const batch = { size: last - first + 1 };
    this.all.push({ first, last, state, deliveryCount: 0, memberId: '', deadlineMs: 0, change: 0, batch });
  }

  /** The spans that have offsets from `first` to `last`; those at the ends may have others too. */
  touching(first: number, last: number): Span[] {
    return first > last ? [] : this.all.slice(this.indexOf(first), this.indexOf(last) + 1);
  }

  /** The spans that have exactly those offsets, as far as they are here. */
  isolate(first: number, last: number): Span[] {
    return first > last ? [] : this.all.slice(this.splitAt(first), this.splitAt(last + 1));
  }

  /** Forgets everything below the offset. */
  startAt(offset: number): void {
    if (offset <= this.start) return;
    this.all.splice(0, this.splitAt(offset));
    this.start = offset;
  }

  /** Sees to it that no span has both the offset and the one before; gives the index of the first that lies behind the cut. */
  private splitAt(offset: number): number {
    const index = this.indexOf(offset);
    const span = this.all[index];
    if (span === undefined || span.first >= offset) return index;
    this.all.splice(index, 0, { ...span, last: offset - 1 });
    span.first = offset;
    return index + 1;
  }

  /** Of the first span that does not end before the offset. */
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
