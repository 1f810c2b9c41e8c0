import type { Partitions } from '../../state/partitions.ts';

export interface Candidate {
  readonly memberId: string;
  readonly instanceId: string | null;
  /**
   * Ids of the existing topics that the member subscribes to. Members with equal subscriptions share one
   * object.
   */
  readonly topics: ReadonlySet<string>;
  /** The member's previous target assignment. */
  readonly previous: Partitions;
}

/** The partitions to assign, by topic id, in ascending order. */
export type Assignable = ReadonlyMap<string, readonly number[]>;

/** Returns the members' target assignments, in order. There is at least one member. */
export type Assignor = (members: readonly Candidate[], assignable: Assignable) => Partitions[];

export function wantSame(members: readonly Candidate[]): boolean {
  return members.every(({ topics }) => topics === members[0]?.topics);
}
