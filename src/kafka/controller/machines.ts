import type { MachineDependencies, PartitionStates } from './partition-states.ts';
import type { ReplicaStates } from './replica-states.ts';
import type { TopicDeletion } from './topic-deletion.ts';

/** The machines of one term and what they share, for the events that move them. */
export interface Machines extends MachineDependencies {
  readonly partitions: PartitionStates;
  readonly replicas: ReplicaStates;
  readonly deletion: TopicDeletion;
}
