/** Runs under `unshare --mount`: fills three brokers whose log directories are small tmpfs volumes. */
import assert from 'node:assert/strict';
import { readFileSync, readlinkSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { KafkaCluster } from '../../../tools/peers/kafka-cluster.ts';
import { run } from '../../../tools/peers/process.ts';
import { Toolbox } from '../../../tools/peers/toolbox.ts';
import { until } from '../../../tools/until.ts';

/** Each producer writes 30 MB, and a volume has 73 MB above its reserve. */
const RECORDS = 30_000;
const VOLUME_SIZE = '80m';
const TIMEOUT_MS = 240_000;

const namespaces = ['self', process.ppid].map((pid) => readlinkSync(`/proc/${pid}/ns/mnt`));
assert.notEqual(namespaces[0], namespaces[1], 'run this program with unshare --mount');

const toolbox = new Toolbox();
const [kcat, jars] = await Promise.all([toolbox.kcat(), toolbox.apache()]);
const cluster = await KafkaCluster.start(
  { toolbox },
  { brokers: ['ours', 'ours', 'ours'], zookeeper: ['ours'] },
);
const { bootstrap, brokers, workspace } = cluster;
const lines = Array.from({ length: RECORDS }, (_, index) => `${index}:${'x'.repeat(1000)}\n`);
const input = { inputFile: workspace.file('records', lines.join('')), timeoutMs: TIMEOUT_MS };
const mounts: string[] = [];

function produceWithLibrdkafka(topic: string): Promise<unknown> {
  return run(kcat, ['-P', '-b', bootstrap, '-t', topic, '-K:', '-X', 'enable.idempotence=true'], input);
}

function produceWithJava(topic: string): Promise<unknown> {
  const settings = ['enable.idempotence=true', 'acks=all', 'retries=1000000', 'request.timeout.ms=30000'];
  const args = [
    ...['--bootstrap-server', bootstrap, '--topic', topic],
    ...['--property', 'parse.key=true', '--property', 'key.separator=:'],
    ...settings.flatMap((setting) => ['--producer-property', setting]),
  ];
  return toolbox.java(jars, 'kafka.tools.ConsoleProducer', args, input);
}

/** Returns the number of records, which must be unique and in order. */
async function countRecords(topic: string): Promise<number> {
  const { stdout } = await run(kcat, ['-C', '-b', bootstrap, '-t', topic, '-e', '-q', '-f', '%p %k\n']);
  const records = stdout.split('\n').filter((line) => line !== '');
  const lastKeys = new Map<number, number>();
  for (const record of records) {
    const [partition = 0, key = 0] = record.split(' ').map(Number);
    assert.ok(key > (lastKeys.get(partition) ?? -1), `${topic} repeats or reorders record ${key}`);
    lastKeys.set(partition, key);
  }
  return records.length;
}

try {
  for (const broker of brokers) {
    const volume = workspace.dir(`volume-${broker.id}`);
    await run('mount', ['-t', 'tmpfs', '-o', `size=${VOLUME_SIZE}`, 'tmpfs', volume]);
    mounts.push(volume);
    broker.config = { 'log.dirs': volume };
    await cluster.replace(broker, 'ours');
  }
  await using admin = new Admin(createNodeEnv({ logLevel: 'silent' }), { bootstrapServers: bootstrap });
  await admin.createTopics(['old', 'java', 'librdkafka'].map((name) => ({ name })));
  await produceWithLibrdkafka('old');
  // With 45 MB in this topic, neither producer can finish before it is deleted.
  await run(kcat, ['-P', '-b', bootstrap, '-t', 'old'], { input: lines.slice(RECORDS / 2).join('') });
  const java = produceWithJava('java');
  await run(kcat, ['-C', '-b', bootstrap, '-t', 'java', '-c', '1']);
  const produced = Promise.all([java, produceWithLibrdkafka('librdkafka')]);
  const areFull = (): boolean =>
    brokers.every((broker) =>
      readFileSync(cluster.logFile(broker, 'ours'), 'utf8').includes('The disk is full'),
    );
  await Promise.race([produced, until('all disks are full', areFull, { withinMs: TIMEOUT_MS })]);
  await Promise.race([produced, delay(8000)]);
  const before = [await countRecords('java'), await countRecords('librdkafka')];
  assert.ok(Math.max(...before) < RECORDS, 'both producers wait for space');

  const deletedMs = performance.now();
  await admin.deleteTopics(['old']);
  await produced;
  const seconds = ((performance.now() - deletedMs) / 1000).toFixed(1);
  await cluster.inSync();
  assert.deepEqual([await countRecords('java'), await countRecords('librdkafka')], [RECORDS, RECORDS]);
  assert.ok(
    brokers.every(({ daemon }) => daemon?.child.exitCode === null),
    'no broker has exited',
  );
  console.log(
    `stopped at ${before.join(' and ')} records; ${RECORDS} each, once and in order, ${seconds} s after the deletion`,
  );
} finally {
  for (const broker of cluster.running) await cluster.kill(broker);
  for (const volume of mounts) await run('umount', [volume]);
  await cluster.stop();
}
