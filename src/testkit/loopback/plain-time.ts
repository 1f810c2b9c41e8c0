import type { Clock } from '../../env/clock.ts';
import type { Env } from '../../env/env.ts';
import type { Timer, Timers } from '../../env/timers.ts';

/** What a server or a client has of the cluster's time. */
export interface TimedMachine extends Pick<Env, 'clock' | 'timers' | 'net'> {
  /** None of its timers goes off any more. */
  end(): void;
}

/** The time of a cluster: the real one, with timers that end with their machine. */
export class ClusterTime {
  readonly clock: Clock;
  private readonly real: Pick<Env, 'clock' | 'timers' | 'net'>;

  constructor(real: Pick<Env, 'clock' | 'timers' | 'net'>) {
    this.real = real;
    this.clock = real.clock;
  }

  machine(_role: 'broker' | 'zookeeper' | 'client'): TimedMachine {
    const { clock, net, timers: real } = this.real;
    const set = new Set<Timer>();
    let hasEnded = false;
    const kept = (timer: Timer): Timer => {
      if (hasEnded) timer.cancel();
      else set.add(timer);
      return { cancel: () => void (set.delete(timer) && timer.cancel()) };
    };
    const timers: Timers = {
      after(delayMs, action, options) {
        const come = (): void => {
          timer.cancel();
          action();
        };
        const timer = kept(real.after(delayMs, come, options));
        return timer;
      },
      every: (intervalMs, action, options) => kept(real.every(intervalMs, action, options)),
      soon: (action) => real.soon(() => hasEnded || action()),
    };
    const end = (): void => {
      hasEnded = true;
      for (const timer of set) timer.cancel();
    };
    return { clock, timers, net, end };
  }
}
