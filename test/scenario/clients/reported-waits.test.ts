import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Streams, ToolEnv } from '../../../src/cli/common/tool-env.ts';
import { runConsoleConsumer } from '../../../src/cli/console/console-consumer.ts';
import { runTopics } from '../../../src/cli/kafka/topics.ts';
import { kafkaConsoleConsumerOptions } from '../../../src/cli/options/kafka-console-consumer.ts';
import { kafkaTopicsOptions } from '../../../src/cli/options/kafka-topics.ts';
import { parseToolArgs } from '../../../src/cli/tool/tool.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { isKafkaError } from '../../../src/clients/kafka/common/kafka-error.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { ShareConsumer } from '../../../src/clients/kafka/share/share-consumer.ts';
import { SchemaRegistry } from '../../../src/clients/schema-registry/schema-registry.ts';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import type { Env } from '../../../src/env/env.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

const bootstrapServers = 'broker-1:9092';
const SERVER = `--bootstrap-server ${bootstrapServers}`;
const CONSUME = `${SERVER} --topic orders --group billing --from-beginning --max-messages 1`;
const RECORD = { topic: 'orders', value: 'two apples' };
const SETTINGS = {
  'offsets.topic.replication.factor': '1',
  'offsets.topic.num.partitions': '1',
  'group.coordinator.rebalance.protocols': 'classic,consumer,share',
};
/** Every wait must be reported within this time. */
const SILENCE_MS = 14_000;

type Tool = (args: string[], env: ToolEnv) => Promise<number>;

// The tools' own entry points import these lazily, which simulated time does not wait for.
const kafkaTopics: Tool = (args, env) => runTopics(parseToolArgs(kafkaTopicsOptions, '', args), env);
const kafkaConsoleConsumer: Tool = (args, env) =>
  runConsoleConsumer(parseToolArgs(kafkaConsoleConsumerOptions, '', args), assert.fail, env);

/** Collects the warnings of a library's client, or of a command. */
class Client {
  readonly env: Env;
  private readonly lines: string[] = [];

  constructor({ sim }: ClusterSimulation, kind: 'library' | 'command' = 'library') {
    const { env } = sim.host('client');
    const warn = (text: string): void => void this.lines.push(text);
    this.env = kind === 'command' ? { ...env, waitLog: { warn } } : { ...env, log: { ...env.log, warn } };
  }

  /** Runs a tool as the lab's terminal does, and resolves to its standard output. */
  async run(tool: Tool, args: string): Promise<string> {
    const out: string[] = [];
    const streams: Streams = {
      out: (line) => out.push(`${line}\n`),
      write: (data) => out.push(String(data)),
      err: (line) =>
        String(line).startsWith('Processed a total') ? undefined : this.lines.push(String(line)),
      input: () => assert.fail('the tool reads no input'),
      isInteractive: () => false,
      outputClosed: () => new AbortController().signal,
      onStop: () => undefined,
    };
    const log = { ...this.env.log, warn: () => undefined };
    await tool(args.split(' '), { ...this.env, log, streams, variables: {} });
    return out.join('');
  }

  /** Checks all warnings since the last call. */
  expect(...patterns: RegExp[]): void {
    const lines = this.lines.splice(0);
    assert.equal(lines.length, patterns.length, lines.join('\n'));
    for (const [index, pattern] of patterns.entries()) assert.match(lines[index] ?? '', pattern);
  }
}

function scenario(
  name: string,
  brokers: number,
  test: (cluster: ClusterSimulation) => Promise<void>,
  settings: Record<string, string> = {},
): void {
  it(name, () =>
    new ClusterSimulation(1, { ...SETTINGS, ...settings }).run(brokers, test, { withinMs: 900_000 }),
  );
}

async function send({ sim }: ClusterSimulation, topic = 'orders'): Promise<void> {
  await using producer = new Producer(sim.host('writer').env, {
    bootstrapServers,
    acks: 1,
  });
  await producer.send({ ...RECORD, topic });
}

