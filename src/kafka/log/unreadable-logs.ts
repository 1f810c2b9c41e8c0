import type { Env } from '../../env/env.ts';
import { topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import { asideDirectoryName } from './common/directory-names.ts';
import { describeDiskError, isFailedRead, storageError } from './common/log-error.ts';
import type { LogDirectory, UnreadableLog } from './log-directory.ts';

/**
 * Logs that failed to load because of their contents or an unreadable block. They are left untouched for an operator to
 * repair. Their partitions are offline on this broker, and no new log is created for them.
 */
export class UnreadableLogs {
  private readonly env: Env;
  private readonly logs = new Map<string, UnreadableLog>();

  constructor(env: Env) {
    this.env = env;
  }

  add(log: UnreadableLog): void {
    const { topicPartition, directory, isFuture, error } = log;
    if (!isFuture) this.logs.set(topicPartitionKey(topicPartition), log);
    const fate = isFuture ? 'the future replica is abandoned' : 'the partition is offline on this broker';
    const remedy = isFailedRead(error) ? `. ${describeDiskError(error)}` : '';
    this.env.log.error(`Cannot load the log in ${directory}, which is left unchanged: ${fate}${remedy}`, {
      error,
    });
  }

  has(key: string): boolean {
    return this.logs.has(key);
  }

  /** Throws KAFKA_STORAGE_ERROR if the partition has an unreadable log. */
  refuse(key: string): void {
    const log = this.logs.get(key);
    if (log === undefined) return;
    const { directory, error } = log;
    throw storageError(`${directory} holds a log that cannot be loaded: ${error.message}`, error);
  }

  /** Deletes an unreadable log whose topic was deleted. Returns false if there is none. */
  async remove(key: string, directories: Iterable<LogDirectory>, delayMs: number): Promise<boolean> {
    const log = this.logs.get(key);
    const owner = [...directories].find(({ path }) => log?.directory === `${path}/${key}`);
    if (log === undefined || owner === undefined) return false;
    await owner.discard(key, asideDirectoryName(log.topicPartition, 'delete', this.env.random), delayMs);
    this.logs.delete(key);
    return true;
  }
}
