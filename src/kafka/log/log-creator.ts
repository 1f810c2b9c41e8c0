import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import type { LogConfig } from './common/log-config.ts';
import { LogError, storageError } from './common/log-error.ts';
import type { LogContext } from './local/log-context.ts';
import type { LogDirectory } from './log-directory.ts';
import type { UnifiedLog } from './unified-log.ts';

/** Chooses the log directory of a new log, creates the log, and adds it to the broker's logs. */
export class LogCreator {
  private readonly context: LogContext;
  private readonly directories: ReadonlyMap<string, LogDirectory>;
  private readonly logs: Map<string, UnifiedLog>;
  private readonly configFor: (topic: string) => LogConfig;
  /** The requested log directory of replicas that do not exist here yet. */
  private readonly preferredLogDirs = new Map<string, string>();

  constructor(
    context: LogContext,
    directories: ReadonlyMap<string, LogDirectory>,
    logs: Map<string, UnifiedLog>,
    configFor: (topic: string) => LogConfig,
  ) {
    this.context = context;
    this.directories = directories;
    this.logs = logs;
    this.configFor = configFor;
  }

  prefer(topicPartition: TopicPartition, logDir: string): void {
    this.preferredLogDirs.set(topicPartitionKey(topicPartition), logDir);
  }

  create(topicPartition: TopicPartition): UnifiedLog {
    const key = topicPartitionKey(topicPartition);
    let failure: unknown;
    const preferred = this.preferredLogDirs.get(key);
    this.preferredLogDirs.delete(key);
    const isLive = preferred !== undefined && this.directories.has(preferred);
    for (const logDir of isLive ? [preferred] : this.leastUsedFirst()) {
      try {
        const log = this.createIn(topicPartition, logDir, key);
        this.logs.set(key, log);
        this.context.env.log.info(`Created ${log.directory}`);
        return log;
      } catch (error) {
        if (!(error instanceof LogError)) throw error;
        failure = error;
        if (this.context.failures.isOffline(logDir) || error.error === 'INCONSISTENT_TOPIC_ID') continue;
        // The log's directory may already exist, and creating another one elsewhere would leave a duplicate
        // at the next start.
        this.preferredLogDirs.set(key, logDir);
        break;
      }
    }
    throw failure ?? storageError(`no log directory is online for ${key}`);
  }

  /** Creates a log in the directory `name`, without adding it to the current logs. */
  createIn(topicPartition: TopicPartition, logDir: string, name: string): UnifiedLog {
    const directory = this.directories.get(logDir);
    if (directory === undefined) throw storageError(`log directory ${logDir} is offline`);
    return directory.createLog(topicPartition, name, this.configFor(topicPartition.topic));
  }

  private leastUsedFirst(): readonly string[] {
    const logDirs = [...this.directories.keys()];
    if (logDirs.length === 1) return logDirs;
    const counts = new Map(logDirs.map((logDir) => [logDir, 0]));
    for (const { logDir } of this.logs.values()) counts.set(logDir, (counts.get(logDir) ?? 0) + 1);
    const fullness = (logDir: string): number => Number(this.context.spaceOf(logDir).isFull);
    return [...counts]
      .sort((a, b) => fullness(a[0]) - fullness(b[0]) || a[1] - b[1])
      .map(([logDir]) => logDir);
  }
}
