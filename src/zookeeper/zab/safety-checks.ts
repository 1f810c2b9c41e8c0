/**
 * Safety checks that protect acknowledged writes. The lack of each has caused data loss or an outage in some
 * server. Only tests disable one, to demonstrate its purpose.
 */
export interface ZabSafetyChecks {
  /** A learner persists the new epoch only after its synced history is durable (ZOOKEEPER-3911, 4643). */
  readonly historyBeforeEpoch: boolean;
  /** A learner acknowledges NEWLEADER only after that history is durable (ZOOKEEPER-3023, 4646, 4785). */
  readonly historyBeforeAck: boolean;
  /** Proposals that are uncommitted at NEWLEADER are kept until their COMMIT (ZOOKEEPER-4394). */
  readonly proposalsOutliveNewLeader: boolean;
  /**
   * Transactions logged before NEWLEADER are not acknowledged individually, because the leader expects the
   * NEWLEADER ACK first (ZOOKEEPER-4685).
   */
  readonly newLeaderAckFirst: boolean;
  /** The committed log, and the transactions sent or accepted, have no gaps (ZOOKEEPER-4925). */
  readonly noHoles: boolean;
  /** A leader discards acknowledgments of proposals that the learner has since truncated. */
  readonly countsWhatLearnersKeep: boolean;
  /** Deleting a node during replay also deletes children that a fuzzy snapshot took from a later state. */
  readonly replayDeletesSubtrees: boolean;
  /** Truncation removes snapshots that were still being written after the truncation point. */
  readonly snapshotsTellTheirEnd: boolean;
  /** Logs count as a continuous history only back to the server's oldest snapshot. */
  readonly historyFromSnapshotOn: boolean;
}

export const ZAB_SAFETY_CHECKS: ZabSafetyChecks = {
  historyBeforeEpoch: true,
  historyBeforeAck: true,
  proposalsOutliveNewLeader: true,
  newLeaderAckFirst: true,
  noHoles: true,
  countsWhatLearnersKeep: true,
  replayDeletesSubtrees: true,
  snapshotsTellTheirEnd: true,
  historyFromSnapshotOn: true,
};
