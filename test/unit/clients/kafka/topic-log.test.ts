import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause } from '../../../../src/base/pause.ts';
import { Cluster } from '../../../../src/clients/kafka/cluster/cluster.ts';
import { TopicLog } from '../../../../src/clients/kafka/scan/topic-log.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';

test('a page of records waits for a slow connection to a leader, but a live tail does not', async (t) => {
  const sim = new Simulation({ seed: 1 });
  const { env } = sim.host('console');
  t.mock.method(Cluster.prototype, 'askMetadata', async () => ({
    topicErrors: new Map(),
    topics: new Map([['orders', { partitions: [{ partition: 0 }] }]]),
    leaderOf: () => ({ id: 1 }),
  }));
  t.mock.method(Cluster.prototype, 'connectTo', () => pause(env.timers, 1000));
  const { signal } = new AbortController();
  const log = new TopicLog(env, { bootstrapServers: 'broker:9092' }, { topic: 'orders' } as never, signal);
  await sim.run(async () => {
    await log.describe();
    assert.deepEqual([log.partitions, log.leaderless], [[0], []]);
    log.follow();
    await log.describe();
    assert.deepEqual([log.partitions, log.leaderless], [[], [0]]);
    log.close();
  });
});
