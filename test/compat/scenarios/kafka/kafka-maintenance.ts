import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { ApacheKraft } from '../../../../tools/peers/apache-kraft.ts';
import { KafkaCluster } from '../../../../tools/peers/kafka-cluster.ts';
import { Daemon, run } from '../../../../tools/peers/process.ts';
import { until } from '../../../../tools/until.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import type { Context, Scenario } from '../../scenario.ts';
import { drainMixedCluster } from './mixed-drain.ts';

const topic = 'orders';
const RECORDS = 240;
/** Small fetches, so that a throttled move cannot complete with its first one. */
const config = { 'replica.fetch.max.bytes': '20000', 'min.insync.replicas': '1' };

/** Runs every job on three brokers with the ids 0, 1 and 2. */
async function runJobs({ toolbox }: Context, bootstrapServers: string, workspace: Workspace): Promise<void> {
  const env = createNodeEnv({ logLevel: 'silent' });
  await using admin = new Admin(env, { bootstrapServers });
  await using producer = new Producer(env, { bootstrapServers });
  const argsOf = (line: string) => [
    join(toolbox.root, 'bin', 'streamkeeper'),
    ...line.split(' '),
    '-b',
    bootstrapServers,
  ];
  const command = async (line: string) =>
    JSON.parse((await run(process.execPath, argsOf(`${line} --json`), { timeoutMs: 120_000 })).stdout);
  const partitions = async () => (await admin.listTopics()).get(topic)?.partitions ?? [];
  const countsOf = (ids: readonly number[]) =>
    [0, 1, 2].map((id) => ids.filter((other) => other === id).length);
  const throttles = async () => {
    const brokers = ['0', '1', '2'].map((name) => ({ type: 'BROKER' as const, name }));
    const described = await admin.describeConfigs([{ type: 'TOPIC', name: topic }, ...brokers]);
    const entries = [...described.values()].flatMap((resource) => resource.entries);
    return entries
      .filter(({ name, source }) => name.includes('.throttled.') && source.startsWith('DYNAMIC'))
      .map(({ name, value }) => `${name}=${value}`)
      .sort();
  };

  await admin.createTopics([{ name: topic, partitions: 6, replicationFactor: 2 }]);
  for (let index = 0; index < RECORDS; index++) {
    await producer.send({ topic, partition: index % 6, value: randomBytes(10_000) });
  }
  await command(`config set topic ${topic} leader.replication.throttled.replicas=0:1`);
  await command('config set broker 2 leader.replication.throttled.rate=77777777');
  await until("the user's throttles are set", async () => (await throttles()).length === 2);
  const own = await throttles();
  const onlyOwnThrottles = () =>
    until("only the user's throttles remain", async () => `${await throttles()}` === `${own}`);

  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    const logFile = join(workspace.path, `drain-${signal}.log`);
    const drain = new Daemon(process.execPath, argsOf('broker drain 2 --throttle 1KB/s'), { logFile });
    try {
      await drain.shows(/of \d+ partitions done/, 60_000);
    } finally {
      await drain.stop(signal);
    }
    assert.equal((await admin.listPartitionReassignments()).size > 0, signal === 'SIGKILL');
    if (signal === 'SIGTERM') await onlyOwnThrottles();
  }
  await command('broker drain 2 --throttle 100MB/s');
  await onlyOwnThrottles();
  assert.deepEqual(countsOf((await partitions()).flatMap(({ replicas }) => replicas)), [6, 6, 0]);

  await command('broker rebalance --throttle 100MB/s');
  assert.deepEqual(countsOf((await partitions()).flatMap(({ replicas }) => replicas)), [4, 4, 4]);
  assert.deepEqual(countsOf((await partitions()).map(({ leader }) => leader)), [2, 2, 2]);
  for (const factor of [3, 2]) {
    await command(`topic set-replication-factor ${topic} -r ${factor}`);
    for (const { replicas } of await partitions()) assert.equal(replicas.length, factor);
  }
  assert.equal((await command('broker wait-safe-to-stop 1')).safe, true);
  await onlyOwnThrottles();
  const { stdout } = await run(process.execPath, argsOf(`consume ${topic} -e -f %o\\n`));
  assert.equal(stdout.trim().split('\n').length, RECORDS);
}

async function story(context: Context): Promise<string> {
  await drainMixedCluster(context);
  const brokers = ['apache', 'apache', 'apache'] as const;
  const cluster = await KafkaCluster.start(context, { brokers, zookeeper: [context.which], config });
  try {
    await runJobs(context, cluster.bootstrap, cluster.workspace);
  } finally {
    await cluster.stop();
  }
  context.say('ZooKeeper mode passed');
  const workspace = new Workspace('maintenance');
  let kraft: ApacheKraft | undefined;
  try {
    kraft = await ApacheKraft.start(context.toolbox, workspace, { brokers: 3, firstId: 0, config });
    await runJobs(context, kraft.bootstrap, workspace);
  } finally {
    await kraft?.stop('SIGKILL');
    workspace.remove();
  }
  return `all jobs completed in ZooKeeper mode and with KRaft, and kept ${RECORDS} records and the user's throttles`;
}

export const kafkaMaintenanceScenario: Scenario = {
  name: "routine jobs on Apache's brokers",
  shows:
    'drain (interrupted, killed, repeated, and under load in a mixed cluster), rebalance, replication factor and wait-safe-to-stop',
  fullOnly: true,
  plan: { minutes: 4, isHeavy: true },
  run: story,
};
