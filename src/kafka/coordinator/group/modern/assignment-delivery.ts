import { areSamePartitions, type HeldPartitions, type Partitions } from '../state/partitions.ts';
import type { Draft } from './draft.ts';
import { JOIN_EPOCH } from './requests.ts';

/** What a heartbeat reports about the member's current assignment. */
export interface MemberReport {
  readonly memberEpoch: number;
  /** Null when unchanged, and in share groups. */
  readonly owned: Partitions | null;
  /** A full heartbeat gets the assignment, changed or not. */
  readonly isFull: boolean;
}

/**
 * Decides which heartbeat responses to one member carry its assignment. Apache 4.3's `GroupMetadataManager` sends each assignment
 * once. librdkafka times a heartbeat out after one interval and sends no full heartbeat afterwards, so with a short interval it
 * would miss assignments. Here an unacknowledged assignment is resent once per interval.
 *
 * Kept in memory only: clients send a full heartbeat to a new coordinator.
 */
export class AssignmentDelivery {
  /** The assignment that the member is known to have; undefined when it has another one. */
  private acknowledged: HeldPartitions | undefined;
  private sentAtMs = Number.NEGATIVE_INFINITY;

  constructor(assigned: HeldPartitions) {
    this.acknowledged = assigned;
  }

  /** Records a heartbeat. True when its response has to carry the assignment. */
  onHeartbeat(
    draft: Draft,
    memberId: string,
    report: MemberReport,
    nowMs: number,
    intervalMs: number,
  ): boolean {
    const { memberEpoch, owned, isFull } = report;
    const before = draft.base.progressOf(memberId);
    const { assigned } = draft.group.progressOf(memberId);
    // Members of share groups report no partitions: only an old epoch shows that a response was lost.
    const isShare = draft.group.kind === 'share';
    if (owned !== null) this.acknowledged = areSamePartitions(owned, assigned) ? assigned : undefined;
    else if (memberEpoch !== JOIN_EPOCH && memberEpoch !== before.epoch) this.acknowledged = undefined;
    const isAcknowledged = this.acknowledged !== undefined && areSamePartitions(this.acknowledged, assigned);
    const isOverdue = !isAcknowledged && nowMs - this.sentAtMs >= intervalMs;
    if (!isFull && !isOverdue && areSamePartitions(assigned, before.assigned)) return false;
    this.sentAtMs = nowMs;
    if (isShare) this.acknowledged = assigned;
    return true;
  }
}
