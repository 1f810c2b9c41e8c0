/** A partition of a topic that may be deleted and created anew: only the id tells which one is meant. */
export interface SharePartition {
  readonly topicId: string;
  readonly topic: string;
  readonly partition: number;
}

export function partitionKey({ topicId, partition }: Pick<SharePartition, 'topicId' | 'partition'>): string {
  return `${topicId} ${partition}`;
}

export function isSamePartition(a: SharePartition, b: SharePartition): boolean {
  return a.partition === b.partition && a.topicId === b.topicId;
}

/** Where records came from: their locks belong to one share session. */
export interface Origin {
  readonly partition: SharePartition;
  readonly nodeId: number;
  /** Of the share session. */
  readonly generation: number;
}
