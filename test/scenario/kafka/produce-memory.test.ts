import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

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
