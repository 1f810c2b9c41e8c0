import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { dirname } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createAdmin, createProducer, KafkaError } from '../../../src/clients/kafka/index.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { launcher } from '../../support/command.ts';
import { documented } from '../../support/docs/deployment-guide.ts';
import { ThreeHosts } from '../../support/docs/three-hosts.ts';

const TIMEOUT_MS = 60_000;

const skip =
  spawnSync('openssl', ['version']).status === 0 ? false : 'the page creates its certificates with openssl';

/** Runs the page's commands and files. */
describe('a TLS cluster on three hosts', { timeout: 240_000, skip }, () => {
  const scratch = new Workspace('three-hosts');
  const cluster = new ThreeHosts(scratch, dirname(launcher('streamkeeper')));
  const { hosts } = cluster;
  const brokers = () => cluster.running('kafka-server-start');

  async function eventually(what: string, condition: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + TIMEOUT_MS;
    while (!(await condition())) {
      if (performance.now() > deadlineMs) {
        const logs = await cluster.bash('tail -n 10 */logs/*', scratch.path);
        assert.fail(`not within ${TIMEOUT_MS} ms: ${what}\n${logs}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  async function produceToEachPartition(value: string): Promise<void> {
    await using producer = createProducer(cluster.clientOptions('app'));
    await Promise.all([0, 1, 2].map((partition) => producer.send({ topic: 'orders', partition, value })));
  }

  before(() => cluster.install());

  after(() => {
    cluster.kill();
    scratch.remove();
  });

  it('elects a ZooKeeper leader', async () => {
    for (const stdout of await Promise.all(hosts.map((host) => cluster.startZooKeeper(host))))
      assert.equal(stdout, 'Starting zookeeper ... STARTED\n');
    await eventually('one leader and two followers', () => cluster.hasLeaderAndTwoFollowers());
  });

  it('starts three brokers', async () => {
    await Promise.all(hosts.map((host) => cluster.startBroker(host)));
    await using admin = createAdmin(cluster.clientOptions('admin'));
    await eventually('three brokers', async () => (await admin.apiVersions()).size === 3);
  });

  it('replicates a topic that the application may use', async () => {
    assert.match(await cluster.bash(cluster.onLoopback(documented('topic create'))), /^hello\n$/m);
    await using admin = createAdmin(cluster.clientOptions('admin'));
    const orders = (await admin.describeTopics(['orders'])).get('orders');
    assert.deepEqual(
      orders?.partitions.map(({ replicas }) => replicas.length),
      [3, 3, 3],
    );
    const configs = (await admin.describeConfigs([{ type: 'TOPIC', name: 'orders' }])).get('TOPIC:orders');
    const setting = (name: string) => configs?.entries.find((entry) => entry.name === name)?.value;
    assert.deepEqual([setting('min.insync.replicas'), setting('retention.ms')], ['2', '604800000']);
  });

  it('denies the application everything else', async () => {
    await using app = createAdmin(cluster.clientOptions('app'));
    await assert.rejects(
      async () => await app.createTopics([{ name: 'salaries' }]),
      (error) => error instanceof KafkaError && error.code === 'TOPIC_AUTHORIZATION_FAILED',
    );
  });

  it('stays available without one host, which then catches up', async () => {
    const [first] = hosts;
    assert(first !== undefined);
    cluster.kill(first);
    await produceToEachPartition('one host is down');
    await cluster.startZooKeeper(first);
    await cluster.startBroker(first);
    await using admin = createAdmin(cluster.clientOptions('admin'));
    await eventually('all replicas are in sync', async () => {
      const orders = (await admin.describeTopics(['orders'])).get('orders');
      return orders?.partitions.every(({ isr }) => isr.length === 3) === true;
    });
    await produceToEachPartition('all hosts are up');
  });

  it('stops one broker by its id, and then all', async () => {
    const [first, ...rest] = hosts;
    assert(first !== undefined);
    await cluster.stopBroker(first);
    await eventually('two brokers', async () => brokers().length === 2);
    for (const host of rest) await cluster.stopBroker(host);
    await eventually('no broker', async () => brokers().length === 0);
    for (const host of hosts)
      assert.equal(await cluster.stopZooKeeper(host), 'Stopping zookeeper ... STOPPED\n');
    assert.deepEqual(cluster.running(), []);
  });
});
