import type { WantedPartition } from '../../../../wire/kafka/fetch-session-handler.ts';
import type { AssignedPartition } from '../state/assigned-partition.ts';

/** A partition in a fetch request, with its state when the request was sent. */
export interface RequestedPartition extends WantedPartition {
  readonly assigned: AssignedPartition;
  readonly jumps: number;
}

/** A fetch in flight. The protocol can neither add a partition to it nor cancel it. */
export interface PendingFetch {
  readonly requested: readonly RequestedPartition[];
  readonly startMs: number;
  readonly maxWaitMs: number;
}

/**
 * Whether a response no longer applies: the partition was revoked, its position was changed, or another broker has returned
 * its records meanwhile. A response from before a leader change is stale too: an unclean leader may lack its records, and
 * the validation of the position does not cover them.
 */
export function isStale({
  assigned: partition,
  jumps,
  fetchOffset,
  currentLeaderEpoch,
}: RequestedPartition): boolean {
  if (partition.phase === 'validating' || partition.leaderEpoch !== currentLeaderEpoch) return true;
  return partition.gone || partition.jumps !== jumps || partition.fetchOffset !== fetchOffset;
}
