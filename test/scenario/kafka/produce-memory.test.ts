import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import type { ProduceRequest } from '../../../src/wire/kafka/messages/00-produce.ts';
import type { Infer } from '../../../src/wire/kafka/schema/index.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { collectGarbage } from '../../support/memory-left.ts';
import { sweep } from '../../support/seeds.ts';

test('acks=all requests that fill the memory limit are replicated, and the ISR stays complete', async () => {
  const cluster = new ClusterSimulation(1, {
    'streamkeeper.queued.max.produce.bytes': '1',
    'min.insync.replicas': '3',
  });
  let requests = 0;
  cluster.interceptors.push((_, { apiKey }, next) => {
    if (apiKey === ApiKey.Produce) requests++;
    return next();
  });
  await cluster.run(3, async () => {
    await cluster.createTopic('t', [[1, 2, 3]]);
    const { env } = cluster.sim.host('client');
    const producers = Array.from(
      { length: 6 },
      () => new Producer(env, { bootstrapServers: 'broker-1:9092' }),
    );
    const record = { topic: 't', value: Buffer.alloc(400_000) };
    const sent = await Promise.all(
      producers.flatMap((producer) => [1, 2, 3].map(() => producer.send(record))),
    );
    assert.equal(new Set(sent.map(({ offset }) => offset)).size, 18);
    assert.equal(requests, 18, 'no request is retried');
    assert.equal((await cluster.partitions('t'))[0]?.isr.length, 3);
    for (const producer of producers) await producer.close();
  });
});

for (const kind of sweep(['transactional', 'plain'])) {
  test(`${kind} requests that wait for a frozen follower keep no buffers, and delay no other topic`, async () => {
    const cluster = new ClusterSimulation(1, {
      'streamkeeper.queued.max.produce.bytes': '1000000',
      'zookeeper.session.timeout.ms': '18000',
      'transaction.state.log.num.partitions': '3',
    });
    const buffers: WeakRef<ArrayBufferLike>[] = [];
    cluster.interceptors.push((request, { apiKey }, next) => {
      const [topic] = apiKey === ApiKey.Produce ? (request as Infer<typeof ProduceRequest>).topicData : [];
      const records = topic?.partitionData[0]?.records;
      if (topic?.name === 'bulk' && records && records.length > 1000)
        buffers.push(new WeakRef(records.buffer));
      return next();
    });
    await cluster.run(3, async () => {
      const { sim } = cluster;
      await cluster.createTopic('bulk', [[1, 2, 3]]);
      await cluster.createTopic('healthy', [[1, 2]]);
      const { env } = sim.host('client');
      const bootstrapServers = 'broker-1:9092';
      await using other = new Producer(env, { bootstrapServers });
      await other.send({ topic: 'healthy', value: 'first' });
      const ids = Array.from({ length: 12 }, (_, index) => `bulk-${index}`);
      const bulk = ids.map(
        (transactionalId) =>
          new Producer(env, { bootstrapServers, ...(kind !== 'plain' && { transactionalId }) }),
      );
      if (kind !== 'plain') {
        await Promise.all(bulk.map((producer) => producer.initTransactions()));
        for (const producer of bulk) producer.beginTransaction();
      }
      await Promise.all(bulk.map((producer) => producer.send({ topic: 'bulk', value: 'first' })));

      const resume = cluster.host(3).suspend();
      const sent = bulk.map((producer) => producer.send({ topic: 'bulk', value: Buffer.alloc(900_000) }));
      await sim.advance(1000);
      const startMs = sim.nowMs;
      await other.send({ topic: 'healthy', value: Buffer.alloc(200_000) });
      assert.ok(sim.nowMs - startMs < 100, `the write took ${sim.nowMs - startMs} ms`);
      assert.equal(buffers.length, bulk.length);
      // The broker caches its last 8 MiB of appends, whether or not their requests wait. Replace them.
      for (let count = 0; count < 10; count++)
        await other.send({ topic: 'healthy', value: Buffer.alloc(900_000) });
      assert.equal((await cluster.partitions('bulk', 1))[0]?.isr.length, 3);
      await collectGarbage();
      assert.equal(buffers.filter((buffer) => buffer.deref() !== undefined).length, 0);
      resume();
      await Promise.all(sent);
      for (const producer of bulk) await producer.close();
    });
  });
}
