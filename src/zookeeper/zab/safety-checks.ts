/**
 * Rules that keep acknowledged writes. Each has been missing in some server and cost it data or its service; a test
 * takes one out to show what it is for, everybody else has them all.
 */
export interface ZabGuards {
  /** A learner writes down the new epoch once the history that the epoch vouches for is durable (ZOOKEEPER-3911, 4643). */
  readonly historyBeforeEpoch: boolean;
  /** It acknowledges NEWLEADER once that history is durable (ZOOKEEPER-3023, 4646, 4785). */
  readonly historyBeforeAck: boolean;
  /** Proposals that are not committed at NEWLEADER wait for their COMMIT still (ZOOKEEPER-4394). */
  readonly proposalsOutliveNewLeader: boolean;
  /** What is logged before NEWLEADER is not acknowledged by itself: the leader expects the answer to that (ZOOKEEPER-4685). */
  readonly newLeaderAckFirst: boolean;
  /** Neither what a server remembers as committed nor what it sends or takes in has a hole (ZOOKEEPER-4925). */
  readonly noHoles: boolean;
  /** A leader forgets the acknowledgements of what a learner has cut off since. */
  readonly countsWhatLearnersKeep: boolean;
  /** A node that a replay deletes takes the children with it that a later state of the tree had given it. */
  readonly replayDeletesSubtrees: boolean;
  /** Going back keeps no snapshot that was still being written behind the point to go back to. */
  readonly snapshotsTellTheirEnd: boolean;
  /** Logs count as one history only as far back as the snapshot that the server began with. */
  readonly historyFromSnapshotOn: boolean;
}

export const ZAB_GUARDS: ZabGuards = {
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
