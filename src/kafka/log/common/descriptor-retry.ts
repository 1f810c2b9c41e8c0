import { isOutOfDescriptors } from '../../../base/out-of-descriptors.ts';
import type { Env } from '../../../env/env.ts';
import { LogError } from './log-error.ts';

const RETRY_BACKOFF_MS = 200;

/**
 * Waits out a want of file descriptors, for disk work that is the second half of something and that nobody would ask for
 * again: a log has its new name already, or has been cut.
 */
export class DescriptorRetry {
  private readonly env: Pick<Env, 'timers' | 'log'>;
  private readonly pauses = new Set<() => void>();
  private isStopped = false;

  constructor(env: Pick<Env, 'timers' | 'log'>) {
    this.env = env;
  }

  /** Repeats work that `LogDirFailures.guardRepeatableAsync` guards until it is done, or fails for another reason. */
  async run(work: () => Promise<void>): Promise<void> {
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await work();
      } catch (error) {
        if (!(error instanceof LogError && isOutOfDescriptors(error.cause))) throw error;
        if (isFirst) this.env.log.error(error.message);
        if (!this.isStopped) await this.pause();
        if (this.isStopped) throw error;
      }
    }
  }

  /** The broker stops: what waits fails with its last error. */
  end(): void {
    this.isStopped = true;
    for (const end of [...this.pauses]) end();
  }

  private pause(): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.pauses.delete(end);
        resolve();
      };
      const timer = this.env.timers.after(RETRY_BACKOFF_MS, end);
      this.pauses.add(end);
    });
  }
}
