import { Heap } from '../../../base/heap.ts';
import type { Timers } from '../../../env/timers.ts';
import { originalBytes } from '../consumer/fetch/original-bytes.ts';
import type { AssignedPartition } from '../consumer/state/assigned-partition.ts';
import type { ReceivedRecord } from '../consumer/state/consumer-record.ts';
import type { Call } from './call.ts';
import { Job } from './job.ts';
import type { RunSettings } from './settings.ts';

export interface BacklogPorts {
  readonly settings: RunSettings;
  readonly timers: Timers;
  /** A job has become ready by the clock. */
  readonly wake: () => void;
}

/**
 * The records of a partition from its oldest unfinished one on, and which of them may begin. What is committed is the
 * offset of that record, so offsets that no record has (compaction, transactions) hold up nothing.
 */
export class Backlog<K, V> {
  readonly partition: AssignedPartition;
  readonly calls = new Set<Call>();
  /** Nothing more is read of the partition: it goes, or the run ends. */
  isEnding = false;
  private readonly ports: BacklogPorts;
  /** Of earlier times at which the partition was here: their calls come first. */
  private former: readonly Backlog<K, V>[];
  private first: Job<K, V> | undefined;
  private last: Job<K, V> | undefined;
  /** Records in the jobs from `first` to `last`. */
  private count = 0;
  /** The last job of each lane that has one. */
  private readonly lanes = new Map<string, Job<K, V>>();
  /** The oldest first: that moves the committed offset, and a busy key does not wait behind all others each time. */
  private readonly ready = new Heap<Job<K, V>>((a, b) => a.offset < b.offset);
  /** A batch takes records until it is full or begins. */
  private open: Job<K, V> | undefined;
  private readonly resting = new Set<Job<K, V>>();
  private lastOffset = -1;
  private lastBegun = -1;
  /** Nothing behind this offset begins. */
  private limit = Number.POSITIVE_INFINITY;
  private seeks: number;

  constructor(partition: AssignedPartition, ports: BacklogPorts, former: readonly Backlog<K, V>[]) {
    this.partition = partition;
    this.ports = ports;
    this.former = former;
    this.seeks = partition.seeks;
  }

  get oldest(): Job<K, V> | undefined {
    this.followPosition();
    return this.first;
  }

  /** The job that may begin now. */
  get next(): Job<K, V> | undefined {
    this.followPosition();
    let job = this.ready.peek();
    for (; job?.isDone === true; job = this.ready.peek()) {
      this.ready.pop();
      this.leaveLane(job);
    }
    if (job === undefined || job.offset > this.limit || this.partition.paused) return undefined;
    if (this.former.length > 0) this.former = this.former.filter(({ calls }) => calls.size > 0);
    return this.former.length > 0 || this.partition.gone ? undefined : job;
  }

  /** Whether it holds enough; `mostBytes` are of fetched data, which stays in memory for the sake of any record in it. */
  isFull(maxBytes: number): boolean {
    const { first, partition } = this;
    if (this.isEnding) return true;
    if (first === undefined) return false;
    const { readAhead } = this.ports.settings;
    // Who has had to stop goes on with many at once.
    const isLong = partition.isHeld ? this.count > readAhead / 2 : this.count >= readAhead;
    return isLong || partition.handedBytes - first.bytesBefore >= maxBytes;
  }

  add(record: ReceivedRecord<K, V>): void {
    const { size, waitMs } = this.ports.settings;
    this.followPosition();
    if (record.offset <= this.lastOffset) this.dropFrom(record.offset);
    this.lastOffset = record.offset;
    this.count++;
    if (this.open !== undefined) {
      if (this.open.records.push(record) >= size) this.closeBatch();
      return;
    }
    const job = new Job(record, this.laneOf(record), this.partition.handedBytes);
    if (this.last === undefined) this.first = job;
    else this.last.next = job;
    this.last = job;
    if (size > 1) this.open = job;
    if (size > 1 && waitMs > 0) this.after(waitMs, job, () => this.enterLane(job));
    else this.enterLane(job);
  }

