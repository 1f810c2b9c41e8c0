import type { ReplicaAssignment } from './model.ts';

/** Whether a reassignment is in progress. This file follows `kafka.controller.ReplicaAssignment` (3.9). */

export function isBeingReassigned({ addingReplicas, removingReplicas }: ReplicaAssignment): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0;
}

/** The replicas before the reassignment. */
export function originReplicas({ replicas, addingReplicas }: ReplicaAssignment): number[] {
  return replicas.filter((id) => !addingReplicas.includes(id));
}

/** The replicas after the reassignment. */
export function targetReplicas({ replicas, removingReplicas }: ReplicaAssignment): number[] {
  return replicas.filter((id) => !removingReplicas.includes(id));
}

/**
 * The intermediate assignment for moving to `target`, in its order. Replaces any reassignment in progress.
 */
export function reassignTo(assignment: ReplicaAssignment, target: readonly number[]): ReplicaAssignment {
  const origin = originReplicas(assignment);
  const replicas = [...new Set([...target, ...origin])];
  return {
    replicas,
    addingReplicas: replicas.filter((id) => !origin.includes(id)),
    removingReplicas: replicas.filter((id) => !target.includes(id)),
  };
}

export function isSameAssignment(left: ReplicaAssignment, right: ReplicaAssignment): boolean {
  return (
    isSameList(left.replicas, right.replicas) &&
    isSameList(left.addingReplicas, right.addingReplicas) &&
    isSameList(left.removingReplicas, right.removingReplicas)
  );
}

export function isSameList(left: readonly number[], right: readonly number[]): boolean {
  return left.length === right.length && left.every((id, index) => id === right[index]);
}
