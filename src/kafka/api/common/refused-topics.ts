interface Topic {
  readonly name: string;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

/** The same error for each partition of a request, as answers about offsets have it. */
export function refusedTopics(topics: readonly Topic[], errorCode: number) {
  return topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
}
