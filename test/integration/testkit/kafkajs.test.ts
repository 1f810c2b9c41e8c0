import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startCluster } from '../../../src/testkit/index.ts';

it('a test cluster runs programs for kafkajs, and a reset ends their clients', {
  timeout: 60_000,
}, async () => {
  await using cluster = await startCluster({ topics: { orders: 1 }, patience: '30 s' });
  const kafka = cluster.kafkajs();
  const producer = kafka.producer();
  await producer.connect();
  await cluster.advance('1 hour');
  const stamps: number[] = [];
  const consumer = kafka.consumer({ groupId: 'copier' });
  let isStopped = false;
  consumer.on('consumer.stop', () => {
    isStopped = true;
  });
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void stamps.push(Number(message.timestamp)) });
  await producer.send({ topic: 'orders', messages: [{ key: 'a', value: 'b' }] });
  await cluster.topic('orders').shouldHave([{ key: 'a', value: 'b' }]);
  await cluster.group('copier').shouldHaveNoLag();
  assert.ok((stamps[0] ?? 0) > Date.now() + 3_000_000, 'stamped by the clock of the cluster');
  await cluster.reset();
  await assert.rejects(producer.send({ topic: 'orders', messages: [{ value: 'late' }] }), /disconnect/);
  assert.ok(isStopped);
});
