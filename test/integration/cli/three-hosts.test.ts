import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { createAdmin, createProducer, KafkaError } from '../../../src/clients/kafka/index.ts';
import { listProcesses } from '../../../src/env/node/processes.ts';
import { freePorts } from '../../../tools/peers/targets.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { launcher, runScript } from '../../support/command.ts';
import { documented } from '../../support/docs/deployment-guide.ts';

const TIMEOUT_MS = 60_000;

interface Host {
  readonly number: number;
  readonly name: string;
  readonly dir: string;
  readonly brokerId: number;
  readonly clientPort: number;
  readonly quorumPort: number;
  readonly electionPort: number;
  readonly kafkaPort: number;
}

const skip =
  spawnSync('openssl', ['version']).status === 0 ? false : 'the page creates its certificates with openssl';

/** Runs the page's commands and files. Each host is a directory and a set of ports on 127.0.0.1. */
describe('a TLS cluster on three hosts', { timeout: 240_000, skip }, () => {
  const scratch = new Workspace('three-hosts');
  const workstation = scratch.dir('workstation');
  const hosts: Host[] = [];

  /** Replaces the page's addresses with loopback addresses. */
  function onLoopback(text: string): string {
    let adapted = text.replace(/IP:192\.0\.2\.\d/g, 'IP:127.0.0.1');
    for (const { name, clientPort, quorumPort, electionPort, kafkaPort } of hosts) {
      adapted = adapted
        .replaceAll(`${name}.example.org:2281`, `127.0.0.1:${clientPort}`)
        .replaceAll(`${name}.example.org:2888:3888`, `127.0.0.1:${quorumPort}:${electionPort}`)
        .replaceAll(`${name}.example.org:9093`, `127.0.0.1:${kafkaPort}`);
    }
    assert.doesNotMatch(adapted, /example\.org:/);
    return adapted;
  }

  /** Makes the per-host edits that the page describes, and moves paths and ports. */
  function forHost(host: Host, text: string): string {
    return onLoopback(
      text
        .replace('echo 1 >', `echo ${host.number} >`)
        .replace('SSL://one.', `SSL://${host.name}.`)
        // No other broker on this machine has these ids, so the stop script finds only these brokers.
        .replace('broker.id=1', `broker.id=${host.brokerId}\nreserved.broker.max.id=2000000000`)
        .replace('zookeeper.connect=', 'zookeeper.session.timeout.ms=6000\n$&')
        .replace(/\/(?:etc|var\/lib)\/streamkeeper/g, host.dir)
        .replace(
          'secureClientPort=2281',
          `secureClientPort=${host.clientPort}\nsecureClientPortAddress=127.0.0.1`,
        )
        .replace('SSL://:9093', `SSL://127.0.0.1:${host.kafkaPort}`),
    );
  }

  async function bash(script: string, cwd: string): Promise<string> {
    const PATH = [dirname(launcher('streamkeeper')), dirname(process.execPath), process.env.PATH].join(
      delimiter,
    );
    const options = { cwd, env: { ...process.env, PATH }, timeout: TIMEOUT_MS };
    return (await promisify(execFile)('bash', ['-ec', script], options)).stdout;
  }

  const zk = (host: Host, command: string) =>
    runScript(launcher('zkServer.sh'), [command, join(host.dir, 'zoo.cfg')], { cwd: host.dir });
  const startZooKeeper = (host: Host) => bash(forHost(host, documented('zkServer.sh start')), host.dir);
  const startBroker = (host: Host) => bash(forHost(host, documented('kafka-server-start.sh')), host.dir);
  const running = () => listProcesses().filter(({ words }) => words.join(' ').includes(scratch.path));
  const brokers = () => running().filter(({ words }) => /kafka-server-start/.test(words.join(' ')));

  function clientOptions(user: string) {
    const [ca, pem] = ['ca', user].map((name) => readFileSync(join(workstation, `${name}.pem`), 'utf8'));
    const bootstrapServers = hosts.map(({ kafkaPort }) => `127.0.0.1:${kafkaPort}`).join(',');
    return { bootstrapServers, ssl: { ca, cert: pem, key: pem } };
  }

  async function eventually(what: string, condition: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + TIMEOUT_MS;
    while (!(await condition())) {
      if (performance.now() > deadlineMs) {
        const logs = await bash('tail -n 10 */logs/*', scratch.path);
        assert.fail(`not within ${TIMEOUT_MS} ms: ${what}\n${logs}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  async function produceToEachPartition(value: string): Promise<void> {
    await using producer = createProducer(clientOptions('app'));
    await Promise.all([0, 1, 2].map((partition) => producer.send({ topic: 'orders', partition, value })));
  }

  before(async () => {
    const ports = await freePorts(12);
    for (const [index, name] of ['one', 'two', 'three'].entries()) {
      const [clientPort = 0, quorumPort = 0, electionPort = 0, kafkaPort = 0] = ports.splice(0, 4);
      const [number, dir] = [index + 1, scratch.dir(name)];
      const brokerId = process.pid + 200_000 + number;
      hosts.push({ number, name, dir, brokerId, clientPort, quorumPort, electionPort, kafkaPort });
    }
    await bash(onLoopback(documented('openssl')), workstation);
    writeFileSync(join(workstation, 'admin.properties'), documented('# admin.properties'));
    for (const host of hosts) {
      copyFileSync(join(workstation, 'ca.pem'), join(host.dir, 'ca.pem'));
      copyFileSync(join(workstation, `${host.name}.pem`), join(host.dir, 'host.pem'));
      for (const name of ['zoo.cfg', 'server.properties']) {
        writeFileSync(join(host.dir, name), forHost(host, documented(`# ${name}`)));
      }
    }
  });

  after(() => {
    for (const { pid } of running()) process.kill(pid, 'SIGKILL');
    scratch.remove();
  });

  it('elects a ZooKeeper leader', async () => {
    for (const stdout of await Promise.all(hosts.map(startZooKeeper)))
      assert.equal(stdout, 'Starting zookeeper ... STARTED\n');
    await eventually('one leader and two followers', async () => {
      const modes = await Promise.all(hosts.map(async (host) => (await zk(host, 'status')).stdout));
      const count = (mode: string) => modes.filter((text) => text.includes(`Mode: ${mode}`)).length;
      return count('leader') === 1 && count('follower') === 2;
    });
  });

  it('starts three brokers', async () => {
    await Promise.all(hosts.map(startBroker));
    await using admin = createAdmin(clientOptions('admin'));
    await eventually('three brokers', async () => (await admin.apiVersions()).size === 3);
  });

  it('replicates a topic that the application may use', async () => {
    assert.match(await bash(onLoopback(documented('topic create')), workstation), /^hello\n$/m);
    await using admin = createAdmin(clientOptions('admin'));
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
    await using app = createAdmin(clientOptions('app'));
    await assert.rejects(
      async () => await app.createTopics([{ name: 'salaries' }]),
      (error) => error instanceof KafkaError && error.code === 'TOPIC_AUTHORIZATION_FAILED',
    );
  });

  it('stays available without one host, which then catches up', async () => {
    const [first] = hosts;
    assert(first !== undefined);
    for (const { pid, words } of running())
      if (words.join(' ').includes(first.dir)) process.kill(pid, 'SIGKILL');
    await produceToEachPartition('one host is down');
    await startZooKeeper(first);
    await startBroker(first);
    await using admin = createAdmin(clientOptions('admin'));
    await eventually('all replicas are in sync', async () => {
      const orders = (await admin.describeTopics(['orders'])).get('orders');
      return orders?.partitions.every(({ isr }) => isr.length === 3) === true;
    });
    await produceToEachPartition('all hosts are up');
  });

  it('stops one broker by its id, and then all', async () => {
    const stop = (...args: string[]) =>
      runScript(launcher('kafka-server-stop.sh'), args, { cwd: workstation });
    const [first, ...rest] = hosts;
    assert.equal((await stop(`--node-id=${first?.brokerId}`)).code, 0);
    await eventually('two brokers', async () => brokers().length === 2);
    for (const { brokerId } of rest) assert.equal((await stop(`--node-id=${brokerId}`)).code, 0);
    await eventually('no broker', async () => brokers().length === 0);
    for (const host of hosts)
      assert.equal((await zk(host, 'stop')).stdout, 'Stopping zookeeper ... STOPPED\n');
    assert.deepEqual(running(), []);
  });
});
