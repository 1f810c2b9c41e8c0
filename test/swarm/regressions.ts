/** Runs that once broke a rule; each stays, with what it was. `npm test` runs them all. */
export interface Regression {
  readonly system: string;
  readonly seed: number;
  readonly steps: number;
  /** What went wrong, and what made it right. */
  readonly story: string;
}

export const regressions: readonly Regression[] = [
  {
    system: 'kafka-cluster',
    seed: 472,
    steps: 5000,
    story:
      'a leader lost its power and came back while there was no controller; the next controller let it lead on in its old epoch with an empty log, while replicas that had everything were in sync; whoever has registered since the state was written now leaves the ISR first',
  },
  {
    system: 'kafka-cluster',
    seed: 106,
    steps: 5000,
    story:
      'a broker that started anew carried out commands meant for its earlier life, whose registration still stood, and led in its old epoch without its records; commands wait for the registration now',
  },
  {
    system: 'kafka-cluster',
    seed: 1243,
    steps: 3000,
    story:
      'the write of an ISR was done and its answer lost with the connection to ZooKeeper: the controller did not learn of it, and a reassignment that waited for it never ended',
  },
  {
    system: 'kafka',
    seed: 5134,
    steps: 2500,
    story:
      'records and commits were shown and acknowledged before the flush that flush.messages asks for, and a power loss took them; the high watermark now waits for such a flush',
  },
  {
    system: 'zookeeper-ensemble',
    seed: 29,
    steps: 8000,
    story:
      'a log that a full disk left without a header stayed behind, and once a new leader had begun another one the server refused to start',
  },
  {
    system: 'zookeeper-ensemble',
    seed: 90,
    steps: 10_000,
    story:
      'the simulation looked into the log alone for what a new leader has: one had a transaction, logged before and never committed, that came with the tree of a leader who fell before it served; it now knows what any server has applied',
  },
  {
    system: 'zookeeper-ensemble',
    seed: 1242,
    steps: 10_000,
    story:
      'a session sent two syncs and a write together; the leader committed the write before it had confirmed the second sync, and the follower, which answers in order, answered that session no more. Syncs now go before the commits of what was proposed behind them',
  },
  {
    system: 'zookeeper-standalone',
    seed: 921,
    steps: 10_000,
    story:
      'the simulation took a zxid for what it had been before a power loss during recovery, when nobody had been answered yet; the server had given it to another transaction since',
  },
  {
    system: 'zookeeper-ensemble',
    seed: 1917,
    steps: 10_000,
    story:
      'the linearizability check ran out of memory over 46 operations at a time on one register; it now tries the order of the zxids first, which proves itself, before it searches',
  },
  {
    system: 'zookeeper-ensemble',
    seed: 1421,
    steps: 10_000,
    story:
      'a server had accepted an epoch of its own that came to nothing, and could not follow the leader of an earlier one for as long as that led; a leader now gives up for such a server, unless it has a later history',
  },
  {
    system: 'zookeeper-reconfig',
    seed: 11,
    steps: 8000,
    story:
      'a reconfiguration made two observers voters and was accepted because they follow, but observers are not asked about proposals: it was never committed, nor was anything behind it. Such a one is refused now, as by Apache: only who follows counts. Later, a server that the others had let go of listened nowhere when it came back, and found no leader to join again; it goes by the address in its file now',
  },
  {
    system: 'recipes-standalone',
    seed: 355,
    steps: 1500,
    story:
      'a put whose answer was lost looked for its item, which others had taken and completed by then, and put it a second time; an ephemeral node made in the same transaction tells now',
  },
  {
    system: 'recipes-standalone',
    seed: 197,
    steps: 1500,
    story:
      'a taker had been without a connection for long enough to take its claim for lost, but its session lived on: complete() rejected and left the claim there, so that nobody else could ever take the item; it is given up now',
  },
  {
    system: 'recipes-standalone',
    seed: 302,
    steps: 1500,
    story: 'as seed 197, with a server that lost its power: the sessions outlived it, and so did the claim',
  },
  {
    system: 'recipes-standalone',
    seed: 475,
    steps: 1500,
    story: 'as seed 197, of a queue beside leases, under all faults of the network',
  },
  {
    system: 'recipes-standalone',
    seed: 31,
    steps: 1500,
    story:
      'a party of a double barrier that read its node after the next round had begun took that round for its own; the node keeps the ends of all rounds that still have places now',
  },
  {
    system: 'recipes-standalone',
    seed: 1207,
    steps: 1500,
    story:
      'the simulation took a create whose answer was lost for done, and the node below it had no parent; it tries again now',
  },
  {
    system: 'kafka-cluster',
    seed: 1797,
    steps: 300,
    story:
      'a leader was not heard while its successor took what came next from the same producer, dozens of batches: when the open ones were sent again nobody knew that they were there, and they were refused for ever; the producer stays within the five batches that brokers remember now',
  },
  {
    system: 'kafka-cluster',
    seed: 548,
    steps: 300,
    story:
      'a broker had no descriptor when it set the log of a deleted topic aside, refused the new replica, and was never told of it again; it waits for one now',
  },
  {
    system: 'zookeeper-ensemble',
    seed: 8647,
    steps: 1500,
    story:
      'a loss of power left three bytes of the header of a new log, and the server took it for a foreign file and never started again; such a log counts as not begun now',
  },
  {
    system: 'kafka-cluster',
    seed: 851,
    steps: 1500,
    story:
      'a broker that was stopped without a descriptor failed at the note of its session, which it can do without',
  },
  {
    system: 'kafka-cluster',
    seed: 1180,
    steps: 1500,
    story:
      'a broker that had heard from no controller for seconds found no replicas for a topic that it did not know, and a producer gave its records up; it asks again now',
  },
  {
    system: 'kafka-cluster',
    seed: 2412,
    steps: 1500,
    story:
      'a log that could not be made for want of descriptors left an empty directory in each log directory, and the broker never started again; it stays with one now, and empty rivals stop nobody',
  },
  {
    system: 'kafka-transactions',
    seed: 2315,
    steps: 1500,
    story:
      "a leader's directory failed in the turn in which it committed a record, so that the simulation did not see it and blamed the follower; it takes the follower's word up to that leader's high watermark now",
  },
  {
    system: 'kafka-transactions',
    seed: 3890,
    steps: 1500,
    story:
      'a consumer that was put out of its group with records at hand named nobody to its transaction, which was taken unchecked, and entries were moved twice; it names who it was now',
  },
  {
    system: 'kafka-cluster',
    seed: 9899,
    steps: 1500,
    story:
      'after a lapse the simulation took a replica for one that agrees again, because its old high watermark lay within the first new batch and nothing was compared; that batch counts now',
  },
  {
    system: 'kafka-transactions',
    seed: 5764,
    steps: 1500,
    story:
      'a new controller told a broker that had just started of one partition of three first, and a producer refused records for the others; it begins with all of them now',
  },
  {
    system: 'kafka-cluster',
    seed: 741,
    steps: 10_000,
    story:
      'after a lapse an empty record came to the offset of a lost empty record, and the simulation took it for a survivor behind a loss; only records that are unique count now',
  },
  {
    system: 'kafka-cluster',
    seed: 783,
    steps: 10_000,
    story:
      'a power loss took a batch that was never acknowledged from a compacted log and kept the empty segment behind it; recovery drops that segment now',
  },
  {
    system: 'kafka-cluster',
    seed: 207,
    steps: 500,
    story:
      'a leader of a compacted topic was killed after a roll behind pending writes, and later led without acknowledged records; a segment is named after those writes now',
  },
  {
    system: 'kafka-cluster',
    seed: 6,
    steps: 1500,
    story:
      'closing the segments and the lock of a log directory on a failed device threw from a timer and ended the broker',
  },
  {
    system: 'kafka-cluster',
    seed: 12,
    steps: 1500,
    story:
      'a tombstone expired while a replica was offline, and that replica later served the deleted value as leader',
  },
  {
    system: 'kafka-cluster',
    seed: 459,
    steps: 10_000,
    story:
      'a follower came back with a high watermark among records that it had compacted away, and the simulation took that for the end of its log',
  },
  {
    system: 'kafka-coordinators',
    seed: 551,
    steps: 1500,
    story:
      'a paused former leader responded to a fetch after the consumer had read on from the new leader, and the records were delivered twice',
  },
  {
    system: 'kafka-handlers',
    seed: 199,
    steps: 3000,
    story:
      'a member of KIP-848 was removed for not saying in time that it had given a partition up, and went on with those that it had kept',
  },
];
