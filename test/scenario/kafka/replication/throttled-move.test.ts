import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Admin, Producer } from '../../../../src/clients/kafka/index.ts';
import { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';

const BYTES_PER_SECOND = 20_000;
const BATCH_BYTES = 10_000;
const BATCHES = 15;
const PARTITIONS = [0, 1, 2].map((partition) => ({ topic: 't', partition }));
const EXPECTED_MS = (1000 * PARTITIONS.length * BATCHES * BATCH_BYTES) / BYTES_PER_SECOND;

for (const side of ['leader', 'follower']) {
  it(`a reassignment keeps the rate of the ${side} throttle while a producer writes`, () =>
    new ClusterSimulation(1, { 'replica.fetch.max.bytes': '10200' }).run(2, async (cluster) => {
      const { sim } = cluster;
      const { env } = sim.host('client');
      await cluster.createTopic('t', [[1], [1], [1]], { [`${side}.replication.throttled.replicas`]: '*' });
      await using admin = new Admin(env, { bootstrapServers: 'broker-1:9092' });
      await using producer = new Producer(env, { bootstrapServers: 'broker-1:9092' });
      const send = (bytes: number) =>
        Promise.all(PARTITIONS.map((each) => producer.send({ ...each, value: Buffer.alloc(bytes) })));
      for (let count = 0; count < BATCHES; count++) await send(BATCH_BYTES);
      const rate = { name: `${side}.replication.throttled.rate`, value: `${BYTES_PER_SECOND}` };
      await admin.incrementalAlterConfigs(
        ['1', '2'].map((name) => ({ type: 'BROKER', name, changes: [{ ...rate, operation: 'SET' }] })),
      );
      const beganMs = sim.nowMs;
      await admin.alterPartitionReassignments(PARTITIONS.map((each) => ({ ...each, replicas: [1, 2] })));
      while ((await admin.listPartitionReassignments()).size > 0)
        await Promise.all([send(1), sim.advance(500)]);
      const tookMs = sim.nowMs - beganMs;
      assert.ok(Math.abs(tookMs / EXPECTED_MS - 1) < 0.15, `the move took ${tookMs} ms`);
    }));
}
