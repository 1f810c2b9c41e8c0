/** One partition of a topic, as a share group reads it. */
export interface SharePartitionId {
  readonly topicId: string;
  readonly partition: number;
}

/** What has come of a request for one of them. */
export interface ShareStateOutcome extends SharePartitionId {
  readonly error: number;
  readonly message: string | null;
}

export interface ShareStateSummary extends ShareStateOutcome {
  readonly leaderEpoch: number;
  /** -1 while the group has not begun. */
  readonly startOffset: number;
  /** Records up to the partition's end that are neither accepted nor given up; -1 when that is not known. */
  readonly lag: number;
}

/**
 * The durable state of share partitions, wherever in the cluster it is kept, as the coordinator of groups needs it. Calls
 * try again for a bounded time, answer every partition in the order of the question, and reject only for bugs.
 */
export interface ShareStates {
  /**
   * Begins anew at `startOffset`, or with -1 where the group's configuration says. What a partition's leader writes under an
   * older `stateEpoch` is refused from then on.
   */
  initialize(
    groupId: string,
    stateEpoch: number,
    partitions: readonly (SharePartitionId & { readonly startOffset: number })[],
  ): Promise<readonly ShareStateOutcome[]>;
  delete(groupId: string, partitions: readonly SharePartitionId[]): Promise<readonly ShareStateOutcome[]>;
  summarize(groupId: string, partitions: readonly SharePartitionId[]): Promise<readonly ShareStateSummary[]>;
}
