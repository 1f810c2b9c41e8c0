import type { Int64 } from '../../../../base/int64.ts';

/** The member id of a client that has none yet, and the generation of a non-member. */
export const UNKNOWN_MEMBER_ID = '';
export const UNKNOWN_GENERATION = -1;

/** An assignment protocol that a member supports. Members list them in order of preference. */
export interface MemberProtocol {
  readonly name: string;
  readonly metadata: Buffer;
}

export interface JoinRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  /** JoinGroup 4+ without instance id: the client learns its id first and joins with it (KIP-394). */
  readonly requireKnownMemberId: boolean;
  /** JoinGroup 9+: a returning static leader can be asked to skip the assignment (KIP-814). */
  readonly supportsSkippingAssignment: boolean;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly sessionTimeoutMs: number;
  readonly protocolType: string;
  readonly protocols: readonly MemberProtocol[];
  readonly reason: string | null;
}

export interface JoinedMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly metadata: Buffer;
}

export interface JoinResult {
  readonly error: number;
  readonly memberId: string;
  readonly generation: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  readonly leader: string;
  readonly skipAssignment: boolean;
  /** All members, for the leader; empty for the others. */
  readonly members: readonly JoinedMember[];
}

export function joinError(memberId: string, error: number): JoinResult {
  return {
    error,
    memberId,
    generation: UNKNOWN_GENERATION,
    protocolType: null,
    protocolName: null,
    leader: '',
    skipAssignment: false,
    members: [],
  };
}

export interface SyncRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generation: number;
  /** Null if the client does not send it (SyncGroup before version 5). */
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  /** The leader's assignment; empty from all others. */
  readonly assignments: readonly { readonly memberId: string; readonly assignment: Buffer }[];
}

export interface SyncResult {
  readonly error: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  readonly assignment: Buffer;
}

export function syncError(error: number): SyncResult {
  return { error, protocolType: null, protocolName: null, assignment: Buffer.alloc(0) };
}

export interface HeartbeatRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generation: number;
}

export interface LeavingMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly reason: string | null;
}

export interface LeaveResult {
  readonly error: number;
  readonly members: readonly {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly error: number;
  }[];
}

export interface OffsetToCommit {
  readonly topic: string;
  readonly partition: number;
  readonly offset: Int64;
  readonly leaderEpoch: number;
  readonly metadata: string | null;
  /** -1 means the current time. Only OffsetCommit version 1 lets the client set it. */
  readonly commitTimestampMs: Int64;
}

export interface OffsetCommit {
  readonly groupId: string;
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generation: number;
  /** -1 means the broker's retention time. */
  readonly retentionMs: Int64;
  readonly offsets: readonly OffsetToCommit[];
  /** OffsetCommit 9+: the client knows that its generation may be a member epoch (KIP-848). */
  readonly knowsEpochs?: boolean;
  /** A missing group gets GROUP_ID_NOT_FOUND instead of ILLEGAL_GENERATION. */
  readonly reportsMissingGroup?: boolean;
}

/** The member identity in an OffsetFetch request (version 9+). */
export interface FetchingMember {
  readonly memberId: string | null;
  readonly memberEpoch: number;
}

/** One error per offset, in the order of the request. */
export type OffsetCommitResult = readonly number[];

export interface TopicPartitions {
  readonly topic: string;
  readonly partitions: readonly number[];
}

export interface FetchedOffset {
  readonly partition: number;
  readonly error: number;
  /** -1 when nothing is committed. */
  readonly offset: Int64;
  readonly leaderEpoch: number;
  readonly metadata: string;
}

export interface OffsetFetchResult {
  readonly error: number;
  readonly topics: readonly { readonly topic: string; readonly partitions: readonly FetchedOffset[] }[];
}

export interface DescribedMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly metadata: Buffer;
  readonly assignment: Buffer;
}

export interface DescribedGroup {
  readonly error: number;
  readonly groupId: string;
  /** Empty with an error; `Dead` for a group that does not exist. */
  readonly state: string;
  /** Set if there is no classic group with this id: the reason. */
  readonly notFound?: string;
  readonly protocolType: string;
  readonly protocol: string;
  readonly members: readonly DescribedMember[];
}

export interface ListedGroup {
  readonly groupId: string;
  readonly protocolType: string;
  readonly state: string;
  readonly groupType: string;
}

export interface OffsetDeleteResult {
  readonly error: number;
  readonly topics: readonly {
    readonly topic: string;
    readonly partitions: readonly { readonly partition: number; readonly error: number }[];
  }[];
}

/** Responds immediately, with nothing to write. */
export function respondNow<T>(respond: (result: T) => void, result: T): undefined {
  respond(result);
  return undefined;
}
