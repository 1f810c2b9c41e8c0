import type { MachineDependencies } from './machine-dependencies.ts';
import type { PartitionStates } from './partition-states.ts';
import type { ReplicaStates } from './replica-states.ts';
import type { TopicDeletion } from './topic-deletion.ts';

/** The state machines of one controller term and their shared dependencies. */
export interface Machines extends MachineDependencies {
  readonly partitions: PartitionStates;
  readonly replicas: ReplicaStates;
  readonly deletion: TopicDeletion;
}
