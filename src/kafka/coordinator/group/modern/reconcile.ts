import type { ClusterImage } from '../../../metadata/cluster-image.ts';
import type { ModernGroup } from '../state/modern-group.ts';
import type { MemberProgress } from '../state/modern-records.ts';
import {
  areSamePartitions,
  eachPartition,
  type HeldPartitions,
  hasPartition,
  hold,
  NO_PARTITIONS,
  type Partitions,
} from '../state/partitions.ts';
import { NO_PROFILE } from '../state/profile.ts';
import type { Draft } from './draft.ts';

export interface Reconciling {
  readonly memberId: string;
  readonly image: ClusterImage;
  /** The partitions that the member reports owning. Null if unchanged. */
  readonly owned: Partitions | null;
  readonly hasSubscriptionChanged: boolean;
}

/**
 * Moves a member one step toward its target assignment. A consumer group member must revoke partitions before
 * it gets the target's epoch, and gets no partition that another member still holds. So a partition never has
 * two owners.
 */
export function reconcile(draft: Draft, step: Reconciling): void {
  const { group } = draft;
  const { memberId } = step;
  if (!step.hasSubscriptionChanged && group.isReconciled(memberId)) return;
  const before = group.progressOf(memberId);
  const after = next(group, before, step);
  const isSame =
    after.epoch === before.epoch &&
    after.state === before.state &&
    areSamePartitions(after.assigned, before.assigned) &&
    areSamePartitions(after.revoking, before.revoking);
  if (!isSame) draft.write({ type: 'progress', memberId, value: after });
}

function ownsAnyOf(partitions: HeldPartitions, owned: Partitions | null): boolean {
  if (owned === null) return partitions.size > 0;
  for (const [topicId, partition] of eachPartition(partitions)) {
    if (hasPartition(owned, topicId, partition)) return true;
  }
  return false;
}

function next(group: ModernGroup, before: MemberProgress, step: Reconciling): MemberProgress {
  const { memberId, image } = step;
  const subscribed = new Set(group.topicsOf(group.members.get(memberId) ?? NO_PROFILE));
  const target = new Map(
    [...group.targetOf(memberId)].filter(([topicId]) => subscribed.has(image.topicById(topicId)?.name ?? '')),
  );
  // Share group members own no partitions exclusively.
  const owned = group.kind === 'share' ? NO_PARTITIONS : step.owned;
  const isRevoking = ownsAnyOf(before.revoking, owned);
  if (isRevoking && !step.hasSubscriptionChanged) return before;
  const assigned = new Map<string, Map<number, number>>();
  const revoking = new Map<string, Map<number, number>>();
  for (const [topicId, epochs] of before.assigned) {
    for (const [partition, epoch] of epochs) {
      hold(hasPartition(target, topicId, partition) ? assigned : revoking, topicId, partition, epoch);
    }
  }
  for (const [topicId, epochs] of isRevoking ? before.revoking : []) {
    for (const [partition, epoch] of epochs) hold(revoking, topicId, partition, epoch);
  }
  if (ownsAnyOf(revoking, owned)) return { ...before, state: 'unrevoked', assigned, revoking };
  const epoch = group.assignmentEpoch;
  const isExclusive = group.kind === 'consumer';
  let isWaiting = false;
  for (const [topicId, partitions] of target) {
    const missing = [...partitions].filter((partition) => !hasPartition(assigned, topicId, partition));
    const taken = missing.length > 0 && isExclusive ? group.heldByOthers(memberId, topicId) : undefined;
    for (const partition of missing) {
      if (taken?.has(partition) === true) isWaiting = true;
      else hold(assigned, topicId, partition, epoch);
    }
  }
  return {
    epoch,
    // Keep the previous epoch while the epoch is unchanged, because the response with the current epoch may
    // have been lost.
    previousEpoch: epoch === before.epoch ? before.previousEpoch : before.epoch,
    state: isWaiting ? 'unreleased' : 'stable',
    assigned,
    revoking: NO_PARTITIONS,
  };
}

/** Whether other members still hold any of this member's target partitions. */
export function waitsForOthers(group: ModernGroup, memberId: string): boolean {
  return [...group.targetOf(memberId)].some(([topicId, partitions]) => {
    const taken = group.heldByOthers(memberId, topicId);
    return [...partitions].some((partition) => taken.has(partition));
  });
}
