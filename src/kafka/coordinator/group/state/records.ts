import type { Int64 } from '../../../../base/int64.ts';
import type { ModernGroupRecord } from './modern-records.ts';

/** A committed position of one group in one partition. */
export interface CommittedOffset {
  readonly offset: Int64;
  /** Leader epoch of the last consumed record. -1 if the client sent none. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  readonly commitTimestampMs: Int64;
  /**
   * The expiry time from the retention that the client requested (OffsetCommit 2-4); -1 if the broker's
   * retention applies.
   */
  readonly expireTimestampMs: Int64;
  /** The topic's id at the commit. Unknown for a topic without one, and for commits that Apache has stored. */
  readonly topicId?: string | undefined;
}

/** A group member as stored in the log. */
export interface StoredMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly sessionTimeoutMs: number;
  /** The member's metadata for the chosen protocol. */
  readonly subscription: Buffer;
  readonly assignment: Buffer;
}

/** A group generation as stored in the log: Stable if it has members, otherwise Empty. */
export interface StoredGroup {
  /** Empty if no member has ever joined. */
  readonly protocolType: string;
  readonly generation: number;
  readonly protocol: string | null;
  readonly leader: string | null;
  /** -1 in records of old versions. */
  readonly currentStateTimestampMs: number;
  readonly members: readonly StoredMember[];
}

export interface OffsetRecord {
  readonly type: 'offset';
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** Null deletes the offset. */
  readonly value: CommittedOffset | null;
}

interface GroupMetadataRecord {
  readonly type: 'group';
  readonly group: string;
  /** Null deletes the group. */
  readonly value: StoredGroup | null;
}

/** A record of `__consumer_offsets`. */
export type GroupRecord = OffsetRecord | GroupMetadataRecord | ModernGroupRecord;
