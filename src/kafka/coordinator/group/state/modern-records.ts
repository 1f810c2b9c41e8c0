import type { HeldPartitions, Partitions } from './partitions.ts';
import type { MemberProtocol } from './results.ts';

/**
 * The group types that use heartbeats and member epochs: consumer groups (KIP-848) and share groups
 * (KIP-932).
 */
export type ModernGroupKind = 'consumer' | 'share';

/** A member's metadata, from its heartbeats. Share group members use only the first four fields. */
export interface MemberProfile {
  readonly clientId: string;
  readonly clientHost: string;
  readonly rackId: string | null;
  /** Sorted, without duplicates. */
  readonly topicNames: readonly string[];
  /** Empty for none. */
  readonly pattern: string;
  readonly instanceId: string | null;
  readonly rebalanceTimeoutMs: number;
  readonly assignor: string | null;
  /** Set for a member that uses the classic protocol. */
  readonly classic: ClassicProfile | null;
}

export interface ClassicProfile {
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly MemberProtocol[];
}

/**
 * - stable: has the target assignment of its epoch.
 * - unrevoked: must revoke partitions before it gets the next epoch.
 * - unreleased: has the target's epoch, and waits for partitions that other members still hold.
 */
export type MemberState = 'stable' | 'unrevoked' | 'unreleased';

/** A member's current assignment and reconciliation state. */
export interface MemberProgress {
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly assigned: HeldPartitions;
  readonly revoking: HeldPartitions;
}

export interface GroupEpoch {
  readonly epoch: number;
  /** A hash of the assignable topics and partitions, and of the assignor. */
  readonly metadataHash: bigint;
}

export interface TargetEpoch {
  /** The group epoch for which the target assignment was computed. */
  readonly epoch: number;
  /** When it was computed, or when the last member left. 0 if unknown. */
  readonly timestampMs: number;
}

export interface PatternMatches {
  /** In ascending order. */
  readonly topicNames: readonly string[];
  readonly timestampMs: number;
}

/** The partitions for which a share group has state at the share coordinators. */
export interface KeptStates {
  /** Initialization was requested, and may have happened. */
  readonly initializing: Partitions;
  /** The state exists. Only these partitions are assigned. */
  readonly initialized: Partitions;
  /** Topics whose state is being deleted, and may already be gone. */
  readonly deleting: ReadonlySet<string>;
  /** Topic names by id. */
  readonly names: ReadonlyMap<string, string>;
}

/** A change to one part of a group. A null value deletes the part. */
export type ModernGroupChange =
  | { readonly type: 'epoch'; readonly value: GroupEpoch | null }
  | { readonly type: 'target-epoch'; readonly value: TargetEpoch | null }
  | { readonly type: 'profile'; readonly memberId: string; readonly value: MemberProfile | null }
  | { readonly type: 'target'; readonly memberId: string; readonly value: Partitions | null }
  | { readonly type: 'progress'; readonly memberId: string; readonly value: MemberProgress | null }
  | { readonly type: 'pattern'; readonly pattern: string; readonly value: PatternMatches | null }
  | { readonly type: 'kept-states'; readonly value: KeptStates | null };

export type ModernGroupRecord = ModernGroupChange & {
  readonly kind: ModernGroupKind;
  readonly group: string;
};
