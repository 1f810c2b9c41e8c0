import * as v from 'valibot';
import { type Failure, read } from './call.ts';
import { listed, type Paged } from './lists.ts';
import type { RaftMember } from './overview.ts';
import type { Trouble } from './topics.ts';

/** `looking`: running, but not part of a quorum. `unknown`: the server does not report its role. */
export type KeeperRole =
  | 'leader'
  | 'follower'
  | 'observer'
  | 'standalone'
  | 'read-only'
  | 'looking'
  | 'unknown';

/** Throughout the picture, `ageMs` is set only on values that could not be read again. */
export interface Aged {
  readonly ageMs?: number | undefined;
}

export interface PictureKeeper extends Aged {
  /** Null if the ensemble's configuration does not identify the server. */
  readonly id: number | null;
  readonly address: string;
  readonly isReachable: boolean;
  /** The last known role, if the server is unreachable. */
  readonly role: KeeperRole;
  readonly zxid: string | null;
}

/** `unreachable`: registered, but not responding. `offline`: not registered. */
export type BrokerState = 'up' | 'unreachable' | 'offline';

export interface PictureBroker extends Aged {
  readonly id: number;
  readonly address: string | null;
  readonly rack: string | null;
  readonly state: BrokerState;
  readonly leaders: number;
  readonly replicas: number;
}

export interface PictureOffset extends Aged {
  readonly offset: number;
}

export interface PictureReplica {
  readonly broker: number;
  /** The log end offset. Null if it was never read. */
  readonly end: PictureOffset | null;
  /** Set if the broker is up, but the replica's log is offline or could not be read. */
  readonly fault?: 'offline' | 'unreachable' | undefined;
}

export interface PicturePartition {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number | null;
  readonly isr: readonly number[];
  /** The preferred leader is first. */
  readonly replicas: readonly PictureReplica[];
  readonly highWatermark: PictureOffset | null;
  /** `min.insync.replicas`, capped at the replication factor. */
  readonly minIsr: number | null;
}

export interface PictureMember {
  readonly memberId: string;
  readonly clientId: string;
  readonly partitions: number;
  /** The first partitions. */
  readonly assignment: readonly { readonly topic: string; readonly partition: number }[];
}

export interface PictureGroup extends Aged {
  readonly id: string;
  /** Kafka's name of the state, such as `Stable`. Null if the group could never be described. */
  readonly state: string | null;
  readonly coordinator: number | null;
  readonly memberCount: number;
  /** The first members. */
  readonly members: readonly PictureMember[];
}

/** The state of a cluster at one time. `ageMs` is that of the Kafka metadata. */
export interface Picture extends Aged {
  readonly keepers: readonly PictureKeeper[];
  /** The number of ensemble members that are not in the connect string, and so are not checked. */
  readonly unlistedKeepers?: number | undefined;
  /** The members of a KRaft quorum. */
  readonly raft?: readonly RaftMember[] | undefined;
  readonly brokers: readonly PictureBroker[];
  readonly controllerId: number | null;
  /** Those with problems come first. */
  readonly partitions: Paged<PicturePartition>;
  /** The number of partitions whose worst problem this is, on all pages. */
  readonly troubles: readonly (readonly [Trouble, number])[];
  /** The number of partitions with problems that are internal or do not match the search. */
  readonly unlistedTroubles?: number | undefined;
  readonly groups: Paged<PictureGroup>;
  /** The reasons why parts are old or missing. */
  readonly failures: readonly Failure[];
}

export const pictureCalls = {
  /** `search` applies to topics and groups, and `from` to partitions. */
  picture: read(
    v.strictObject({ ...listed, groupsFrom: listed.from, withInternal: v.optional(v.boolean(), false) }),
  ).gives<Picture>(),
};