  /** `job` is what {@link next} has given. */
  begin(job: Job<K, V>, call: Call, nowMs: number): void {
    this.ready.pop();
    if (job === this.open) this.open = undefined;
    job.sinceMs ??= nowMs;
    if (job.offset > this.lastBegun) this.lastBegun = job.offset;
    this.calls.add(call);
  }

  finished(job: Job<K, V>): void {
    job.isDone = true;
    this.leaveLane(job);
    this.trim();
  }

  /** It stays the first of its lane. */
  putBack(job: Job<K, V>): void {
    this.ready.push(job);
  }

  rest(job: Job<K, V>, delayMs: number): void {
    if (job.isDone) this.putBack(job);
    else if (this.isEnding) this.stopAt(job);
    else {
      this.resting.add(job);
      this.after(delayMs, job, () => this.wakeUp(job));
    }
  }

  /** Nothing behind a job that stays unfinished can be committed, so nothing behind it begins. */
  stopAt(job: Job<K, V>): void {
    this.limit = Math.min(this.limit, job.offset - 1);
  }

  /**
   * Lets only begin what is needed to leave no gap behind the records that were `begun`, which the next owner would
   * do again; or all that was `read`. Back-offs are not waited for.
   */
  windDown(upTo: 'begun' | 'read'): void {
    this.isEnding = true;
    this.partition.isHeld = true;
    this.closeBatch();
    if (upTo === 'begun') this.limit = Math.min(this.limit, this.lastBegun);
    for (const job of this.resting) {
      job.timer?.cancel();
      this.stopAt(job);
    }
    this.resting.clear();
  }

  /** Nothing more begins, and what runs is told to end. */
  giveUp(why: string): void {
    this.windDown('begun');
    this.limit = -1;
    for (const call of this.calls) call.abort(why);
  }

  private laneOf(record: ReceivedRecord<K, V>): string | undefined {
    const { order } = this.ports.settings;
    if (order !== 'key') return order === 'partition' ? '' : undefined;
    return originalBytes(record).key?.toString('latin1');
  }

  private after(delayMs: number, job: Job<K, V>, action: () => void): void {
    job.timer = this.ports.timers.after(Math.ceil(delayMs), () => {
      job.timer = undefined;
      action();
      this.ports.wake();
    });
  }

  private wakeUp(job: Job<K, V>): void {
    job.timer?.cancel();
    this.resting.delete(job);
    this.putBack(job);
  }

  private closeBatch(): void {
    const { open } = this;
    this.open = undefined;
    if (open?.timer === undefined) return;
    open.timer.cancel();
    open.timer = undefined;
    this.enterLane(open);
  }

  private enterLane(job: Job<K, V>): void {
    const before = job.lane === undefined ? undefined : this.lanes.get(job.lane);
    if (job.lane !== undefined) this.lanes.set(job.lane, job);
    if (before === undefined) this.ready.push(job);
    else before.nextInLane = job;
  }

  private leaveLane(job: Job<K, V>): void {
    if (job.nextInLane !== undefined) this.ready.push(job.nextInLane);
    else if (job.lane !== undefined) this.lanes.delete(job.lane);
    job.nextInLane = undefined;
  }

  private trim(): void {
    for (let job = this.first; job?.isDone === true; job = this.first) {
      this.count -= job.records.length;
      this.first = job.next;
      // Whatever keeps a finished job is not to keep all that came later.
      job.next = undefined;
    }
    if (this.first === undefined) this.last = undefined;
  }

  /** A seek voids all that was read ahead; a log that was cut off, what it has no more. */
  private followPosition(): void {
    const { seeks, position } = this.partition;
    if (seeks !== this.seeks) this.dropFrom(0);
    else if (position <= this.lastOffset) this.dropFrom(position);
    this.seeks = seeks;
  }

  private dropFrom(offset: number): void {
    this.closeBatch();
    for (let job = this.first; job !== undefined; job = job.next) if (job.offset >= offset) job.isDone = true;
    for (const job of this.resting) if (job.isDone) this.wakeUp(job);
    this.trim();
    this.lastOffset = offset - 1;
    this.lastBegun = Math.min(this.lastBegun, this.lastOffset);
  }
}
