/** A seed that once violated an invariant. `npm run test:seeds` runs them all. */
export interface Regression {
  readonly system: string;
  readonly seed: number;
  readonly steps: number;
  /** The steps of the script to run, as with `--calls`. Default: all. */
  readonly calls?: readonly number[];
  /** The bug and its fix. */
  readonly story: string;
}

export const regressions: readonly Regression[] = [
  {
    system: 'kafka-cluster',
    seed: 472,
    steps: 5000,
    story:
      'a leader lost power and restarted while there was no controller; the next controller kept it as leader in its old epoch with an empty log, although complete replicas were in sync; a broker that has registered since the state was written now leaves the ISR first',
  },
  {
    system: 'kafka-cluster',
    seed: 106,
    steps: 5000,
    story:
      'a broker that restarted executed commands meant for its previous incarnation, which was still registered, and led in its old epoch without its records; commands wait for the registration now',
  },
  {
    system: 'kafka-cluster',
    seed: 1243,
    steps: 3000,
    story:
      'an ISR write succeeded but its response was lost with the connection to ZooKeeper: the controller did not learn of it, and a reassignment that waited for it never ended',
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
      'the simulation checked only the log of a new leader, which had an uncommitted transaction from the snapshot of a leader that crashed before serving; the simulation now tracks the transactions that any server has applied',
  },
  {
    system: 'zookeeper-ensemble',
    seed: 1242,
    steps: 10_000,
    story:
      'a session sent two syncs and a write together; the leader committed the write before it had confirmed the second sync, and the follower, which responds in order, stopped responding to that session. Syncs now go before the commits of later proposals',
  },
  {
    system: 'zookeeper-standalone',
    seed: 921,
    steps: 10_000,
    story:
      'the simulation assumed that a zxid kept its meaning across a power loss during recovery, before any response was sent; the server had reused it for another transaction',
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
      'a put whose response was lost did not find its item, which had been taken and completed by then, and put it again; an ephemeral node created in the same transaction now shows the outcome',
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
      'the simulation assumed that a create with a lost response had succeeded, and the node below it had no parent; it tries again now',
  },
  {
    system: 'kafka-cluster',
    seed: 1797,
    steps: 300,
    story:
      'the responses of a leader were lost while its successor accepted dozens of later batches from the same producer: the retried batches were not recognized as duplicates and were rejected forever; the producer stays within the five batches that brokers remember now',
  },
  {
    system: 'kafka-cluster',
    seed: 548,
    steps: 300,
    story:
      'a broker had no descriptor when it set the log of a deleted topic aside, refused the new replica, and never got the request again; it waits for one now',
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
    story: 'a broker that was stopped without a descriptor failed on its session file, which is optional',
  },
  {
    system: 'kafka-cluster',
    seed: 1180,
    steps: 1500,
    story:
      'a broker without controller updates for seconds found no replicas for a topic that it did not know, and a producer gave its records up; it asks again now',
  },
  {
    system: 'kafka-cluster',
    seed: 2412,
    steps: 1500,
    story:
      'a log that could not be created for lack of file descriptors left an empty directory in each log directory, and the broker never started again; it now keeps to one directory, and empty duplicates do not block startup',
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
      'a consumer that was put out of its group with records at hand sent no member id with its transaction, which was accepted unchecked, and entries were moved twice; it now sends its former member id',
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
      'a new controller first sent a newly started broker only one of three partitions, and a producer refused records for the others; it begins with all of them now',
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
  {
    system: 'streams',
    seed: 15,
    steps: 4000,
    story:
      'a sink with a partitioner sent a Metadata request for each record until the first response arrived; the records share one lookup now',
  },
  {
    system: 'streams',
    seed: 190,
    steps: 4000,
    story:
      'without transactions, a crash kept a new sliding window in its changelog and lost its update downstream, which was never repeated; changelogs are written after the output now, downstream stores first',
  },
  {
    system: 'clients-kafkajs-producer',
    seed: 632,
    steps: 1500,
    story:
      'with an initialRetryTime of 0, records for a deleted topic caused Metadata requests without a backoff',
  },
  {
    system: 'kafka-transforms',
    seed: 17_987_024,
    steps: 1500,
    story:
      'an abort that began while a retry of TxnOffsetCommit checked the topic ids counted as a fatal error of the producer',
  },
  {
    system: 'clients-transform',
    seed: 620_061,
    steps: 1500,
    calls: [9, 19],
    story:
      'after a topic was recreated with fewer partitions, the sticky assignors counted the deleted partitions towards the quota of their owner',
  },
  {
    system: 'clients-consumer',
    seed: 12,
    steps: 6000,
    story: 'an auto-commit during an explicit commit stored the older offset after it',
  },
  {
    system: 'kafka-cluster',
    seed: 77,
    steps: 10_000,
    story:
      'a broker whose only log directory failed at startup recorded the new epoch, and later took that directory for an older copy',
  },
  {
    system: 'clients-kafkajs-producer',
    seed: 68,
    steps: 12_000,
    story:
      'a broker whose only log directory failed while loading recorded all its logs as lost, and did not lead with them after the repair',
  },
  {
    system: 'clients-transform',
    seed: 903,
    steps: 1500,
    story: 'a transaction that was too large for the delivery timeout was retried at the same size forever',
  },
  {
    system: 'kafka-transactions',
    seed: 48,
    steps: 10_000,
    story:
      'after a crash between a truncation and its checkpoint, the old recovery point covered new records',
  },
  {
    system: 'clients-consumer',
    seed: 497,
    steps: 12_000,
    story:
      'a fetch above the offsets that the consumer may read did not wait, so it was repeated in a busy loop',
  },
  {
    system: 'clients-kafkajs-consumer',
    seed: 7_310_011,
    steps: 1500,
    story: 'two partitions with oversized batches took turns, which was reported as starvation',
  },
  {
    system: 'kafka-cluster',
    seed: 104,
    steps: 10_000,
    story:
      'two log directories were offline at consecutive starts, and the second then counted as an older copy',
  },
];
