import { MalformedError } from '../../base/malformed-error.ts';
import { RUN_LIMITS } from '../../console/api/lab-replay.ts';
import { decodeTopic, topicPath, topicsPath } from '../../kafka/zk/znodes/topic.ts';
import type { DataTree } from '../../zookeeper/tree/data-tree.ts';

/**
 * Counts a cluster's partitions in ZooKeeper, where each appears before a broker opens it. Deleted ones still count,
 * because brokers keep the replicas of a topic whose znode is deleted directly.
 */
export class PartitionBudget {
  private readonly partitions = new Set<string>();
  private countedZxid = 0;

  get isExceeded(): boolean {
    return this.partitions.size > RUN_LIMITS.partitions;
  }

  update(tree: DataTree): void {
    if (tree.lastProcessedZxid === this.countedZxid) return;
    for (const topic of tree.get(topicsPath)?.childNames() ?? []) {
      const node = tree.get(topicPath(topic));
      if (node === undefined || node.stat.mzxid <= this.countedZxid) continue;
      for (const partition of partitionsOf(topic, node.data))
        this.partitions.add(`${node.stat.czxid}/${partition}`);
    }
    this.countedZxid = tree.lastProcessedZxid;
  }
}

/** Users can write anything to the znode. A topic without a valid assignment counts as one partition. */
function partitionsOf(topic: string, data: Buffer | null): number[] {
  try {
    return [0, ...decodeTopic(topic, data).partitions.keys()];
  } catch (error) {
    if (error instanceof MalformedError) return [0];
    throw error;
  }
}
