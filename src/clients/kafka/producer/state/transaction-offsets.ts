import type { TopicPartition } from '../../cluster/cluster-metadata.ts';

/** An offset to be committed with a transaction. */
export interface TransactionOffset extends TopicPartition {
  /** The offset of the next record to read. */
  readonly offset: number;
  readonly leaderEpoch?: number | undefined;
  readonly metadata?: string | null | undefined;
}

/** The group identity of the consumer that read the transaction's input. */
export interface GroupMembership {
  readonly groupId: string;
  readonly generationId?: number | undefined;
  readonly memberId?: string | undefined;
  readonly groupInstanceId?: string | null | undefined;
}
