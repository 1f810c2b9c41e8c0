import assert from 'node:assert/strict';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { KafkaCluster } from '../../../tools/peers/kafka-cluster.ts';
import { assertNoComplaints } from '../complaints.ts';
import { Stage } from '../exactly-once/stage.ts';
import type { Context, Scenario } from '../scenario.ts';

const topic = 'ledger';
const transactionalId = 'writer';

/**
 * Apache's coordinator queues one marker per leader of a transaction's partitions. If those partitions then
 * move to one broker, that broker gets several markers of one producer in one request.
 */
async function run(context: Context): Promise<string> {
  const cluster = await KafkaCluster.start(context, {
    brokers: ['apache', context.which, context.which],
    zookeeper: [context.which],
    config: {
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.min.isr': '1',
      'min.insync.replicas': '1',
      'unclean.leader.election.enable': 'true',
      'zookeeper.session.timeout.ms': '15000',
    },
  });
  const stage = new Stage(context, cluster);
  const { admin } = stage;
  const producer = new Producer(stage.env, { bootstrapServers: cluster.bootstrap, transactionalId });
  try {
    const leaders = [cluster.broker(1), cluster.broker(2)];
    const ids = leaders.map(({ id }) => id);
    await cluster.elect(cluster.broker(0));
    await admin.createTopics([
      { name: '__transaction_state', assignments: [[0]] },
      { name: topic, assignments: [ids, ids.toReversed()] },
    ]);
    await cluster.inSync();
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.sendMany(
      [0, 1].map((partition) => ({ topic, partition, key: '', value: `${partition}` })),
    );
    await Promise.all(leaders.map((broker) => cluster.kill(broker)));
    await producer.commitTransaction();
    await Promise.all(leaders.map((broker) => cluster.unregistered(broker)));
    await cluster.boot(cluster.broker(1));
    context.say('broker 1 leads both partitions');
    await stage.until('the transaction is complete', async () => {
      const described = await admin.describeTransactions([transactionalId]);
      return described.get(transactionalId)?.state === 'CompleteCommit';
    });
    const values = (await stage.read([topic])).get(topic)?.committed.map(({ value }) => value);
    assert.deepEqual(values?.sort(), ['0', '1']);
    assertNoComplaints(cluster);
    return 'the transaction is complete, and both records are visible';
  } finally {
    await producer.close({ timeoutMs: 0 });
    await stage.stop();
  }
}

export const splitMarkersScenario: Scenario = {
  name: 'transaction markers after a leader change',
  shows: "Apache's coordinator completes a commit whose partitions move from two of our brokers to one",
  fullOnly: true,
  run,
};
