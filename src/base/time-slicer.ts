import type { Timers } from '../env/timers.ts';
import { MUCH_MEMORY } from './steps.ts';

/** What long work may take of one turn of the event loop, in microseconds: whoever comes meanwhile waits no longer. */
const BUDGET_US = 3000;

/**
 * Has long work done in steps, so that others have their turns in between. All that goes by the same pace shares what it may take
 * of a turn. Steps say how long they take, about: a clock would tell it better, and simulations could not be repeated.
 */
export class TimeSlicer {
  private readonly timers: Pick<Timers, 'soon'>;
  private readonly budgetUs: number;
  private leftUs: number;
  private isRenewing = false;
  private readonly waiting: (() => void)[] = [];
  /** Until the last work that has asked for much memory is over. */
  private memoryTaken = Promise.resolve();

  constructor(timers: Pick<Timers, 'soon'>, budgetUs = BUDGET_US) {
    this.timers = timers;
    this.budgetUs = budgetUs;
    this.leftUs = budgetUs;
  }

  /** This turn has had its share: what can wait does. */
  get isSpent(): boolean {
    return this.leftUs <= 0;
  }

  /** Counts what has been done in this turn. */
  spend(us: number): void {
    this.leftUs -= us;
    this.renew();
  }

  /**
   * Takes steps until they end, at once as far as this turn has room. Each yields how long it was; between two turns `isWanted` may
   * say that nobody wants the rest, which gives undefined.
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

  /** Resolves when all who asked before have called what they got. */
  private takeMemory(): Promise<() => void> {
    return new Promise((grant) => {
      this.memoryTaken = this.memoryTaken.then(() => new Promise<void>(grant));
    });
  }

  /** Does what could not be done in this turn in a later one: one thing a turn, in the order in which they have come. */
  later(resume: () => void): void {
    this.waiting.push(resume);
    this.renew();
  }

  /** {@link TimeSlicer.later}, as a promise. */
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
