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
}

export function partitionKey(topic: string, partition: number): string {
  return `${topic} ${partition}`;
}

/** The partitions that a member has. */
export class Tenures {
  private readonly all = new Map<string, Tenure>();

  /** Undefined for a partition that is not held. */
  of(topic: string, partition: number): Tenure | undefined {
    const tenure = this.all.get(partitionKey(topic, partition));
    return tenure?.state === 'held' ? tenure : undefined;
  }

  /** Those that are in one of these states. */
  in(...states: Tenure['state'][]): Tenure[] {
    return [...this.all.values()].filter(({ state }) => states.includes(state));
  }

  /** Revokes what is not in the assignment, and gives the tenures that begin with it. */
  assign(assignment: ReadonlyMap<string, readonly number[]>): Tenure[] {
    for (const tenure of this.all.values()) {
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
        };
        this.all.set(partitionKey(topic, partition), tenure);
        begun.push(tenure);
      }
    }
    return begun;
  }

  end(tenure: Tenure): void {
    tenure.state = 'over';
    this.all.delete(partitionKey(tenure.topic, tenure.partition));
  }
}
