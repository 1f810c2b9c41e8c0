interface Topic {
  readonly name: string;
  readonly topicId?: string;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

/** Builds offset response topics with the same error for every partition. */
export function refusedTopics(topics: readonly Topic[], errorCode: number) {
  return topics.map(({ name, topicId, partitions }) => ({
    name,
    ...(topicId !== undefined && { topicId }),
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
}
