import type { UnifiedLog } from '../log/unified-log.ts';
import type { LeaderAndIsrPartition } from '../metadata/controller-commands.ts';
import { zeroUuid } from '../metadata/model.ts';

/** How a log was found when the controller told of its partition. */
export interface LocalLogContext {
  readonly brokerId: number;
  /** The controller has told of the partition before, in this life of the broker. */
  readonly isHosted: boolean;
  /** The command names the registration that it is for: none of an earlier life comes through. */
  readonly isForThisLife: boolean;
}

/**
 * Whether a log is that of a deleted topic whose name is used anew: this broker was away when the topic went. Another id
 * does not prove it, for old admin clients make ZooKeeper forget a topic's id and the controller then gives it a new one
 * (KAFKA-14190): either the partition is new, or the replica is one that nobody counts on. Without ids, a partition that
 * has just been created has no log yet. Apache's `ReplicaManager.becomeLeaderOrFollower` (3.9) refuses the partition in
 * the one case, for good, and serves the old records in the other.
 */
export function isStrayLog(log: UnifiedLog, state: LeaderAndIsrPartition, at: LocalLogContext): boolean {
  if (log.topicId !== undefined && state.topicId !== zeroUuid) {
    return log.topicId !== state.topicId && (state.isNew || !state.isr.includes(at.brokerId));
  }
  return state.isNew && state.leaderEpoch === 0 && !at.isHosted && at.isForThisLife;
}