describe('a client library', () => {
  scenario('logs each wait for a group coordinator, and its end', 2, async (cluster) => {
    await cluster.createTopic('orders', [[1]]);
    await cluster.createTopic('__consumer_offsets', [[2]]);
    await cluster.stop(2);
    const [first, second] = [new Client(cluster), new Client(cluster)];
    const consumer = new Consumer(first.env, { bootstrapServers, groupId: 'g' });
    const share = new ShareConsumer(second.env, { bootstrapServers, groupId: 's' });
    consumer.subscribe(['orders']);
    const running = [consumer.run(() => undefined)];
    share.subscribe(['orders']);
    running.push(share.run(() => undefined));
    const waiting = /^The group coordinator of \w is unavailable .*__consumer_offsets has no leader/;
    await cluster.sim.advance(SILENCE_MS);
    for (const client of [first, second]) client.expect(waiting);
    await cluster.startBroker(2);
    await cluster.sim.advance(6000);
    for (const client of [first, second]) client.expect(/^The group coordinator of \w is available now$/);
    await share.close();
    await cluster.stop(2);
    // The member keeps reading, and looks for its coordinator only at its heartbeats.
    await cluster.sim.advance(SILENCE_MS + 6000);
    first.expect(waiting);
    await cluster.startBroker(2);
    await Promise.all([consumer.close(), ...running]);
  });

  scenario('names the setting that keeps transactions from starting', 1, async (cluster) => {
    const client = new Client(cluster);
    await using producer = new Producer(client.env, {
      bootstrapServers,
      transactionalId: 't',
      maxBlockMs: SILENCE_MS,
    });
    await assert.rejects(producer.initTransactions(), { code: 'TIMED_OUT' });
    client.expect(/^The transaction coordinator of t .*transaction\.state\.log\.replication\.factor/);
  });

  scenario(
    'logs too few in-sync replicas once for all partitions, and gives them as the cause of a timeout',
    2,
    async (cluster) => {
      await cluster.createTopic(
        'orders',
        [
          [1, 2],
          [1, 2],
        ],
        { 'min.insync.replicas': '2' },
      );
      await cluster.stop(2);
      const client = new Client(cluster);
      await using producer = new Producer(client.env, { bootstrapServers, deliveryTimeoutMs: 31_000 });
      const records = [0, 1].map((partition) => ({ ...RECORD, partition }));
      await assert.rejects(
        producer.sendMany(records),
        (error) => isKafkaError(error, 'TIMED_OUT') && isKafkaError(error.cause, 'NOT_ENOUGH_REPLICAS'),
      );
      client.expect(/^Writing to orders-\d is unavailable .*NOT_ENOUGH_REPLICAS/);
      await cluster.startBroker(2);
      await producer.sendMany(records);
      client.expect(/^Writing to orders-\d is available now$/);
    },
  );

  scenario('logs a wait for the end offset of a new leader below min.insync.replicas', 3, async (cluster) => {
    await cluster.createTopic('orders', [[2, 1, 3]], { 'min.insync.replicas': '3' });
    await cluster.stop(3);
    await send(cluster);
    await cluster.sim.advance(1000);
    await cluster.stop(2);
    const [reader, lister] = [new Client(cluster), new Client(cluster)];
    await using consumer = new Consumer(reader.env, { bootstrapServers, autoOffsetReset: 'latest' });
    await using other = new Consumer(lister.env, { bootstrapServers });
    const partitions = [{ topic: 'orders', partition: 0 }];
    consumer.assign(partitions);
    const ends = other.endOffsets(partitions);
    await consumer.poll({ timeoutMs: SILENCE_MS });
    for (const client of [reader, lister])
      client.expect(/orders-0 is unavailable .*min\.insync\.replicas.*OFFSET_NOT_AVAILABLE/);
    for (const id of [2, 3]) await cluster.startBroker(id);
    await Promise.all([ends, consumer.poll({ timeoutMs: 5000 })]);
    for (const client of [reader, lister]) client.expect(/orders-0 is available now$/);
  });

  scenario('does not add up short waits that are far apart', 1, async (cluster) => {
    const client = new Client(cluster);
    await using admin = new Admin(client.env, { bootstrapServers, apiTimeoutMs: 6000 });
    for (let round = 0; round < 3; round++) {
      await assert.rejects(async () => admin.fenceProducers(['t']), { code: 'COORDINATOR_NOT_AVAILABLE' });
      await cluster.sim.advance(20_000);
    }
    client.expect();
  });
});

