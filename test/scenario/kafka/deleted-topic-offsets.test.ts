import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { DeleteTopics, OffsetCommit, OffsetFetch } from '../../support/kafka/pairs.ts';

const OFFSETS = '__consumer_offsets';

function commit(cluster: ClusterSimulation, id: number, groupId: string, committedOffset: number) {
  return cluster.until(`${groupId} commits`, async () => {
    const { topics } = await cluster.ask(id, OffsetCommit, 6, {
      groupId,
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }],
    });
    return topics[0]?.partitions[0]?.errorCode === ErrorCode.NONE;
  });
}

/** The first offset that the broker serves. */
async function committed(cluster: ClusterSimulation, id: number, groupId: string) {
  let offset: unknown;
  await cluster.until(`broker ${id} is the coordinator`, async () => {
    const request = { groupId, topics: [{ name: 't', partitionIndexes: [0] }] };
    const { errorCode, topics } = await cluster.ask(id, OffsetFetch, 5, request);
    offset = topics[0]?.partitions[0]?.committedOffset;
    return errorCode === ErrorCode.NONE;
  });
  return offset;
}

/** Broker 1 is the controller and has the topic. Broker 2 is the coordinator, and broker 1 the next. */
function withOffset(minInSync: number, test: (cluster: ClusterSimulation) => Promise<void>) {
  const settings = { 'offsets.topic.num.partitions': '1' };
  return new ClusterSimulation(1, settings).run(3, async (cluster) => {
    await cluster.createTopic(OFFSETS, [[2, 1, 3]], {
      'cleanup.policy': 'compact',
      'min.insync.replicas': String(minInSync),
    });
    await cluster.createTopic('t', [[1]]);
    await commit(cluster, 2, 'old', 7);
    await test(cluster);
  });
}

async function recreate(cluster: ClusterSimulation) {
  await cluster.askController(DeleteTopics, 4, { topicNames: ['t'], timeoutMs: 10_000 });
  await cluster.sim.advance(200);
  await cluster.createTopic('t', [[1]]);
}

describe('the offsets of a deleted topic are not served for its replacement', () => {
  it('when the coordinator is down at the deletion', () =>
    withOffset(2, async (cluster) => {
      cluster.kill(2);
      await recreate(cluster);
      assert.equal(await committed(cluster, 1, 'old'), -1);
    }));

  it('when every replica of the offsets is down at the deletion', () =>
    new ClusterSimulation(1, { 'offsets.topic.num.partitions': '1' }).run(2, async (cluster) => {
      await cluster.createTopic(OFFSETS, [[2]], { 'cleanup.policy': 'compact' });
      await cluster.createTopic('t', [[1]]);
      await commit(cluster, 2, 'old', 7);
      await cluster.stop(2);
      await recreate(cluster);
      await cluster.startBroker(2);
      assert.equal(await committed(cluster, 2, 'old'), -1);
      await commit(cluster, 2, 'old', 3);
      await cluster.stop(2);
      await cluster.startBroker(2);
      assert.equal(await committed(cluster, 2, 'old'), 3);
    }));

  it('when the tombstones are rejected and the coordinator moves later', () =>
    withOffset(3, async (cluster) => {
      await cluster.stop(3);
      await recreate(cluster);
      await cluster.startBroker(3);
      await commit(cluster, 2, 'new', 3);
      await cluster.sim.advance(1000);
      await cluster.stop(2);
      assert.equal(await committed(cluster, 1, 'old'), -1);
      assert.equal(await committed(cluster, 1, 'new'), 3);
    }));

  it('while offsets committed for the replacement survive a failover', () =>
    withOffset(2, async (cluster) => {
      await recreate(cluster);
      await commit(cluster, 2, 'old', 2);
      await commit(cluster, 2, 'new', 3);
      await cluster.stop(2);
      assert.equal(await committed(cluster, 1, 'old'), 2);
      assert.equal(await committed(cluster, 1, 'new'), 3);
    }));
});

it('the offsets of a topic without an id are still served after an upgrade has given it one', () =>
  new ClusterSimulation(1, { 'offsets.topic.num.partitions': '1' }).run(0, async (cluster) => {
    await cluster.startBroker(1, { 'inter.broker.protocol.version': '2.7' });
    await cluster.createTopic(OFFSETS, [[1]], { 'cleanup.policy': 'compact' });
    await cluster.createTopic('t', [[1]]);
    await commit(cluster, 1, 'old', 7);
    await cluster.stop(1);
    await cluster.startBroker(1);
    await cluster.sim.advance(1000);
    assert.equal(await committed(cluster, 1, 'old'), 7);
  }));
