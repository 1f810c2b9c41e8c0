import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KafkaContainer } from '../../../src/testkit/kafka-container.ts';

async function produceVersions(container: KafkaContainer): Promise<number[]> {
  await using started = await container.withEnvironment({ KAFKA_CREATE_TOPICS: 'orders:1:1' }).start();
  const { cluster } = started;
  cluster.traffic.record();
  await cluster.producer().send({ topic: 'orders', value: 'x' });
  return [...new Set(cluster.traffic.requests({ api: 'Produce' }).map(({ version }) => version))];
}

test("KafkaContainer serves Kafka 4.3's versions with the variable, and not with withKraft", async () => {
  assert.deepEqual(await produceVersions(new KafkaContainer().withKraft()), [11]);
  const variables = { KAFKA_STREAMKEEPER_API_VERSIONS: '4.3' };
  assert.deepEqual(await produceVersions(new KafkaContainer().withEnvironment(variables)), [13]);
});

test('KafkaContainer starts with a warning if KAFKA_CREATE_TOPICS is invalid', async (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  for (const list of ['orders:x', '..:1:1']) {
    await using container = await new KafkaContainer().withEnvironment({ KAFKA_CREATE_TOPICS: list }).start();
    assert.equal((await container.cluster.admin().listTopics()).size, 0);
    assert.match(String(mock.calls.at(-1)?.arguments[0]), /^KAFKA_CREATE_TOPICS is ignored: /);
  }
  const invalid = { KAFKA_CREATE_TOPICS: 'orders:1:1', KAFKA_NUM_PARTITIONS: 'x' };
  await assert.rejects(new KafkaContainer().withEnvironment(invalid).start(), /num\.partitions/);
  assert.equal(mock.callCount(), 2);
});

test('KafkaContainer creates internal topics on first use', async () => {
  await using container = await new KafkaContainer().start();
  const { cluster } = container;
  const topics = async () => (await cluster.kafkajs().admin().listTopics()).sort();
  await cluster.clean();
  await cluster.reset();
  await cluster.topic('orders').create();
  assert.deepEqual(await topics(), ['orders']);
  const producer = cluster.producer({ transactionalId: 'billing' });
  await producer.initTransactions();
  await cluster.kafkajs().admin().fetchOffsets({ groupId: 'billing' });
  assert.deepEqual(await topics(), ['__consumer_offsets', '__transaction_state', 'orders']);
});
