import type { TopicPartition } from '../../kafka/cluster/cluster-metadata.ts';

/**
 * One partition, for as long as a member has it without a break. What was fetched in one tenure counts for no other.
 *
 *     held --the group gives it to another--> revoked --its handler has ended, it is committed--> over
 *     held, revoked --the member is no longer one--> over
 */
export interface Tenure extends TopicPartition {
  state: 'held' | 'revoked' | 'over';
  /** Settles when the handler that has a batch of it has ended. */
  work: Promise<void> | undefined;
  /** What the last fetch has told. */
  log: { readonly startOffset: number; readonly endOffset: number } | undefined;
  /** The replica that is read in the leader's place. */
  replicaId: number | undefined;
  /** How often a seek has taken effect: what was fetched before one is of no use. */
  moves: number;
}

/** When something was fetched. */
export interface Origin {
  readonly tenure: Tenure;
  /** Those of the tenure at that time. */
  readonly moves: number;
}

export function partitionKey(topic: string, partition: number): string {
  return `${topic} ${partition}`;
}

/** The partitions that a member has. */
export class Tenures {
  /** The last of each partition, also where it is over. */
  private readonly all = new Map<string, Tenure>();
  /** Those whose handlers were still at work when their partitions came back. */
  private readonly overtaken = new Map<string, Tenure>();

  /** Undefined for a partition that is not held. */
  of(topic: string, partition: number): Tenure | undefined {
    const tenure = this.all.get(partitionKey(topic, partition));
    return tenure?.state === 'held' ? tenure : undefined;
  }

  /** The tenure in which what is said of a partition now was read; undefined for one that the member never had. */
  behind(topic: string, partition: number): Tenure | undefined {
    const key = partitionKey(topic, partition);
    const former = this.overtaken.get(key);
    return former?.work === undefined ? this.all.get(key) : former;
  }

  /** Those that are in one of these states. */
  in(...states: Tenure['state'][]): Tenure[] {
    return [...this.all.values()].filter(({ state }) => states.includes(state));
  }

  /** Revokes what is not in the assignment, and gives the tenures that begin with it. */
  assign(assignment: ReadonlyMap<string, readonly number[]>): Tenure[] {
    for (const tenure of this.in('held')) {
      if (assignment.get(tenure.topic)?.includes(tenure.partition) !== true) tenure.state = 'revoked';
    }
    const begun: Tenure[] = [];
    for (const [topic, partitions] of assignment) {
      for (const partition of partitions) {
        if (this.of(topic, partition) !== undefined) continue;
        const tenure: Tenure = {
          topic,
          partition,
          state: 'held',
          work: undefined,
          log: undefined,
          replicaId: undefined,
          moves: 0,
        };
        const key = partitionKey(topic, partition);
        const former = this.all.get(key);
        if (former?.work !== undefined) this.overtaken.set(key, former);
        this.all.set(key, tenure);
        begun.push(tenure);
      }
    }
    return begun;
  }
}
