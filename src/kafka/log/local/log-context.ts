import type { ConcurrencyLimiter } from '../../../base/concurrency-limiter.ts';
import type { Summary } from '../../../base/summary.ts';
import type { Env } from '../../../env/env.ts';
import type { DelayedFileDeleter } from '../common/delayed-file-deleter.ts';
import type { DescriptorRetry } from '../common/descriptor-retry.ts';
import type { LogDirFailures } from '../common/log-dir-failures.ts';
import type { HotTailBudget } from './hot-tail.ts';

/** What all logs of a broker share. */
export interface LogContext {
  readonly env: Env;
  readonly failures: LogDirFailures;
  readonly patience: DescriptorRetry;
  readonly hotTails: HotTailBudget;
  readonly removals: DelayedFileDeleter;
  readonly flushMs: Summary;
  /** By which the small files that each log has go to the disk, a few at a time in a log directory. */
  readonly smallWrites: (logDir: string) => ConcurrencyLimiter;
  /** As it is now. */
  readonly producerIdExpirationMs: () => number;
}
