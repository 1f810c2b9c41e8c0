import assert from 'node:assert/strict';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { mirrorCheckpoint } from '../../../src/connect/connectors/mirror/mirror-checkpoint.ts';
import { mirrorSource } from '../../../src/connect/connectors/mirror/mirror-source.ts';
import { JsonConverter } from '../../../src/connect/converters/json.ts';
import { ByteArrayConverter } from '../../../src/connect/converters/simple.ts';
import { Plugins } from '../../../src/connect/plugins/plugins.ts';
import { RegexRouter } from '../../../src/connect/transforms/topics.ts';
import { Worker } from '../../../src/connect/worker/worker.ts';
import { parseWorkerConfig } from '../../../src/connect/worker/worker-config.ts';
import type { Env } from '../../../src/env/env.ts';
import type { ClusterSimulation } from '../kafka/cluster-simulation.ts';

export const [A, B] = ['broker-1:9092', 'broker-2:9092'];

export const mirror = (from: string, more = {}) => ({
  'connector.class': 'MirrorSource',
  'source.cluster.bootstrap.servers': from,
  'source.cluster.alias': from === A ? 'a' : 'b',
  'target.cluster.alias': from === A ? 'b' : 'a',
  topics: '.*orders.*',
  'refresh.topics.interval.seconds': '2',
  'sync.topic.configs.interval.seconds': '2',
  ...more,
});

export async function secondCluster(cluster: ClusterSimulation, env: Env): Promise<Admin> {
  await cluster.startBroker(2, { 'zookeeper.connect': 'zk:2181/b' });
  return new Admin(env, { bootstrapServers: B });
}

export async function read(env: Env, bootstrapServers: string, topic: string, partition = 0) {
  const consumer = new Consumer(env, {
    bootstrapServers,
    isolationLevel: 'read_committed',
    autoOffsetReset: 'earliest',
    allowAutoCreateTopics: false,
  });
  consumer.assign([{ topic, partition }]);
  const all = [];
  for (let more = true; more; ) {
    const records = await consumer.poll({ timeoutMs: 600 });
    all.push(...records);
    more = records.length > 0;
  }
  await consumer.close();
  return all;
}

/** Simulated time does not wait for an import. */
const LOADED = [mirrorSource, mirrorCheckpoint, ByteArrayConverter, JsonConverter, RegexRouter];

/** Starts a worker that has the mirror's plugins. */
export function startWorker(env: Env, servers: string, settings = {}): Promise<Worker> {
  const clientSettings = { 'bootstrap.servers': servers };
  const sources = { readFile: assert.fail, environment: {} } as never;
  const plugins = new Plugins(env, {
    plugins: LOADED,
    clientSettings,
    workerSettings: {},
    allowedPaths: [],
    sources,
    realPath: String,
  });
  const config = parseWorkerConfig({
    ...clientSettings,
    'session.timeout.ms': '6000',
    'offset.storage.partitions': '1',
    'status.storage.partitions': '1',
    ...settings,
  });
  return Worker.start(env, { workerId: 'worker', config, plugins });
}
