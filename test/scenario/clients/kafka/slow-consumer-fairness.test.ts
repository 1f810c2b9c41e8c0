import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { ShareConsumer } from '../../../../src/clients/kafka/share/share-consumer.ts';
import type { Env } from '../../../../src/env/env.ts';
import { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';

const bootstrapServers = 'broker-1:9092';
const OPTIONS = { bootstrapServers, groupId: 'workers', maxPollRecords: 1 };
const JOBS = 24;
const CONSUMERS = {
  'consumer with room for one batch': (env: Env) =>
    new Consumer(env, { autoOffsetReset: 'earliest', fetchMaxBytes: 1, ...OPTIONS }),
  'consumer with room for a few batches': (env: Env) =>
    new Consumer(env, { autoOffsetReset: 'earliest', fetchMaxBytes: 200, ...OPTIONS }),
  'share consumer of batches': (env: Env) =>
    new ShareConsumer(env, { acquireMode: 'batch_optimized', ...OPTIONS }),
  'share consumer with a record limit': (env: Env) =>
    new ShareConsumer(env, { acquireMode: 'record_limit', ...OPTIONS }),
};

for (const [name, create] of Object.entries(CONSUMERS)) {
  test(`a slow ${name} gets every partition of a near and a distant broker`, () => {
    const cluster = new ClusterSimulation(1, {
      'offsets.topic.num.partitions': '1',
      'offsets.topic.replication.factor': '1',
      'streamkeeper.share.auto.offset.reset': 'earliest',
    });
    const { sim } = cluster;
    return cluster.run(2, async () => {
      await cluster.createTopic('jobs', [[1], [1], [2], [2]]);
      const { env } = sim.host('worker');
      await using producer = new Producer(env, { bootstrapServers });
      for (let job = 0; job < JOBS; job++)
        await producer.sendMany(
          [0, 1, 2, 3].map((partition) => ({ topic: 'jobs', partition, value: 'job' })),
        );
      sim.network.setLink('broker-2', 'worker', { minDelayMs: 50, maxDelayMs: 60 });
      await using consumer = create(env);
      consumer.subscribe(['jobs']);
      const served: number[] = [];
      while (served.length < JOBS) {
        for (const { partition } of await consumer.poll()) served.push(partition);
        await sim.advance(1300);
      }
      assert.equal(new Set(served.slice(JOBS / 2)).size, 4, served.join(' '));
    });
  });
}
