import type { Timers } from '../../env/timers.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { CommandResult } from '../metadata/controller-commands.ts';

const WAIT_MS = 500;

/**
 * Responds to controller commands that wait for a stalled disk, such as one that creates a log, or behind such a
 * command. A controller sends one at a time, so it would never learn that a leader has resigned. The commands are still
 * applied, in order.
 */
export class EarlyResponses {
  private readonly timers: Timers;
  private readonly isNeeded: () => boolean;
  /** The number of commands that have a response and are not applied yet. */
  private unapplied = 0;

  constructor(timers: Timers, isNeeded: () => boolean) {
    this.timers = timers;
    this.isNeeded = isNeeded;
  }

  to(applied: Promise<CommandResult>, early: () => CommandResult['partitions']): Promise<CommandResult> {
    return new Promise((resolve, reject) => {
      let isEarly = false;
      const respondIfNeeded = (): void => {
        if (!this.isNeeded()) return;
        timer.cancel();
        isEarly = true;
        this.unapplied += 1;
        resolve({ errorCode: ErrorCode.NONE, partitions: early() });
      };
      const timer = this.timers.every(WAIT_MS, respondIfNeeded);
      if (this.unapplied > 0) respondIfNeeded();
      void applied.then(resolve, reject).then(() => {
        timer.cancel();
        if (isEarly) this.unapplied -= 1;
      });
    });
  }
}
