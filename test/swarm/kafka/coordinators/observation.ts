/** A member's hold of a partition, from being given it to giving it up. */
export interface Tenure {
  /** A life of a program. */
  readonly owner: string;
  /** `topic-partition` */
  readonly partition: string;
  readonly sinceMs: number;
}

/** Offsets of one partition, as a leader has them in one of its lives and epochs. */
export interface SharedRange {
  readonly memberId: string;
  /** `topic-partition` */
  readonly partition: string;
  readonly first: number;
  readonly last: number;
  /** Locks are in a leader's memory, and end with its term. */
  readonly term: string;
  readonly leaderEpoch: number;
  /** When the request reached the broker. */
  readonly askedMs: number;
}

export type Verdict = 'accept' | 'release' | 'reject' | 'renew';

/** What programs have seen, and what share consumers and brokers have told each other. Times are the simulation's. */
export type Observation =
  /** A commit for the partition, begun at `askedMs`, was taken. */
  | { readonly kind: 'owned'; readonly tenure: Tenure; readonly askedMs: number }
  | {
      readonly kind: 'initializing' | 'initialized';
      readonly transactionalId: string;
      readonly producer: string;
    }
  | { readonly kind: 'committing' | 'committed'; readonly producer: string; readonly transaction: string }
  /** By the reader of committed records. */
  | {
      readonly kind: 'seen';
      readonly transaction: string;
      readonly partition: string;
      readonly offset: number;
    }
  /** Of the entries, all below `end`. */
  | { readonly kind: 'written'; readonly partition: string; readonly end: number }
  | { readonly kind: 'share member'; readonly memberId: string }
  /** To a share consumer's program. */
  | { readonly kind: 'handed'; readonly partition: string; readonly offset: number }
  | ({ readonly kind: 'acquired'; readonly deliveryCount: number; readonly atMs: number } & SharedRange)
  /** It has reached the broker; it has been answered without an error. */
  | ({
      readonly kind: 'acknowledging' | 'acknowledged';
      readonly verdict: Verdict;
      readonly atMs: number;
    } & SharedRange)
  | {
      readonly kind: 'session ended';
      readonly memberId: string;
      readonly broker: string;
      readonly atMs: number;
    }
  /** All members so far are gone, and an operator begins to change the share group's offsets. */
  | { readonly kind: 'resetting' }
  /** By partition; 0 where none is named. */
  | { readonly kind: 'reset'; readonly starts: ReadonlyMap<string, number> };

export type Tell = (observation: Observation) => void;
