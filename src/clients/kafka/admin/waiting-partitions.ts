import { addressOf } from '../../../base/address.ts';
import { furthestReplica, uncleanElectionCommand } from '../../../wire/kafka/replica-ends.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import type { CallOptions } from '../common/call-options.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { Admin } from './admin.ts';
import { replicaKey } from './log-dirs.ts';
import type { TopicDescription } from './topic-description.ts';

/** A replicated partition without a leader, although a broker with one of its replicas is running. */
export interface WaitingPartition extends TopicPartition {
  /** The broker of an in-sync replica. If it is running, its log is unusable or may lack records. */
  readonly lostOn: number;
  /** No broker with an in-sync replica is running. */
  readonly isIsrStopped: boolean;
  /** The running replica with the most data. Null if none has reported its log. */
  readonly best: { readonly brokerId: number; readonly endOffset: number } | null;
  /** The other replicas that have not reported their logs, and may have more. */
  readonly unknown: readonly number[];
  /** The running replicas that precede the best one in the assignment. Apache's controller would elect one of them. */
  readonly preferredByApache: readonly number[];
  /** The command that elects a replica outside the ISR. */
  readonly command: string;
}

/** Finds the partitions that an operator can give a leader. Sends no request if all have a leader. */
export async function findWaitingPartitions(
  admin: Admin,
  topics: readonly Pick<TopicDescription, 'name' | 'partitions'>[],
  options: CallOptions = {},
): Promise<WaitingPartition[]> {
  const leaderless = topics.flatMap(({ name: topic, partitions }) =>
    partitions.filter(({ leader }) => leader < 0).map((each) => ({ topic, ...each })),
  );
  if (leaderless.length === 0) return [];
  const { brokers } = await admin.describeCluster(options);
  const live = new Map(brokers.map((broker) => [broker.id, broker]));
  const waiting = leaderless.flatMap(({ topic, partition, replicas, isr }) => {
    const broker = live.get([...isr, ...replicas].find((id) => live.has(id)) ?? -1);
    if (broker === undefined || replicas.length === 1) return [];
    const lostOn = isr.includes(broker.id) ? broker.id : (isr[0] ?? -1);
    return [
      {
        topic,
        partition,
        broker,
        lostOn,
        replicas: replicas.map((brokerId) => ({ topic, partition, brokerId })),
      },
    ];
  });
  const reachable = waiting.flatMap(({ replicas }) => replicas.filter(({ brokerId }) => live.has(brokerId)));
  const outcomes = await admin.describeReplicaEnds(reachable, options).settled();
  return waiting.map(({ topic, partition, broker, lostOn, replicas }) => {
    const ends = replicas.flatMap((replica) => {
      const outcome = outcomes.get(replicaKey(replica));
      return outcome === undefined || outcome instanceof KafkaError ? [] : [outcome];
    });
    const best = furthestReplica(ends);
    // The operator may have to stop the other brokers before the election.
    const bootstrap = live.get(best?.brokerId ?? -1) ?? broker;
    return {
      topic,
      partition,
      lostOn,
      isIsrStopped: !live.has(lostOn),
      best: best === undefined ? null : { brokerId: best.brokerId, endOffset: best.endOffset },
      unknown: replicas
        .map(({ brokerId }) => brokerId)
        .filter((id) => id !== lostOn && !ends.some((end) => end.brokerId === id)),
      preferredByApache: ends
        .slice(0, best === undefined ? 0 : ends.indexOf(best))
        .map(({ brokerId }) => brokerId),
      command: uncleanElectionCommand(addressOf(bootstrap), { topic, partition }),
    };
  });
}
