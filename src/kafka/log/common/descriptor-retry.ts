import { isOutOfDescriptors } from '../../../base/out-of-descriptors.ts';
import type { Env } from '../../../env/env.ts';
import { LogError } from './log-error.ts';

const RETRY_BACKOFF_MS = 200;

/**
 * Retries a disk operation while the process is out of file descriptors. Used for steps that finish a rename
 * or truncation, which no caller would retry.
 */
export class DescriptorRetry {
  private readonly env: Pick<Env, 'timers' | 'log'>;
  private readonly pauses = new Set<() => void>();
  private isStopped = false;

  constructor(env: Pick<Env, 'timers' | 'log'>) {
    this.env = env;
  }

  /**
   * Retries work wrapped in `LogDirFailures.guardRepeatableAsync` until it succeeds or fails for another
   * reason.
   */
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

  /** Called at shutdown: pending retries fail with their last error. */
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
