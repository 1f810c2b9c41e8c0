/** One partition of a topic, as a share group reads it. */
export interface SharePartitionId {
  readonly topicId: string;
  readonly partition: number;
}

/** The result of a request for one share partition. */
export interface ShareStateOutcome extends SharePartitionId {
  readonly error: number;
  readonly message: string | null;
}

export interface ShareStateSummary extends ShareStateOutcome {
  readonly leaderEpoch: number;
  /** -1 until the group has started consuming. */
  readonly startOffset: number;
  /** Number of records up to the partition's end that are neither accepted nor archived. -1 if unknown. */
  readonly lag: number;
}

/**
 * The group coordinator's interface to the durable share partition state, on whichever broker stores it.
 * Calls retry for a bounded time, return one result per partition in request order, and reject only on bugs.
 */
export interface ShareStates {
  /**
   * Resets the state to `startOffset`, or with -1 to the group's configured position. Afterwards, writes from
   * partition leaders with an older `stateEpoch` are rejected.
   */
  initialize(
    groupId: string,
    stateEpoch: number,
    partitions: readonly (SharePartitionId & { readonly startOffset: number })[],
  ): Promise<readonly ShareStateOutcome[]>;
  delete(groupId: string, partitions: readonly SharePartitionId[]): Promise<readonly ShareStateOutcome[]>;
  summarize(groupId: string, partitions: readonly SharePartitionId[]): Promise<readonly ShareStateSummary[]>;
}
