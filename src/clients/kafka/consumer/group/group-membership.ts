import type { TopicPartition } from '../../cluster/cluster-metadata.ts';
import type { GroupMetadata } from '../state/consumer-offsets.ts';
import type { Subscription } from '../state/subscription.ts';
import type { AssignmentLease } from './assignment-lease.ts';

/**
 * The protocol-independent interface between the consumer and its group membership.
 *
 * The consumer owns the partitions and delivers records; the membership decides which partitions it should
 * own. Joins and heartbeats run in the background. The assignment changes only in {@link turn}, which is
 * called while a read waits for records, so no partition is revoked while one of its records is being
 * processed. {@link needsTurn} and `host.wake()` signal that a turn is needed.
 */
export interface GroupMembership {
  /** Whether {@link turn} has work to do. Checked before every record, so it must be cheap. */
  readonly needsTurn: boolean;
  /**
   * Applies pending assignment changes through the host, and waits only for those calls. Rejects with a fatal
   * membership error or a listener's error.
   */
  turn(): Promise<void>;
  /** Resets the `max.poll.interval.ms` timer. Called for every record, so it must be cheap. */
  polled(): void;
  /** Called when the subscribed topics or their metadata have changed. */
  subscriptionChanged(): void;
  /** Rejoins in the next turn, which triggers a rebalance. */
  enforceRebalance(reason: string): void;
  readonly tenure: AssignmentLease;
  /** The current member id and generation. */
  readonly identity: GroupMetadata;
  /**
   * Resolves to the identity to commit with, after any join in progress. Rejects if the consumer is no longer
   * a member. Do not commit with `identity`: it may be anonymous, and any empty group accepts anonymous
   * commits.
   */
  settled(): Promise<GroupMetadata>;
  /** Reports that a commit made with `identity` failed with this error code. */
  commitRefused(errorCode: number, identity: GroupMetadata): void;
  /**
   * Ends the membership, and notifies the coordinator if the policy requires it. Never rejects for network
   * errors.
   */
  leave(reason: string, policy: LeavePolicy): Promise<void>;
}

/**
 * When to send a leave request. With `if-dynamic` a static member keeps its place in the group (KIP-1092).
 */
export type LeavePolicy = 'if-dynamic' | 'always' | 'never';

/**
 * The consumer's callbacks for a membership. Assignment changes are made only within
 * {@link GroupMembership.turn}.
 */
export interface MembershipHost {
  readonly subscription: Subscription;
  /** Sets the complete assignment, and calls the listener with the new partitions. */
  assign(partitions: readonly TopicPartition[]): Promise<void>;
  /** Auto-commits these partitions, calls the listener, then drops them. */
  revoke(partitions: readonly TopicPartition[]): Promise<void>;
  /** Drops partitions that are already lost and calls the listener, without committing. */
  lose(partitions: readonly TopicPartition[]): Promise<void>;
  /** Whether a read is waiting for records. */
  readonly isWaiting: boolean;
  /** Requests a turn. */
  wake(): void;
}
