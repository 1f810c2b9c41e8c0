import type { ConcurrencyLimiter } from '../../../base/concurrency-limiter.ts';
import type { Summary } from '../../../base/summary.ts';
import type { Env } from '../../../env/env.ts';
import type { DelayedFileDeleter } from '../common/delayed-file-deleter.ts';
import type { DescriptorRetry } from '../common/descriptor-retry.ts';
import type { LogDirFailures } from '../common/log-dir-failures.ts';
import type { HotTailBudget } from './hot-tail.ts';

/** Services shared by all logs of a broker. */
export interface LogContext {
  readonly env: Env;
  readonly failures: LogDirFailures;
  readonly patience: DescriptorRetry;
  readonly hotTails: HotTailBudget;
  readonly removals: DelayedFileDeleter;
  readonly flushMs: Summary;
  /** Limits concurrent writes of small per-log files in a log directory. */
  readonly smallWrites: (logDir: string) => ConcurrencyLimiter;
  /** The current `producer.id.expiration.ms`. */
  readonly producerIdExpirationMs: () => number;
}
