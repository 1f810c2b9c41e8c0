import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import { KafkaError } from '../common/kafka-error.ts';

/** So many records may be with the serializers, or be done and wait for one before them. */
const MAX_CONCURRENT = 1000;

/** A record on its way through the serializers. */
export interface SerializingJob<T> {
  readonly topic: string;
  readonly signal: AbortSignal | undefined;
  start(): T | Promise<T>;
  /** One of these two is called, once, after that of every job before. */
  done(result: T): void;
  failed(error: Error): void;
}

interface Entry<T> {
  readonly job: SerializingJob<T>;
  readonly deadlineMs: number;
  outcome: { readonly result: T } | { readonly error: Error } | undefined;
  next: Entry<T> | undefined;
  /** Those who wait for it to have left. */
  passed: (() => void)[] | undefined;
}

/** Lets records be serialized side by side and go on in the order in which they came, within `maxBlockMs` each. */
export class Serializing<T> {
  private readonly env: Env;
  private readonly maxBlockMs: number;
  private first: Entry<T> | undefined;
  private last: Entry<T> | undefined;
  private firstUnstarted: Entry<T> | undefined;
  private started = 0;
  private timer: Timer | undefined;
  private isMoving = false;

  constructor(env: Env, maxBlockMs: number) {
    this.env = env;
    this.maxBlockMs = maxBlockMs;
  }

  get isEmpty(): boolean {
    return this.first === undefined;
  }

  get hasRoom(): boolean {
    return this.started < MAX_CONCURRENT;
  }

  add(job: SerializingJob<T>): void {
    const deadlineMs = this.env.clock.monotonicMs() + this.maxBlockMs;
    const entry: Entry<T> = { job, deadlineMs, outcome: undefined, next: undefined, passed: undefined };
    if (this.last !== undefined) this.last.next = entry;
    this.last = entry;
    this.first ??= entry;
    this.firstUnstarted ??= entry;
    this.move();
  }

  /** Calls back once all that are here now have left. */
  whenPassed(action: () => void): void {
    if (this.last === undefined) action();
    else this.last.passed = [...(this.last.passed ?? []), action];
  }

  fail(error: Error): void {
    for (let entry = this.first; entry !== undefined; entry = entry.next) entry.outcome = { error };
    this.move();
  }

  private move(): void {
    // Serializers and interceptors may send, too.
    if (this.isMoving) return;
    this.isMoving = true;
    try {
      while (this.passFirst() || this.startNext());
    } finally {
      this.isMoving = false;
    }
    if (this.first === undefined) {
      this.timer?.cancel();
      this.timer = undefined;
    } else {
      const leftMs = Math.max(1, Math.ceil(this.first.deadlineMs - this.env.clock.monotonicMs()));
      this.timer ??= this.env.timers.after(leftMs, () => this.checkTimeouts());
    }
  }

  private passFirst(): boolean {
    const entry = this.first;
    if (entry?.outcome === undefined || entry === this.firstUnstarted) return false;
    const { job, outcome, next } = entry;
    this.first = next;
    if (next === undefined) this.last = undefined;
    // A serializer that never answers must not keep all later records in memory.
    entry.next = undefined;
    this.started--;
    if (job.signal?.aborted === true) job.failed(new KafkaError('INVALID_STATE', 'the send was aborted'));
    else if ('error' in outcome) job.failed(outcome.error);
    else job.done(outcome.result);
    for (const action of entry.passed ?? []) action();
    return true;
  }

  private startNext(): boolean {
    const entry = this.firstUnstarted;
    if (entry === undefined || !this.hasRoom) return false;
    this.firstUnstarted = entry.next;
    this.started++;
    if (entry.outcome !== undefined) return true;
    const settle = (outcome: Entry<T>['outcome']): void => {
      entry.outcome ??= outcome;
      this.move();
    };
    const fail = (error: unknown): void =>
      settle({ error: error instanceof Error ? error : new Error(String(error)) });
    try {
      const given = entry.job.start();
      if (given instanceof Promise) given.then((result) => settle({ result }), fail);
      else settle({ result: given });
    } catch (error) {
      fail(error);
    }
    return true;
  }

  private checkTimeouts(): void {
    this.timer = undefined;
    const nowMs = this.env.clock.monotonicMs();
    for (let entry = this.first; entry !== undefined && entry.deadlineMs <= nowMs; entry = entry.next) {
      const text = `a record for topic ${entry.job.topic} was not serialized within ${this.maxBlockMs} ms (maxBlockMs)`;
      entry.outcome ??= { error: new KafkaError('TIMED_OUT', text, { retriable: true }) };
    }
    this.move();
  }
}
