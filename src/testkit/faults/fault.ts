import { AssertionError } from 'node:assert';
import { millisecondsOf } from '../../base/duration.ts';
import { refuseUnknown, wholeNumber } from '../common/checks.ts';
import type { FaultHost } from '../common/fault-host.ts';
import type { WaitOptions } from '../common/waiting.ts';

/** A fault that has been set. It acts on all that comes from now on, and is lifted at the end of a `using`. */
export interface Fault extends Disposable {
  /** How often it has struck. */
  readonly hits: number;
  /** Whether it may strike again. */
  readonly isActive: boolean;
  once(): this;
  /** Strikes so often and no more; `Infinity` until it is lifted. */
  times(count: number): this;
  /** Lets so many that it would strike go by first. */
  after(count: number): this;
  /** Ends it. What it delays goes on at once; connections on which it has swallowed something are cut. */
  lift(): void;
  /**
   * Resolves when it has struck so often (default: once), and leaders have moved, brokers died or sessions expired for it.
   * Rejects when that has failed, can no longer happen, or has not in time.
   */
  hit(count?: number, options?: WaitOptions): Promise<void>;
}

/** What becomes of requests that a fault holds back when it ends. */
export type Ending = 'go on' | 'drop';

/** States: active -> spent (has struck as often as it should) -> lifted; active -> lifted. */
export class LiveFault implements Fault {
  hits = 0;
  readonly #host: FaultHost;
  readonly #description: string;
  #limit: number;
  #spare = 0;
  #passed = 0;
  /** Hits that have done all they do. */
  #completed = 0;
  #failure: Error | undefined;
  #isLifted = false;
  readonly #holds = new Set<(ending: Ending) => void>();
  readonly #waiters = new Set<() => void>();

  constructor(host: FaultHost, description: string, limit = Number.POSITIVE_INFINITY) {
    this.#host = host;
    this.#description = description;
    this.#limit = limit;
  }

  get isActive(): boolean {
    return !this.#isLifted && this.hits < this.#limit;
  }

  get isLifted(): boolean {
    return this.#isLifted;
  }

  once(): this {
    return this.times(1);
  }

  times(count: number): this {
    if (count !== Number.POSITIVE_INFINITY)
      wholeNumber('the argument of times', count, 1, Number.MAX_SAFE_INTEGER);
    this.#limit = count;
    return this;
  }

  after(count: number): this {
    wholeNumber('the argument of after', count, 0, Number.MAX_SAFE_INTEGER);
    this.#spare = count;
    return this;
  }

  lift(): void {
    this.end('go on');
  }

  [Symbol.dispose](): void {
    this.lift();
  }

  async hit(count = 1, options: WaitOptions = {}): Promise<void> {
    wholeNumber('the argument of hit', count, 1, Number.MAX_SAFE_INTEGER);
    refuseUnknown('hit', options, ['within']);
    const { timers, ms } = this.#host.patience;
    const timeoutMs = millisecondsOf(options.within ?? ms, 'within');
    await new Promise<void>((resolve, reject) => {
      const settle = (error?: Error): void => {
        timer.cancel();
        this.#waiters.delete(check);
        if (error === undefined) resolve();
        else reject(error);
      };
      const miss = (why: string): void => {
        const spared = this.#spare > 0 ? `, after ${this.#passed} of ${this.#spare} had gone by` : '';
        const message = `the fault ${this.#description} has struck ${this.hits} of ${count} times${spared}: ${why}`;
        settle(new AssertionError({ message }));
      };
      const check = (): void => {
        if (this.#completed >= count) settle();
        else if (this.#failure !== undefined) settle(this.#failure);
        else if (this.hits >= count) return;
        else if (this.#isLifted) miss('it has been lifted');
        else if (count > this.#limit) miss(`it is set to strike ${this.#limit} times`);
      };
      const timer = timers.after(timeoutMs, () => miss(`${timeoutMs} ms have passed`));
      this.#waiters.add(check);
      check();
    });
  }

  /** Something fits: says whether it is struck. Who is told so calls `complete` or `fail`. */
  strikes(): boolean {
    if (!this.isActive) return false;
    if (this.#passed < this.#spare) {
      this.#passed++;
      return false;
    }
    this.hits++;
    this.#host.struck?.(this.#description);
    return true;
  }

  complete(): void {
    this.#completed++;
    this.#tell();
  }

  /** A predicate has thrown, or the cluster cannot do what the fault wants. */
  fail(cause: unknown, isMistake = false): void {
    const reason = cause instanceof Error ? cause.message : String(cause);
    this.#failure ??= new Error(`the fault ${this.#description} has failed: ${reason}`, { cause });
    this.#host.failed(this.#failure, isMistake);
    this.lift();
    this.#tell();
  }

  /** `release` is called when the fault ends, unless the function that is returned has been. */
  hold(release: (ending: Ending) => void): () => void {
    if (this.#isLifted) this.#host.env.timers.soon(() => this.end('go on'));
    this.#holds.add(release);
    return () => void this.#holds.delete(release);
  }

  end(ending: Ending): void {
    this.#isLifted = true;
    const holds = [...this.#holds];
    this.#holds.clear();
    for (const release of holds) release(ending);
    this.#tell();
  }

  #tell(): void {
    for (const check of [...this.#waiters]) check();
  }
}
