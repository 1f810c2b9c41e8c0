import type { Log } from '../../env/log.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import type { LogConfig } from './common/log-config.ts';
import type { LeaderEpochCache } from './local/leader-epoch-cache.ts';
import type { LoadedLog } from './local/loaded-log.ts';
import type { LogContext } from './local/log-context.ts';
import type { TopicIdOfLog } from './local/partition-metadata.ts';
import type { ProducerStateManager } from './producer/producer-state-manager.ts';

/** The parts that `openLog` loads from a partition's directory. */
export interface UnifiedLogDependencies {
  readonly context: LogContext;
  readonly topicPartition: TopicPartition;
  /** The log directory (one of `log.dirs`), and the log's own directory in it. */
  readonly logDir: string;
  readonly directory: string;
  readonly config: LogConfig;
  readonly log: Log;
  readonly loaded: LoadedLog;
  readonly producers: ProducerStateManager;
  /** Undefined for magic 0 and 1, which carry no epochs. */
  readonly epochs: LeaderEpochCache | undefined;
  readonly topicId: TopicIdOfLog;
  readonly openEpochs: (config: LogConfig, directory: string) => LeaderEpochCache | undefined;
}
