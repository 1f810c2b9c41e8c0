import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { keyedBatch } from '../../support/kafka/compaction.ts';
import { leaveFree } from '../../support/kafka/leave-free.ts';
import { Fetch, Produce } from '../../support/kafka/pairs.ts';
import { sentBytesPerSecond } from '../../support/sent-bytes.ts';

const RESERVE_BYTES = 100_000;
const VALUE_BYTES = 10_000;
const SETTINGS = { 'streamkeeper.disk.reserve.bytes': `${RESERVE_BYTES}` };
const topic = 'traces';

function adminOf({ sim }: ClusterSimulation): Admin {
  return new Admin(sim.host('client').env, { bootstrapServers: 'broker-1:9092' });
}

/** Writes one record to each partition, and returns the first one's error code. */
async function produce(cluster: ClusterSimulation, partitions = [0], key = 'key') {
  const timestamp = Math.floor(cluster.sim.epochMs + cluster.sim.nowMs);
  const records = keyedBatch({ records: [[key, 'x'.repeat(VALUE_BYTES)]], timestamp });
  const topicData = [{ name: topic, partitionData: partitions.map((index) => ({ index, records })) }];
  const { responses } = await cluster.ask(1, Produce, 9, { acks: -1, timeoutMs: 2000, topicData });
  return responses[0]?.partitionResponses[0]?.errorCode;
}

async function leave(cluster: ClusterSimulation, id: number, bytes: number): Promise<void> {
  await leaveFree(cluster, [id], bytes);
  await cluster.sim.advance(6000);
}

it('a full follower downloads one batch a second, and rejoins the ISR after a trim and after space is added', () =>
  new ClusterSimulation(1, SETTINGS).run(2, async (cluster) => {
    const partitions = [0, 1, 2, 3];
    await cluster.createTopic(
      topic,
      partitions.map(() => [1, 2]),
    );
    await leave(cluster, 2, 2 * RESERVE_BYTES);
    const isrSizes = async () => (await cluster.partitions(topic)).map(({ isr }) => isr.length);
    const trim = () =>
      adminOf(cluster).deleteRecords(partitions.map((partition) => ({ topic, partition, beforeOffset: -1 })));
    for (const free of [trim, () => leave(cluster, 2, 20 * RESERVE_BYTES)]) {
      for (let count = 0; count < 8; count++) await produce(cluster, partitions);
      await cluster.sim.advance(8000);
      assert.deepEqual(await isrSizes(), [1, 1, 1, 1]);
      const sentBytes = await sentBytesPerSecond(cluster.sim, 3);
      assert.ok(sentBytes < 1.5 * VALUE_BYTES, `${sentBytes} bytes a second`);
      await free();
      await cluster.sim.advance(4000);
      assert.equal(await produce(cluster, partitions), ErrorCode.NONE);
      assert.deepEqual(await isrSizes(), [2, 2, 2, 2]);
    }
  }));

it('a full follower does not log an error for each refused fetch', () =>
  new ClusterSimulation(1, SETTINGS).run(2, async (cluster) => {
    await cluster.createTopic(topic, [[1, 2]]);
    await leave(cluster, 2, 2 * RESERVE_BYTES);
    for (let count = 0; count < 20; count++) await produce(cluster);
    await cluster.sim.advance(8000);
    assert.deepEqual((await cluster.partitions(topic))[0]?.isr, [1]);
    const errors = cluster.sim.logLines.filter(({ level }) => level === 'error').map(({ text }) => text);
    assert.doesNotMatch(errors.join('\n'), /Cannot replicate/);
  }));

it('a full follower downloads little while min.insync.replicas holds the high watermark back', () =>
  new ClusterSimulation(1, SETTINGS).run(2, async (cluster) => {
    const partitions = [0, 1, 2, 3, 4, 5, 6, 7];
    await cluster.createTopic(
      topic,
      partitions.map(() => [1, 2]),
      { 'min.insync.replicas': '2' },
    );
    await produce(cluster, partitions);
    await leave(cluster, 2, RESERVE_BYTES / 2);
    await produce(cluster, partitions);
    await cluster.sim.advance(8000);
    const sentBytes = await sentBytesPerSecond(cluster.sim, 10);
    assert.ok(sentBytes < 3 * VALUE_BYTES, `${sentBytes} bytes a second`);
    await leave(cluster, 2, 20 * RESERVE_BYTES);
    await cluster.sim.advance(6000);
    assert.equal(await produce(cluster, partitions), ErrorCode.NONE);
  }));

it('a move to a full log directory logs one error, and finishes when there is room', () =>
  new ClusterSimulation(1, { ...SETTINGS, 'log.dirs': '/a,/b' }).run(1, async (cluster) => {
    const { sim } = cluster;
    await cluster.createTopic(topic, [[1]]);
    for (let count = 0; count < 10; count++) await produce(cluster);
    const isIn = (logDir: string) => cluster.host(1).env.disk.stat(`${logDir}/${topic}-0`) !== undefined;
    const path = isIn('/a') ? '/b' : '/a';
    await leave(cluster, 1, 1.3 * RESERVE_BYTES);
    await adminOf(cluster).alterReplicaLogDirs([{ topic, partition: 0, brokerId: 1, path }]);
    await sim.advance(5000);
    assert.equal(sim.logLines.filter(({ text }) => text.includes('cannot be moved')).length, 1);
    assert.equal(isIn(path), false);
    await leave(cluster, 1, 10 * RESERVE_BYTES);
    assert.equal(isIn(path), true);
  }));

for (const setting of ['segment.ms', 'max.compaction.lag.ms']) {
  it(`a compacted topic whose active segment fills the disk is compacted after ${setting} is lowered`, () =>
    new ClusterSimulation(1, { ...SETTINGS, 'log.cleaner.backoff.ms': '1000' }).run(1, async (cluster) => {
      await cluster.createTopic(topic, [[1]], { 'cleanup.policy': 'compact' });
      await produce(cluster, [0], 'written once');
      for (let count = 0; count < 20; count++) await produce(cluster);
      await leave(cluster, 1, RESERVE_BYTES - 1000);
      assert.equal(await produce(cluster), ErrorCode.KAFKA_STORAGE_ERROR);
      const configs = { 'cleanup.policy': 'compact', [setting]: '1000' };
      await adminOf(cluster).alterConfigs([{ type: 'TOPIC', name: topic, configs }]);
      await cluster.sim.advance(6000);
      assert.equal(await produce(cluster), ErrorCode.NONE);
      const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }];
      const { responses } = await cluster.ask(1, Fetch, 11, { maxWaitMs: 0, minBytes: 0, topics });
      assert.ok(responses[0]?.partitions[0]?.records?.includes('written once'));
    }));
}

it('a full disk does not roll the empty segment of a compacted topic, even if its index has no room', () =>
  new ClusterSimulation(1, { ...SETTINGS, 'log.cleaner.backoff.ms': '1000' }).run(1, async (cluster) => {
    await cluster.createTopic(topic, [[1]], { 'cleanup.policy': 'compact', 'segment.index.bytes': '12' });
    await leave(cluster, 1, RESERVE_BYTES - 1000);
    assert.equal(await produce(cluster), ErrorCode.KAFKA_STORAGE_ERROR);
    await cluster.sim.advance(6000);
    const rolls = cluster.sim.logLines.filter(({ text }) => text.includes('Replacing the empty segment'));
    assert.deepEqual(rolls, []);
  }));
