/** A partition identified by topic id, because a topic may be deleted and recreated under the same name. */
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
  /** The generation of the share session. */
  readonly generation: number;
}
