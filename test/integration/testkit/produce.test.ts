import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '../../../src/testkit/cluster.ts';

test('topic.produce uses the partitions of a recreated topic', { timeout: 60_000 }, async () => {
  await using cluster = await startCluster();
  const topic = cluster.topic('orders');
  const records = Array.from({ length: 30 }, (_, index) => ({ key: `key-${index}`, value: 'x' }));
  for (const partitions of [4, 1, 3, 2]) {
    await topic.create(partitions);
    const written = await topic.produce(records);
    assert.equal(new Set(written.map(({ partition }) => partition)).size, partitions);
    await topic.shouldHave(records.length);
    await topic.delete();
  }
});

test("a producer's errors have the topic, and the partition if it is known", async () => {
  const config = { 'cleanup.policy': 'compact', 'max.message.bytes': 1000 };
  await using cluster = await startCluster({ topics: { orders: { partitions: 2, config } } });
  const producer = cluster.producer({ lingerMs: 5, maxRequestBytes: 50_000 });
  const where = { topic: 'orders', partition: 1 };
  const send = (key: string | null, bytes: number) =>
    producer.send({ ...where, key, value: 'x'.repeat(bytes) });
  await Promise.all(
    [send('a', 1), send(null, 1)].map((sent) => assert.rejects(sent, { code: 'INVALID_RECORD', ...where })),
  );
  await assert.rejects(send('a', 2000), { code: 'MESSAGE_TOO_LARGE', ...where });
  await assert.rejects(send('a', 60_000), { code: 'MESSAGE_TOO_LARGE', topic: 'orders' });
});
