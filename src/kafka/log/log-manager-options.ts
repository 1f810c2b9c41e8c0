import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import type { CleanerConfig } from './cleaner/cleaner-config.ts';
import type { LogConfig } from './common/log-config.ts';
import type { JournalLimits } from './journal/journal.ts';
import type { LogTaskTimes } from './log-tasks.ts';

export interface LogManagerOptions extends LogTaskTimes {
  /** `log.dirs`, absolute. */
  readonly logDirs: readonly string[];
  /** The resolved settings of a topic, with or without overrides. */
  readonly configFor: (topic: string) => LogConfig;
  /** The current `producer.id.expiration.ms`. */
  readonly producerIdExpirationMs: () => number;
  /** The current `streamkeeper.disk.reserve.bytes`. */
  readonly reserveBytes?: () => number | undefined;
  /** `num.recovery.threads.per.data.dir`: logs that are loaded at the same time. */
  readonly recoveryThreadsPerDataDir: number;
  readonly cleaner: CleanerConfig;
  /** Memory for the hot tails of all logs together. */
  readonly hotTailBytes: number;
  /** Replaces the defaults, which a short test would not reach. */
  readonly journalLimits?: JournalLimits | undefined;
  /** Called when a log directory fails. Its logs are already removed, and the partitions must go offline. */
  readonly onLogDirFailure: (logDir: string, partitions: readonly TopicPartition[]) => void;
  /** Called when the last log directory fails. The broker cannot continue. */
  readonly onAllLogDirsFailed: () => void;
}
