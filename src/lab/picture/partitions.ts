import type { Subject } from '../../console/api/lab.ts';
import type { LabPartition } from '../../console/api/lab-picture.ts';
import { decodePartitionState, partitionStatePath } from '../../kafka/zk/znodes/partition-state.ts';
import { decodeTopic, topicPath } from '../../kafka/zk/znodes/topic.ts';
import type { DataTree } from '../../zookeeper/tree/data-tree.ts';
import { LogTail } from './log-tail.ts';
import type { Omissions } from './omissions.ts';
import { type WaitSources, waitsOfPartition } from './waits.ts';

/** Of each topic. */
const MAX_PARTITIONS = 12;
const SLOTS = { replicated: 8, single: 24, segments: 48 };

/** What the parts of one picture are read from. */
export interface Sources extends WaitSources {
  /** The newest data of any ZooKeeper server. */
  readonly tree: DataTree;
  readonly omissions: Omissions;
}

export function leadershipOf(
  { tree, omissions }: Sources,
  topic: string,
  partition: number,
): Pick<LabPartition, 'leader' | 'isr'> {
  const path = partitionStatePath(topic, partition);
  const node = tree.get(path);
  const state = node && omissions.attempt(() => decodePartitionState(path, node.data));
  const { leader = -1, isr = [] } = state ?? {};
  return { leader: leader < 0 ? null : leader, isr };
}

/** Reads the assignments from ZooKeeper, and each replica from its own broker. */
export class Partitions {
  /** Those of the last picture only. */
  private tails = new Map<string, LogTail>();

  read(sources: Sources, { topics, hasSegments, revealed }: Subject): LabPartition[] {
    const { nodes, tree, omissions } = sources;
    const before = this.tails;
    this.tails = new Map();
    return topics.flatMap((topic) => {
      const node = tree.get(topicPath(topic));
      const assignment = node && omissions.attempt(() => decodeTopic(topic, node.data));
      const all = [...(assignment?.partitions ?? [])].sort(([a], [b]) => a - b);
      return omissions.first(MAX_PARTITIONS, all).map(([partition, assigned]) => {
        const brokers = nodes.blueprint.layout.brokerIds.filter((id) => assigned.replicas.includes(id));
        const isLong = brokers.length === 1 && revealed === undefined;
        const slots = hasSegments ? SLOTS.segments : isLong ? SLOTS.single : SLOTS.replicated;
        const tails = brokers.map((broker) => {
          const key = [topic, assignment?.topicId, partition, broker].join();
          const tail = before.get(key) ?? new LogTail();
          this.tails.set(key, tail);
          const replica = nodes.broker(broker)?.replicas?.replica(topic, partition);
          if (replica !== undefined && 'localLog' in replica)
            omissions.attempt(() => tail.update(replica, slots));
          return { broker, tail };
        });
        const leadership = leadershipOf(sources, topic, partition);
        const inSync = tails.filter(({ broker }) => leadership.isr.includes(broker));
        const highWatermark = Math.max(0, ...inSync.map(({ tail }) => tail.last?.highWatermark ?? 0));
        for (const { tail } of inSync) tail.commit(highWatermark);
        const replicas = tails.map(({ broker, tail }) => ({ broker, log: tail.last }));
        const waits = waitsOfPartition(sources, { topic, partition, ...leadership });
        return { topic, partition, highWatermark, slots, replicas, waits, ...leadership };
      });
    });
  }
}
