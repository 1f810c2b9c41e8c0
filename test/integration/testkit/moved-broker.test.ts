import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Kafka, logLevel } from '../../../src/clients/kafkajs/index.ts';
import { startCluster } from '../../../src/testkit/cluster.ts';

test('kafkajs clients call the brokers function again when no broker is reachable', {
  timeout: 60_000,
}, async (t) => {
  await using before = await startCluster({ topics: { orders: 1 } });
  await using after = await startCluster({ topics: { orders: 1, moved: 1 } });
  let current = before;
  const kafka = new Kafka({ brokers: async () => [current.bootstrapServers], logLevel: logLevel.NOTHING });
  const [producer, admin] = [kafka.producer(), kafka.admin()];
  t.after(() => Promise.all([producer.disconnect(), admin.disconnect()]));
  await Promise.all([producer.connect(), admin.connect()]);
  await producer.send({ topic: 'orders', messages: [{ value: 'first' }] });
  current = after;
  await before.broker(1).stop();
  await producer.send({ topic: 'orders', messages: [{ value: 'second' }] });
  await after.topic('orders').shouldHave(['second']);
  assert.ok((await admin.listTopics()).includes('moved'));
});
