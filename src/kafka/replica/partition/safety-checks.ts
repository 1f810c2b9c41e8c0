/**
 * Rules that keep acknowledged records. Each has been missing in some release of Kafka and cost it data; a test takes
 * one out to show what it is for, everybody else has them all.
 */
export interface ReplicationGuards {
  /** A follower cuts its log where its epochs part from the leader's, not at its high watermark (KIP-101, KIP-279). */
  readonly truncatesByEpoch: boolean;
  /** A leader answers no fetch that was made for another leader epoch (KIP-320). */
  readonly fencesFetchers: boolean;
  /** A follower that has begun a new life is in sync by what it fetches in it alone (KIP-903). */
  readonly comparesBrokerEpochs: boolean;
  /** A record is committed only when both the old and the new ISR of a change under way have it (KIP-497). */
  readonly waitsForMaximalIsr: boolean;
  /** A replica joins the ISR only with everything up to the start of the leader's epoch. */
  readonly joinsFromEpochStart: boolean;
  /** A command of the controller that comes over an older connection than the last one is refused. */
  readonly refusesLateCommands: boolean;
  /** Where records are to be flushed, a replica counts only those that are: across epochs, threads and directories. */
  readonly countsWhatIsFlushed: boolean;
  /** A replica counts only records that are in the page cache, and outlive its process. */
  readonly countsWhatIsWritten: boolean;
  /** A leader takes a member out of the ISR that fetches from below what it had acknowledged. */
  readonly noticesLostRecords: boolean;
  /** The log that a deleted topic has left behind is set aside when its name is used anew. */
  readonly setsStrayLogsAside: boolean;
  /** A new controller takes those out of ISRs whose restart the one before it has not dealt with. */
  readonly remembersRestarts: boolean;
  /** A leader looks in its log for a batch that comes again and is older than those it remembers. */
  readonly findsRepeatedBatches: boolean;
}

export const REPLICATION_GUARDS: ReplicationGuards = {
  truncatesByEpoch: true,
  fencesFetchers: true,
  comparesBrokerEpochs: true,
  waitsForMaximalIsr: true,
  joinsFromEpochStart: true,
  refusesLateCommands: true,
  countsWhatIsFlushed: true,
  countsWhatIsWritten: true,
  noticesLostRecords: true,
  setsStrayLogsAside: true,
  remembersRestarts: true,
  findsRepeatedBatches: true,
};
