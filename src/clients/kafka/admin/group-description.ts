import type { BrokerNode, TopicPartition } from '../cluster/cluster-metadata.ts';
import type { AclOperation } from './operations.ts';

/** A group as its coordinator lists it. */
export interface GroupListing {
  readonly groupId: string;
  /** `consumer`, `share`, `connect`, ...; empty for a group that only keeps offsets. */
  readonly protocolType: string;
  /** `Stable`, `Empty`, ...; undefined from brokers before 2.6. */
  readonly state: string | undefined;
  /** `Classic`, `Consumer`, `Share`, `Streams`; undefined from brokers before 3.8. */
  readonly type: string | undefined;
}

export interface MemberIdentity {
  readonly memberId: string;
  readonly clientId: string;
  /** In the broker's format: `/10.1.2.3`. */
  readonly clientHost: string;
}

export interface GroupState {
  readonly groupId: string;
  readonly state: string;
  readonly coordinator: BrokerNode | undefined;
  /** The operations that the caller is authorized for on the group; undefined unless requested. */
  readonly authorizedOperations: readonly AclOperation[] | undefined;
}

export interface ClassicGroupMember extends MemberIdentity {
  readonly groupInstanceId: string | null;
  /** The member's JoinGroup metadata and the leader's assignment, as opaque protocol-specific bytes. */
  readonly metadata: Buffer;
  readonly assignmentBytes: Buffer;
  /** The partitions decoded from `assignmentBytes`, for protocol type `consumer`. */
  readonly assignment: readonly TopicPartition[];
}

export interface ClassicGroupDescription extends GroupState {
  readonly protocolType: string;
  /** The protocol selected by the group. In consumer groups this is the assignor. */
  readonly protocol: string;
  readonly members: readonly ClassicGroupMember[];
}

export interface ConsumerGroupMember extends MemberIdentity {
  readonly groupInstanceId: string | null;
  readonly rackId: string | null;
  readonly assignment: readonly TopicPartition[];
  /**
   * The assignment that the member is converging to. This and the next three fields are undefined in classic
   * groups.
   */
  readonly targetAssignment: readonly TopicPartition[] | undefined;
  readonly memberEpoch: number | undefined;
  readonly subscribedTopics: readonly string[] | undefined;
  readonly subscribedRegex: string | null | undefined;
  /**
   * Whether this member of a KIP-848 group uses the classic protocol; undefined if the broker does not report
   * it.
   */
  readonly isClassic: boolean | undefined;
}

/** A consumer group that uses the classic or the KIP-848 protocol. */
export interface ConsumerGroupDescription extends GroupState {
  readonly type: 'Classic' | 'Consumer';
  /** Whether it only keeps offsets, and has never had members. */
  readonly isSimple: boolean;
  readonly assignor: string;
  /** Undefined in classic groups, like `assignmentEpoch`. */
  readonly groupEpoch: number | undefined;
  readonly assignmentEpoch: number | undefined;
  readonly members: readonly ConsumerGroupMember[];
}

export interface ShareGroupMember extends MemberIdentity {
  readonly rackId: string | null;
  readonly memberEpoch: number;
  readonly subscribedTopics: readonly string[];
  readonly assignment: readonly TopicPartition[];
}

export interface ShareGroupDescription extends GroupState {
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  readonly assignor: string;
  readonly members: readonly ShareGroupMember[];
}
