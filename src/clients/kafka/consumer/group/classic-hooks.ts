import type { MemberAssignment } from '../assignors/assignor.ts';
import type { Joined, JoinOptions } from './classic-requests.ts';
import type { OwnSubscription } from './consumer-protocol.ts';

export type EncodedAssignments = readonly { readonly memberId: string; readonly assignment: Buffer }[];

/**
 * Replaces the assignors by code that encodes subscriptions and assignments itself.
 * @internal
 */
export interface CustomAssignment {
  readonly isCooperative: boolean;
  protocols(subscription: OwnSubscription): JoinOptions['protocols'];
  /** The topics in a member's subscription. The leader loads their metadata before {@link assign}, and watches them. */
  topicsOf(metadata: Buffer): readonly string[];
  assign(joined: Joined): Promise<EncodedAssignments>;
  readAssignment(bytes: Buffer, joined: Joined): MemberAssignment;
}

/**
 * Hooks into the classic membership for the kafkajs facade.
 * @internal
 */
export interface ClassicHooks {
  /** Without hooks this is `maxPollIntervalMs`. */
  readonly rebalanceTimeoutMs: number;
  readonly assignment: CustomAssignment;
  /** The consumer's earlier members that could not leave the group. Shared by its successive memberships. */
  readonly staleMemberIds?: Set<string>;
  /** A heartbeat has succeeded. */
  onHeartbeat(): void;
  /** A join or a heartbeat has failed and will be retried. */
  onRetry(): void;
  /** The member leaves because `maxPollIntervalMs` has elapsed. Replaces the warning in the log. */
  onPollTimeout(): void;
}
