import type { Timers } from '../../env/timers.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { CommandResult } from '../metadata/controller-commands.ts';

const WAIT_MS = 500;

interface EarlyResponsesDependencies {
  readonly timers: Timers;
  readonly isNeeded: () => boolean;
  /** Asks the controller to resend the roles of this broker's replicas. */
  readonly askController: () => void;
}

/**
 * Responds to controller commands that wait for a stalled disk, such as one that creates a log, or behind such a
 * command. A controller sends one at a time, so it would never learn that a leader has resigned. The commands are still
 * applied, in order.
 */
export class EarlyResponses {
  /** If set, the controller may have missed that a replica has taken its role. */
  wereSent = false;
  private readonly deps: EarlyResponsesDependencies;
  /** The number of commands that have a response and are not applied yet. */
  private unapplied = 0;

  constructor(deps: EarlyResponsesDependencies) {
    this.deps = deps;
  }

  to(applied: Promise<CommandResult>, early: () => CommandResult['partitions']): Promise<CommandResult> {
    const { timers, isNeeded, askController } = this.deps;
    return new Promise((resolve, reject) => {
      let isEarly = false;
      const respondIfNeeded = (): void => {
        if (!isNeeded()) return;
        timer.cancel();
        isEarly = true;
        this.wereSent = true;
        this.unapplied += 1;
        resolve({ errorCode: ErrorCode.NONE, partitions: early() });
      };
      const timer = timers.every(WAIT_MS, respondIfNeeded);
      if (this.unapplied > 0) respondIfNeeded();
      void applied.then(resolve, reject).then(() => {
        timer.cancel();
        if (isEarly && --this.unapplied === 0) askController();
      });
    });
  }
}
