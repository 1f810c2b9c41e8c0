import type { PartitionInfo, TopicInfo } from '../cluster/cluster-metadata.ts';
import type { AclOperation } from './operations.ts';

export interface PartitionDescription extends PartitionInfo {
  /**
   * Out-of-sync replicas that are still eligible as leader (KIP-966); undefined if the brokers do not report
   * them.
   */
  readonly eligibleLeaderReplicas?: readonly number[] | undefined;
  readonly lastKnownEligibleLeaderReplicas?: readonly number[] | undefined;
}

export interface TopicDescription extends Omit<TopicInfo, 'partitions' | 'authorizedOperations'> {
  readonly partitions: readonly PartitionDescription[];
  /** The operations that the caller is authorized for; undefined unless requested. */
  readonly authorizedOperations: readonly AclOperation[] | undefined;
}
