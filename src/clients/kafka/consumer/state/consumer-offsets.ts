import type { TopicPartition } from '../../cluster/cluster-metadata.ts';

/** An offset to commit: the offset of the next record to read. */
export interface OffsetToCommit {
  readonly offset: number;
  /** The leader epoch of the preceding record, or -1 if unknown. */
  readonly leaderEpoch?: number;
  /** Application data that is stored with the offset. */
  readonly metadata?: string | null;
}

/** A committed offset. */
export interface CommittedPosition {
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string | null;
}

export interface FoundOffset extends TopicPartition {
  /** -1 if no record is at or after the timestamp. */
  readonly offset: number;
  /** The record's timestamp, or -1 for a start or end offset. Rounded beyond 2^53; see `exactTimestamp`. */
  readonly timestamp: number;
  /** Set only if `timestamp` is rounded. */
  readonly exactTimestamp?: bigint;
  readonly leaderEpoch: number;
}

/** Identifies a group member in requests. With newer protocols, `generationId` holds the member epoch. */
export interface GroupMetadata {
  readonly groupId: string;
  /** Empty if the consumer is not a member. */
  readonly memberId: string;
  /** -1 if the consumer is not a member. */
  readonly generationId: number;
  readonly groupInstanceId: string | null;
}
