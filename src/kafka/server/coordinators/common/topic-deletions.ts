import type { Log } from '../../../../env/log.ts';
import { groupMetadataTopic } from '../../../../wire/kafka/topic-name.ts';
import type { TopicImage } from '../../../metadata/cluster-image.ts';
import { isRefused, type Partition } from '../../../replica/partition/partition.ts';
import type { ReplicaManager } from '../../../replica/replica-manager.ts';
import type { TopicStore } from '../../../zk/topic-store.ts';

/** How many deleted topics a broker remembers. The oldest are dropped first. */
const MAX_TOPICS = 10_000;

/** The end of a local replica's log. The leader epoch shows later whether the log was truncated. */
interface LogEnd {
  readonly offset: number;
  readonly epoch: number;
}

interface TopicDeletionsDependencies {
  readonly log: Log;
  readonly replicas: ReplicaManager;
  readonly topics: Pick<TopicStore, 'currentTopics' | 'assignment'>;
}

/**
 * Remembers where each local replica of `__consumer_offsets` ended when a topic was deleted. The coordinator
 * of that moment may fail to write the tombstones, or there may be none, so the next one needs this.
 */
export class TopicDeletions {
  private readonly deps: TopicDeletionsDependencies;
  /** By topic, then by partition of `__consumer_offsets`. */
  private readonly ends = new Map<string, ReadonlyMap<number, LogEnd>>();
  /** Positions mean nothing in a recreated `__consumer_offsets`. */
  private offsetsTopicId: string | undefined;

  constructor(deps: TopicDeletionsDependencies) {
    this.deps = deps;
  }

  /** Call in the turn in which the deletion is seen. Resolves to the partitions whose ends were recorded. */
  async record(deleted: readonly TopicImage[], offsetsTopic: TopicImage | undefined): Promise<number[]> {
    if (offsetsTopic?.id !== this.offsetsTopicId) this.ends.clear();
    this.offsetsTopicId = offsetsTopic?.id;
    const ends = new Map<number, LogEnd>();
    for (const partition of offsetsTopic?.partitions.keys() ?? []) {
      const log = this.logOf(partition);
      const epoch = log?.latestEpoch;
      if (log !== undefined && epoch !== undefined) ends.set(partition, { offset: log.logEndOffset, epoch });
    }
    if (ends.size === 0) return [];
    // This broker's metadata may lag behind its replicas. They hold no commit for a replacement only if
    // ZooKeeper has no replacement after their ends were read.
    const { topics, log } = this.deps;
    const existing = new Set(await topics.currentTopics());
    const confirm = async ({ name, id }: TopicImage): Promise<void> => {
      const now = existing.has(name) ? await topics.assignment(name) : null;
      if (now !== null && now.topicId !== id) {
        log.info('a deleted topic was already recreated: only current coordinators remove its offsets', {
          topic: name,
        });
      } else if (offsetsTopic?.id === this.offsetsTopicId) this.remember(name, ends);
    };
    await Promise.all(deleted.map(confirm));
    return [...ends.keys()];
  }

  /** For each deleted topic, the log offset in the partition below which its commits are obsolete. */
  positionsIn(partition: number): Map<string, number> {
    const positions = new Map<string, number>();
    const log = this.logOf(partition);
    for (const [topic, ends] of this.ends) {
      const end = ends.get(partition);
      if (end === undefined || log === undefined) continue;
      const { endOffset } = log.endOffsetForEpoch(end.epoch);
      if (endOffset > 0) positions.set(topic, Math.min(end.offset, endOffset));
    }
    return positions;
  }

  private remember(topic: string, ends: ReadonlyMap<number, LogEnd>): void {
    this.ends.delete(topic);
    this.ends.set(topic, ends);
    const [oldest] = this.ends.keys();
    if (this.ends.size > MAX_TOPICS && oldest !== undefined) this.ends.delete(oldest);
  }

  private logOf(partition: number): Partition['localLog'] {
    const replica = this.deps.replicas.lookup({ topic: groupMetadataTopic, partition });
    return isRefused(replica) ? undefined : replica.localLog;
  }
}
