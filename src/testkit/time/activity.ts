import type { Env } from '../../env/env.ts';

/** Real time in which a cluster with a large backlog gets through it on a busy machine. */
const IDLE_TIMEOUT_MS = 10_000;

/** Counts what is under way in a cluster and needs no time: bytes on links, work put off to the next turn. */
export class Activity {
  private readonly real: Pick<Env, 'clock' | 'timers'>;
  private inProgress = 0;

  constructor(real: Pick<Env, 'clock' | 'timers'>) {
    this.real = real;
  }

  soon(action: () => void): void {
    this.inProgress++;
    this.real.timers.soon(() => {
      this.inProgress--;
      action();
    });
  }

  async during<T>(work: Promise<T>): Promise<T> {
    this.inProgress++;
    try {
      return await work;
    } finally {
      this.inProgress--;
    }
  }

  /** A turn of the event loop, in which real sockets are read too. */
  turn(): Promise<void> {
    return new Promise((resolve) => this.real.timers.soon(resolve));
  }

  /** For how long things may go on without any time passing. The function throws once that is over. */
  deadline(): () => void {
    const { clock } = this.real;
    const endMs = clock.monotonicMs() + IDLE_TIMEOUT_MS;
    return () => {
      if (clock.monotonicMs() < endMs) return;
      throw new Error(
        `time cannot be advanced: the cluster has not come to rest within ${IDLE_TIMEOUT_MS / 1000} s. ` +
          'Stop the loop that sends or asks without a pause before calling advance()',
      );
    };
  }

  /** Resolves when nothing more will happen until time passes. */
  async untilIdle(): Promise<void> {
    const check = this.deadline();
    await this.turn();
    while (this.inProgress > 0) {
      check();
      await this.turn();
    }
  }
}