describe('a command', () => {
  scenario(
    'prints nothing on a new cluster that creates its topic, or while long fetches wait for records',
    1,
    async (cluster) => {
      const client = new Client(cluster);
      const output = client.run(
        kafkaConsoleConsumer,
        `${CONSUME} --consumer-property fetch.max.wait.ms=25000`,
      );
      await cluster.sim.advance(60_000);
      await send(cluster);
      assert.equal(await output, 'two apples\n');
      client.expect();
    },
  );

  scenario(
    'names a missing topic and a similar one within seconds, and only once',
    1,
    async (cluster) => {
      await cluster.createTopic('order', [[1]]);
      const [reader, writer] = [new Client(cluster), new Client(cluster, 'command')];
      const output = reader.run(kafkaConsoleConsumer, CONSUME);
      await using producer = new Producer(writer.env, { bootstrapServers, maxBlockMs: 600_000 });
      const sent = producer.send(RECORD);
      await cluster.sim.advance(5000);
      for (const client of [reader, writer])
        client.expect(/topic orders does not exist.*Did you mean order\?/);
      await cluster.sim.advance(310_000);
      await cluster.createTopic('orders', [[1]]);
      await sent;
      assert.equal(await output, 'two apples\n');
      for (const client of [reader, writer]) client.expect(/Topic orders is available now/);
    },
    { 'auto.create.topics.enable': 'false' },
  );

  scenario('says that a rebalance waits for a killed member', 1, async (cluster) => {
    await cluster.createTopic('orders', [[1]]);
    const host = cluster.sim.host('killed');
    const killed = new Consumer(host.env, { bootstrapServers, groupId: 'billing' });
    killed.subscribe(['orders']);
    await killed.poll({ timeoutMs: 6000 });
    host.kill();
    await send(cluster);
    const client = new Client(cluster);
    const output = client.run(kafkaConsoleConsumer, CONSUME);
    await cluster.sim.advance(SILENCE_MS);
    client.expect(/WARN \[Consumer .*assignment is unavailable .*killed member/);
    assert.equal(await output, 'two apples\n');
    client.expect(/assignment is available now/);
  });

  scenario('says that the cluster has no controller', 0, async (cluster) => {
    await using zk = await ZooKeeperClient.connect(cluster.sim.host('other').env, {
      connectString: 'zk:2181',
    });
    await zk.create('/controller', Buffer.from('{"version":1,"brokerid":9,"timestamp":"0"}'));
    const started = cluster.startBroker(1);
    await cluster.sim.advance(40_000);
    const [lister, creator] = [new Client(cluster), new Client(cluster)];
    const runs = [
      lister.run(kafkaTopics, `${SERVER} --list`),
      creator.run(kafkaTopics, `${SERVER} --create --topic orders`),
    ];
    await cluster.sim.advance(SILENCE_MS);
    for (const client of [lister, creator]) client.expect(/is unavailable .*controller/);
    await zk.delete('/controller');
    await Promise.all([started, ...runs]);
    for (const client of [lister, creator]) client.expect(/is available now/);
  });

  scenario('names advertised.listeners if an advertised address is unreachable', 0, async (cluster) => {
    await cluster.startBroker(1, {
      listeners: 'OUTSIDE://broker-1:9092,INSIDE://broker-1:9093',
      'advertised.listeners': 'OUTSIDE://broker-1:9999,INSIDE://broker-1:9093',
      'listener.security.protocol.map': 'OUTSIDE:PLAINTEXT,INSIDE:PLAINTEXT',
      'inter.broker.listener.name': 'INSIDE',
    });
    const client = new Client(cluster);
    const ended = Promise.allSettled([client.run(kafkaTopics, `${SERVER} --create --topic orders`)]);
    await cluster.sim.advance(SILENCE_MS);
    client.expect(/9999\) could not be established/, /9999 is unavailable .*advertised\.listeners/);
    await ended;
  });

  scenario('reports a stopped broker once, and its return', 1, async (cluster) => {
    await cluster.stop(1);
    const client = new Client(cluster);
    const output = client.run(kafkaTopics, `${SERVER} --list`);
    await cluster.sim.advance(30_000);
    client.expect(/could not be established/);
    await cluster.startBroker(1);
    await output;
    client.expect(/broker-1:9092 is available again/);
  });

  scenario(
    'reports a frozen broker before a timeout, on a new and on an open connection',
    1,
    async (cluster) => {
      const client = new Client(cluster, 'command');
      await using admin = new Admin(client.env, { bootstrapServers });
      for (const cause of [/no response to a new connection/, /no response to the Metadata request/]) {
        const resume = cluster.host(1).suspend();
        const listed = admin.listTopics();
        await cluster.sim.advance(SILENCE_MS);
        client.expect(cause);
        resume();
        await listed;
        await cluster.sim.advance(2000);
        client.expect(/^Kafka broker broker-1:9092 is available again$/);
      }
    },
  );

  scenario(
    'reports a schema registry URL that does not respond, once for all retries',
    0,
    async (cluster) => {
      cluster.sim.host('zk').suspend();
      const client = new Client(cluster, 'command');
      const registry = new SchemaRegistry(client.env, { url: 'http://zk:2181' });
      const failed = assert.rejects(registry.subjects(), { code: 'UNAVAILABLE' });
      await cluster.sim.advance(SILENCE_MS);
      client.expect(/^The schema registry is unavailable .*no response/);
      await failed;
      client.expect();
    },
  );

  it('reports a frozen ZooKeeper before a timeout, on a new and on an open connection', async () => {
    const cluster = new ClusterSimulation(1);
    await cluster.sim.run(async () => {
      await cluster.startZooKeeper(2000);
      const client = new Client(cluster, 'command');
      await using zk = ZooKeeperClient.open(client.env, {
        connectString: 'zk:2181',
        sessionTimeoutMs: 30_000,
      });
      for (let round = 0; round < 2; round++) {
        const resume = cluster.sim.host('zk').suspend();
        const children = zk.getChildren('/');
        await cluster.sim.advance(SILENCE_MS);
        client.expect(/^ZooKeeper at zk:2181 is unavailable .*no response from zk:2181/);
        resume();
        await children;
        await cluster.sim.advance(2000);
        client.expect(/^ZooKeeper at zk:2181 is available again$/);
      }
    });
  });
});
