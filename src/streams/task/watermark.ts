import { assert } from '../../base/assert.ts';
import type { EventClock, ProcessorContext } from '../core/processor.ts';
import { DELAY_ENTRY, WATERMARK_AT_ENTRY, WATERMARK_ENTRY } from './offset-metadata.ts';

type Metadata = Pick<ProcessorContext, 'getMetadata' | 'setMetadata'>;

/** One operator's copy of the watermark. The highest timestamp beyond it is committed with the offsets. */
class OperatorClock implements EventClock {
  watermark: number;
  confirmed: number;
  onConfirmed: (() => void) | undefined;
  readonly entry: string;
  readonly advance: (time: number) => void;
  /** The lowest timestamp that a cache or asynchronous work holds in front of the operator, or Infinity. */
  readonly lowestHeld: () => number;
  private readonly metadata: Metadata;

  constructor(
    watermark: number,
    entry: string,
    metadata: Metadata,
    advance: (time: number) => void,
    lowestHeld: () => number,
  ) {
    this.watermark = watermark;
    this.confirmed = watermark;
    this.entry = entry;
    this.metadata = metadata;
    this.advance = advance;
    this.lowestHeld = lowestHeld;
  }

  get pendingTime(): number {
    return this.metadata.getMetadata(this.entry) ?? -1;
  }

  observe(timestamp: number): number {
    if (timestamp <= this.watermark) return timestamp;
    if (timestamp > this.pendingTime) this.metadata.setMetadata(this.entry, timestamp);
    return this.watermark;
  }
}

/** Limits the stream time of a task's operators and stores, because upstream tasks can still send earlier records. */
export class Watermark {
  /** Infinity if the task has none. */
  time: number;
  /** The time to which {@link apply} raises the watermark. */
  target: number;
  /** The time that decides what is late. It is below `target` while that assumes ordered input. */
  confirmed: number;
  /** Whether all input passes through one chain of tasks, so that each record also tells how far they are. */
  followsRecords = false;
  /** Whether it rises before each record, to the lowest timestamp that the task's inputs can still have. */
  followsInputs = false;
  /** False if one instance orders all input, so that a stream-time punctuator can run between the records. */
  limitsPunctuators = true;
  private readonly times: Map<string, number>;
  private readonly clocks: OperatorClock[] = [];
  /** By the id of a sub-topology downstream, how far the timestamps of its input can lag behind this task's time. */
  private readonly delays = new Map<number, number>();

  /** `times` are committed with the task's offsets. */
  constructor(times: Map<string, number>, isUsed: boolean) {
    this.times = times;
    this.time = isUsed ? -1 : Infinity;
    this.target = this.time;
    this.confirmed = this.time;
  }

  /** The highest timestamp that an operator has seen beyond the watermark, or -1. */
  get pendingTime(): number {
    return this.clocks.reduce((time, { pendingTime }) => Math.max(time, pendingTime), -1);
  }

  /** How far the timestamps of the task's output to repartition topics can lag behind its time. */
  get delayMs(): number {
    return Math.max(0, ...this.delays.values());
  }

  /** Sets the time without running any operator. */
  set(time: number): void {
    this.time = time;
    this.target = time;
    this.confirmed = time;
    for (const clock of this.clocks) {
      clock.watermark = time;
      clock.confirmed = time;
    }
  }

  /** Raises `confirmed`. Parents learn it first, so that what they release is not late for their children. */
  confirm(time: number): void {
    if (time <= this.confirmed) return;
    for (const clock of this.clocks) {
      clock.confirmed = time;
      clock.onConfirmed?.();
    }
    this.confirmed = time;
  }

  /** Call it before a record raises the task's `streamTime`. It does not skip what waits for the watermark. */
  follow(timestamp: number, streamTime: number): void {
    if (this.followsRecords && timestamp > this.target && this.time >= Math.max(streamTime, this.pendingTime))
      this.set(timestamp);
  }

  addClock(
    metadata: Metadata,
    advance: (time: number) => void,
    lowestHeld: () => number,
    onConfirmed?: () => void,
  ): EventClock {
    const clock = new OperatorClock(this.time, `#${this.clocks.length}`, metadata, advance, lowestHeld);
    clock.onConfirmed = onConfirmed;
    this.clocks.push(clock);
    return clock;
  }

  /** Notes an operator that delays its results, which reach these sub-topologies. */
  addDelay(delayMs: number, readers: Iterable<number>): void {
    for (const id of readers) this.delays.set(id, (this.delays.get(id) ?? 0) + delayMs);
  }

  /** Updates the entries that the next owner and downstream tasks read. Call it before each commit. */
  publish(partitionTime: number): void {
    const { times } = this;
    for (const name of times.keys())
      if (name === WATERMARK_ENTRY || name === WATERMARK_AT_ENTRY || name.startsWith(DELAY_ENTRY))
        times.delete(name);
    if (this.time < Infinity) times.set(WATERMARK_ENTRY, this.time).set(WATERMARK_AT_ENTRY, partitionTime);
    for (const [id, delayMs] of this.delays)
      if (delayMs > 0) times.set(`${DELAY_ENTRY}${id}`, Math.min(delayMs, Number.MAX_SAFE_INTEGER));
  }

  /**
   * Advances the operators towards `target` but not past `until`, parents first, and returns whether `time` has risen.
   * None passes a record that is still held in front of it, so the next call may continue. Stores expire entries last.
   */
  apply(lowestHeld: () => number, until = Infinity): boolean {
    let limit = Math.min(this.target, until);
    let time = limit;
    for (const clock of this.clocks) {
      assert(clock.watermark >= this.time, 'stores expire nothing that an operator keeps open');
      assert(clock.watermark <= this.target, 'no operator passes the time that upstream tasks have reached');
      const own = Math.min(limit, clock.lowestHeld() - 1);
      const { pendingTime } = clock;
      time = Math.min(time, own);
      // Its children must not pass the results that it has yet to release.
      if (pendingTime > own) limit = own;
      if (clock.watermark >= own) continue;
      clock.watermark = own;
      if (pendingTime < 0) continue;
      if (pendingTime <= own) this.times.delete(clock.entry);
      clock.advance(Math.min(pendingTime, own));
    }
    time = Math.min(time, lowestHeld() - 1);
    if (time <= this.time) return false;
    this.time = time;
    return true;
  }
}
