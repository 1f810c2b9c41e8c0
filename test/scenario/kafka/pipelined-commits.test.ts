import assert from 'node:assert/strict';
import { it } from 'node:test';
import { pause } from '../../../src/base/pause.ts';
import type { RequestInterceptor } from '../../../src/kafka/network/request-dispatcher.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { OffsetCommit, OffsetFetch } from '../../support/kafka/pairs.ts';

const SYNC_MS = 20;

async function stage(cluster: ClusterSimulation) {
  await cluster.createTopic('orders', [[1]]);
  await cluster.createTopic('__consumer_offsets', [[1]]);
  const client = await cluster.connect(1);
  const commit = async (
    committedOffset: number,
    { version = 7, name = 'orders', metadata = '', groupId = 'shop' } = {},
  ) => {
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: metadata }];
    const topics = [{ name, partitions }];
    const response = await client.call(OffsetCommit, version, { groupId, topics });
    return response.topics[0]?.partitions[0]?.errorCode;
  };
  const committed = async (version = 5) => {
    const topics = [{ name: 'orders', partitionIndexes: [0] }];
    const response = await client.call(OffsetFetch, version, { groupId: 'shop', topics });
    return response.topics[0]?.partitions[0]?.committedOffset;
  };
  await cluster.until('the coordinator has loaded', async () => (await commit(0)) === ErrorCode.NONE);
  cluster.host(1).disk.faults.extraSyncMs = () => SYNC_MS;
  return { sim: cluster.sim, commit, committed };
}

function run(
  test: (parts: Awaited<ReturnType<typeof stage>>) => Promise<void>,
  interceptor?: (cluster: ClusterSimulation) => RequestInterceptor,
) {
  const cluster = new ClusterSimulation(1, { 'offsets.topic.num.partitions': '1' });
  if (interceptor !== undefined) cluster.interceptors.push(interceptor(cluster));
  return cluster.run(1, async () => test(await stage(cluster)));
}

it("a connection's commits share syncs, and the next request sees the last one", () =>
  run(async ({ sim, commit, committed }) => {
    const beganMs = sim.nowMs;
    const commits = Array.from({ length: 500 }, (_, index) => commit(500 - index));
    assert.equal(await committed(), 1);
    assert.ok(sim.nowMs - beganMs < 10 * SYNC_MS, `${sim.nowMs - beganMs} ms`);
    assert.deepEqual(new Set(await Promise.all(commits)), new Set([ErrorCode.NONE]));
  }));

it('large commits are handled one at a time', () =>
  run(async ({ sim, commit }) => {
    const beganMs = sim.nowMs;
    await Promise.all(Array.from({ length: 10 }, () => commit(1, { groupId: 'x'.repeat(20_000) })));
    assert.ok(sim.nowMs - beganMs >= 10 * SYNC_MS);
  }));

it('a refused commit among others gets its own error', () =>
  run(async ({ commit, committed }) => {
    const commits = [
      commit(1),
      commit(2, { name: 'missing' }),
      commit(3),
      commit(4, { metadata: 'x'.repeat(5001) }),
    ];
    assert.equal(await committed(), 3);
    assert.deepEqual(await Promise.all(commits), [
      ErrorCode.NONE,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      ErrorCode.NONE,
      ErrorCode.OFFSET_METADATA_TOO_LARGE,
    ]);
  }));

it('no commit overtakes one that is delayed before it reaches the coordinator', () =>
  run(
    async ({ commit, committed }) => {
      const commits = [commit(1), commit(2, { version: 6 }), commit(3)];
      assert.equal(await committed(), 3);
      await Promise.all(commits);
    },
    (cluster) =>
      (_request, { apiKey, apiVersion }, next) =>
        apiKey === ApiKey.OffsetCommit && apiVersion === 6
          ? pause(cluster.host(1).env.timers, 100).then(() => next())
          : next(),
  ));

it('commits to ZooKeeper keep their order', () =>
  run(async ({ commit, committed }) => {
    const commits = [1, 2, 3].map((offset) => commit(offset, { version: 0 }));
    assert.equal(await committed(0), 3);
    await Promise.all(commits);
  }));
