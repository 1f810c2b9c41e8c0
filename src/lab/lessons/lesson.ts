import type { ActionOutcome, LessonAction, LessonCheck, LessonId } from '../../console/api/lessons.ts';
import type { ClusterEvent } from '../../events/event.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';

/** A lesson that has been started on a cluster. */
export interface RunningLesson<Id extends LessonId = LessonId> {
  readonly actions?: Partial<Record<LessonAction, () => Promise<ActionOutcome>>>;
  /** Judges by the cluster's state and the servers' events, so the learner may reach the goal with any tool. */
  check(): Promise<LessonCheck<Id>>;
}

/** Brings a new cluster, whose servers are not started yet, into the lesson's starting state. */
export type Lesson<Id extends LessonId = LessonId> = (cluster: LabCluster) => Promise<RunningLesson<Id>>;

export type EventOf<Type extends ClusterEvent['type']> = Extract<ClusterEvent, { type: Type }>;

/** Oldest first. */
export function eventsOf<Type extends ClusterEvent['type']>(
  cluster: LabCluster,
  type: Type,
): EventOf<Type>[] {
  return cluster.events().filter((event): event is EventOf<Type> => event.type === type);
}

/** Returns the event with which the current ZooKeeper leader began to serve, if there is a leader. */
export function currentTerm(cluster: LabCluster): EventOf<'role-changed'> | undefined {
  const last = eventsOf(cluster, 'role-changed').findLast(({ role }) => role === 'leader');
  return last !== undefined && cluster.nodes.modeOf(last.server.id) === 'leader' ? last : undefined;
}
