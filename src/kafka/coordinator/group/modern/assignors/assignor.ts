import type { Partitions } from '../../state/partitions.ts';

export interface Candidate {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** Ids of the topics that it wants and that there are. Members that want the same have the same object. */
  readonly topics: ReadonlySet<string>;
  /** Its last target. */
  readonly previous: Partitions;
}

/** What there is to assign, by topic id, in ascending order. */
export type Assignable = ReadonlyMap<string, readonly number[]>;

/** Gives the targets of the members, in their order. There is one member at least. */
export type Assignor = (members: readonly Candidate[], assignable: Assignable) => Partitions[];

export function wantSame(members: readonly Candidate[]): boolean {
  return members.every(({ topics }) => topics === members[0]?.topics);
}
