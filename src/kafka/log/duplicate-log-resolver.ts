import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import { LogDirectoryError } from './log-directory.ts';
import type { UnifiedLog } from './unified-log.ts';

/** A partition as the cluster has it today. */
export interface CurrentPartitionState {
  /** Null when the topic has none, or nobody knows. */
  readonly topicId: string | null;
  /** Others count on what this broker has. */
  readonly isInSync: boolean;
}

/** Null when there is no topic of that name. */
export type PartitionStateLookup = (topicPartition: TopicPartition) => Promise<CurrentPartitionState | null>;

interface DuplicateSet {
  readonly logs: Map<string, UnifiedLog>;
  readonly rivals: UnifiedLog[];
}

/**
 * Partitions that have logs in several log directories: the broker fell while one was taking the place of another, or a
 * directory that had failed is back, whose replicas have come elsewhere since, perhaps those of a new topic of the same name.
 * Apache's `LogManager.loadLog` (3.9) does not start then.
 */
export class DuplicateLogResolver {
  private readonly duplicateSets: DuplicateSet[] = [];

  /** Both are loaded; which of them is to be in `logs` is decided by {@link settle}. */
  addDuplicate(log: UnifiedLog, other: UnifiedLog, logs: Map<string, UnifiedLog>): void {
    const known = this.duplicateSets.find(
      (contest) => contest.logs === logs && contest.rivals.includes(other),
    );
    if (known === undefined) this.duplicateSets.push({ logs, rivals: [other, log] });
    else known.rivals.push(log);
  }

  /**
   * Has the right logs in their places, and gives those that are in nobody's use any more. Where the right one is in a
   * directory that has failed since, no other takes its place. Throws {@link LogDirectoryError} where records may be lost
   * by a wrong choice.
   */
  async settle(
    ask: PartitionStateLookup,
    isOnline: (log: UnifiedLog) => boolean,
  ): Promise<readonly UnifiedLog[]> {
    const left: UnifiedLog[] = [];
    for (const { logs, rivals } of this.duplicateSets.splice(0)) {
      const chosen = await choose(rivals, ask, isOnline);
      const key = topicPartitionKey(chosen.topicPartition);
      if (isOnline(chosen)) logs.set(key, chosen);
      else logs.delete(key);
      left.push(...rivals.filter((each) => each !== chosen));
    }
    return left;
  }
}

async function choose(
  rivals: readonly UnifiedLog[],
  ask: PartitionStateLookup,
  isOnline: (log: UnifiedLog) => boolean,
): Promise<UnifiedLog> {
  const [{ topicId, topicPartition }] = rivals as [UnifiedLog];
  if (topicId !== undefined && rivals.every((each) => each.topicId === topicId)) return furthestOf(rivals);
  const current = await ask(topicPartition);
  const own = rivals.filter((each) => each.topicId !== undefined && each.topicId === current?.topicId);
  if (own.length > 0) return furthestOf(own);
  const online = rivals.filter(isOnline);
  // Creations that failed half-way leave such logs, and no choice among them loses anything.
  const unnamed = online.find((each) => each.topicId === undefined);
  if (unnamed !== undefined && rivals.every((each) => each.logEndOffset === 0)) return unnamed;
  // A topic's id may have changed (KAFKA-14190): another one does not say that a log is of no use.
  if (online.length > 1 && current?.isInSync === true) {
    const directories = rivals.map(({ directory }) => directory).join(' and in ');
    throw new LogDirectoryError(
      `partition ${topicPartitionKey(topicPartition)} has a log in ${directories}: remove the one in the log directory ` +
        'that has failed before',
    );
  }
  return furthestOf(online.length > 0 ? online : rivals);
}

/** Of copies of one partition: that which a later leader has written to, or the same one more. */
function furthestOf(logs: readonly UnifiedLog[]): UnifiedLog {
  return logs.reduce((furthest, log) => (isFurther(log, furthest) ? log : furthest));
}

function isFurther(log: UnifiedLog, other: UnifiedLog): boolean {
  const [epoch, otherEpoch] = [log.latestEpoch ?? -1, other.latestEpoch ?? -1];
  return epoch === otherEpoch ? log.logEndOffset > other.logEndOffset : epoch > otherEpoch;
}
