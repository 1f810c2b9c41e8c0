import type { Timers } from '../env/timers.ts';
import { MUCH_MEMORY } from './steps.ts';

/** Time budget per turn of the event loop, in microseconds. It bounds how long other work has to wait. */
const BUDGET_US = 3000;

/**
 * Spreads long tasks over several turns of the event loop. All tasks of one instance share its budget per
 * turn. Steps report estimated costs, because measuring with a clock would make simulations nondeterministic.
 */
export class TimeSlicer {
  private readonly timers: Pick<Timers, 'soon'>;
  private readonly budgetUs: number;
  private leftUs: number;
  private isRenewing = false;
  private readonly waiting: (() => void)[] = [];
  /** Resolves when the last memory-intensive task has finished. */
  private memoryTaken = Promise.resolve();

  constructor(timers: Pick<Timers, 'soon'>, budgetUs = BUDGET_US) {
    this.timers = timers;
    this.budgetUs = budgetUs;
    this.leftUs = budgetUs;
  }

  /** Whether this turn's budget is used up, so that deferrable work should wait. */
  get isSpent(): boolean {
    return this.leftUs <= 0;
  }

  /** Charges work to this turn's budget. */
  spend(us: number): void {
    this.leftUs -= us;
    this.renew();
  }

  /**
   * Runs all steps, synchronously while the budget lasts. Each step yields its cost. Resolves to undefined if
   * `isWanted` returns false between turns.
   */
  async run<T>(steps: Iterator<number, T>, isWanted: () => boolean): Promise<T | undefined> {
    let release: (() => void) | undefined;
    try {
      for (;;) {
        if (this.isSpent) {
          await this.nextTurn();
          if (!isWanted()) return undefined;
        }
        const step = steps.next();
        if (step.done === true) return step.value;
        if (step.value === MUCH_MEMORY) release ??= await this.takeMemory();
        else this.spend(step.value);
      }
    } finally {
      release?.();
    }
  }

  /**
   * Acquires the lock for memory-intensive tasks. Resolves to its release function once all earlier holders
   * have released it.
   */
  private takeMemory(): Promise<() => void> {
    return new Promise((grant) => {
      this.memoryTaken = this.memoryTaken.then(() => new Promise<void>(grant));
    });
  }

  /** Defers an action to a later turn. Deferred actions run one per turn, in FIFO order. */
  later(resume: () => void): void {
    this.waiting.push(resume);
    this.renew();
  }

  /** Promise form of {@link TimeSlicer.later}. */
  nextTurn(): Promise<void> {
    return new Promise((resolve) => this.later(resolve));
  }

  private renew(): void {
    if (this.isRenewing) return;
    this.isRenewing = true;
    this.timers.soon(() => {
      this.isRenewing = false;
      this.leftUs = this.budgetUs;
      const resume = this.waiting.shift();
      if (this.waiting.length > 0) this.renew();
      resume?.();
    });
  }
}
