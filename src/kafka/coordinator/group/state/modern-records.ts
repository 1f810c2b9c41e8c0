import type { HeldPartitions, Partitions } from './partitions.ts';
import type { MemberProtocol } from './results.ts';

/** The groups whose members live by heartbeats and epochs: those of KIP-848 and of KIP-932. */
export type ModernGroupKind = 'consumer' | 'share';

/** What a member has said of itself. Members of share groups have the first four alone. */
export interface MemberProfile {
  readonly clientId: string;
  readonly clientHost: string;
  readonly rackId: string | null;
  /** In ascending order, each once. */
  readonly topicNames: readonly string[];
  /** Empty for none. */
  readonly pattern: string;
  readonly instanceId: string | null;
  readonly rebalanceTimeoutMs: number;
  readonly assignor: string | null;
  /** Of a member that speaks the classic protocol. */
  readonly classic: ClassicProfile | null;
}

export interface ClassicProfile {
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly MemberProtocol[];
}

/**
 * - stable: has what the target of its epoch says.
 * - unrevoked: has to give partitions up before it gets the next epoch.
 * - unreleased: has the target's epoch, and waits for partitions that others still have.
 */
export type MemberState = 'stable' | 'unrevoked' | 'unreleased';

/** How far a member has come towards its target. */
export interface MemberProgress {
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly assigned: HeldPartitions;
  readonly revoking: HeldPartitions;
}

export interface GroupEpoch {
  readonly epoch: number;
  /** Stands for the topics and partitions that there were to assign, and for the assignor. */
  readonly metadataHash: bigint;
}

export interface TargetEpoch {
  /** The group's epoch for which the targets were made. */
  readonly epoch: number;
  /** When that was, or when the last member left; 0 when it is not known. */
  readonly timestampMs: number;
}

export interface PatternMatches {
  /** In ascending order. */
  readonly topicNames: readonly string[];
  readonly timestampMs: number;
}

/** For which partitions a share group has state at the share coordinators. */
export interface KeptStates {
  /** Asked for, and maybe there. */
  readonly initializing: Partitions;
  /** There: only these are assigned. */
  readonly initialized: Partitions;
  /** Topics whose state is to go, and may be gone. */
  readonly deleting: ReadonlySet<string>;
  /** By topic id. */
  readonly names: ReadonlyMap<string, string>;
}

/** One part of a group; a null value takes it away. */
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
