import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { Metadata, Produce } from '../../support/kafka/pairs.ts';

const bootstrapServers = 'broker-1:9092,broker-2:9092,broker-3:9092';
const SETTINGS = {
  'streamkeeper.api.versions': '4.3',
  'min.insync.replicas': '2',
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '3',
};

test("three brokers with Kafka 4.3's API versions keep records and offsets when each is killed", async () => {
  const cluster = new ClusterSimulation(1, SETTINGS);
  await cluster.run(3, async () => {
    await cluster.createTopic('t', [[1, 2, 3]]);
    const { env } = cluster.sim.host('client');
    const producer = new Producer(env, { bootstrapServers });
    const sent: string[] = [];
    const read: string[] = [];
    for (const id of [1, 2, 3]) {
      const before = `before ${id}`;
      const after = `after ${id}`;
      await producer.send({ topic: 't', value: before });
      cluster.kill(id);
      await producer.send({ topic: 't', value: after });
      sent.push(before, after);

      // Each new member continues from the offset that the previous one has committed.
      const consumer = new Consumer(env, { bootstrapServers, groupId: 'g', autoOffsetReset: 'earliest' });
      await cluster.startBroker(id);
      consumer.subscribe(['t']);
      while (read.at(-1) !== after)
        for (const { value } of await consumer.poll({ timeoutMs: 10_000 })) read.push(String(value));
      await consumer.commit();
      await consumer.close();
      await cluster.until(
        'all are in sync',
        async () => (await cluster.partitions('t', id))[0]?.isr.length === 3,
      );
    }
    await producer.close();
    assert.deepEqual(read, sent);

    const [topic] = (await cluster.ask(1, Metadata, 13, { topics: [{ name: 't' }] })).topics;
    const { topicId, partitions } = topic ?? assert.fail('the topic is missing');
    for (const id of [1, 2, 3]) {
      const records = buildBatch([{ timestamp: 1000, key: null, value: Buffer.from('by id') }]);
      const topicData = [{ topicId, partitionData: [{ index: 0, records }] }];
      const { responses } = await cluster.ask(id, Produce, 13, { acks: -1, timeoutMs: 5000, topicData });
      const isLeader = id === partitions[0]?.leaderId;
      assert.equal(
        responses[0]?.partitionResponses[0]?.errorCode,
        isLeader ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER,
      );
    }
  });
});
