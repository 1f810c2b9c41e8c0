import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkTimestamps } from '../../../src/cli/doctor/timestamps.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { startCluster } from '../../support/kafka/real-broker.ts';
import { memoryEnv } from '../../support/memory-env.ts';

test('the doctor reports a timestamp in microseconds only where it stops retention', async () => {
  const env = memoryEnv();
  await using cluster = await startCluster(env);
  const { bootstrapServers } = cluster.broker;
  await using admin = new Admin(env, { bootstrapServers });
  await using producer = new Producer(env, { bootstrapServers });
  const nowMs = env.clock.nowMs();
  assert.deepEqual(await checkTimestamps(admin, nowMs), []);

  const topics = { events: {}, kept: { 'retention.ms': '-1' }, table: { 'cleanup.policy': 'compact' } };
  await admin.createTopics(
    Object.entries(topics).map(([name, configs]) => ({ name, partitions: 1, configs })),
  );
  const send = (timestamp: number) =>
    producer.sendMany(Object.keys(topics).map((topic) => ({ topic, key: 'k', value: 'v', timestamp })));
  await send(nowMs + 3_600_000);
  assert.deepEqual(await checkTimestamps(admin, nowMs), []);

  await send(nowMs * 1000);
  await send(nowMs);
  assert.deepEqual(
    (await checkTimestamps(admin, nowMs)).map(({ message }) => message),
    [
      `timestamps in the future stop retention.ms from deleting records: events-0 at offset 1 (${nowMs * 1000})`,
    ],
  );
});
