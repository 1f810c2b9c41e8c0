import assert from 'node:assert/strict';
import { connect, Server } from 'node:net';
import { after, before, describe, it } from 'node:test';
import {
  createAdmin,
  createConsumer,
  createProducer,
  stringSerde,
} from '../../../src/clients/kafka/index.ts';
import { connectZooKeeper } from '../../../src/clients/zookeeper/index.ts';
import { type Servers, StartError, start } from '../../../src/embedded/index.ts';

const quiet = { kafka: { port: 0 }, storage: 'memory', logLevel: 'silent' } as const;

/** The response to a four-letter word. */
async function ask(address: string, word: string): Promise<string> {
  const url = new URL(`tcp://${address}`);
  const socket = connect(Number(url.port), url.hostname);
  socket.end(word);
  let answer = '';
  for await (const chunk of socket) answer += String(chunk);
  return answer;
}

describe('the embedded start', () => {
  let servers: Servers;

  before(async () => {
    const config = { tickTime: '500', '4lw.commands.whitelist': '*' };
    servers = await start({ ...quiet, zookeeper: { port: 0, config } });
  });

  after(() => servers?.close());

  it('does not limit the connections of its own machine', async () => {
    const connectString = servers.zookeeperConnect;
    const clients = await Promise.all(Array.from({ length: 80 }, () => connectZooKeeper({ connectString })));
    assert.equal(new Set(clients.map(({ sessionId }) => sessionId)).size, 80);
    await Promise.all(clients.map((client) => client.close()));
  });

  it('starts in memory again on an external ZooKeeper, which has the topics of the first run', async () => {
    const options = { ...quiet, zookeeper: { connect: `${servers.zookeeperConnect}/again` } };
    {
      await using first = await start(options);
      await using admin = createAdmin({ bootstrapServers: first.bootstrapServers });
      await admin.createTopics([{ name: 'orders' }]);
    }
    await using second = await start(options);
    await using admin = createAdmin({ bootstrapServers: second.bootstrapServers });
    assert.ok((await admin.listTopics()).has('orders'));
  });

  it('takes keys of zoo.cfg', async () => {
    assert.match(await ask(servers.zookeeperConnect, 'conf'), /^tickTime=500$/m);
    assert.match(await ask(servers.zookeeperConnect, 'dirs'), /datadir_size/);
  });

  it('reports the same as a standalone server', async () => {
    const metrics = await ask(servers.zookeeperConnect, 'mntr');
    assert.match(metrics, /^zk_server_state\tstandalone$/m);
    // The count comes from /proc.
    assert.equal(
      /^zk_open_file_descriptor_count\t\d+$/m.test(metrics),
      process.platform === 'linux',
      metrics,
    );
    assert.match(await ask(servers.zookeeperConnect, 'envi'), /^user\.dir=/m);
  });

  it('starts with a minimum of heartbeats that is above its own short interval', async () => {
    const config = { 'group.share.min.heartbeat.interval.ms': '5000' };
    await using other = await start({ ...quiet, zookeeper: { port: 0 }, kafka: { port: 0, config } });
    await using admin = createAdmin({ bootstrapServers: other.bootstrapServers });
    const keys = ['consumer.heartbeat.interval.ms', 'share.heartbeat.interval.ms'];
    const [described] = (await admin.describeConfigs([{ type: 'GROUP', name: 'any', keys }])).values();
    assert.deepEqual(
      described?.entries.map(({ value }) => value),
      ['200', '5000'],
    );
  });

  it('has transactions', async () => {
    const { bootstrapServers } = servers;
    await using producer = createProducer({ bootstrapServers, transactionalId: 'x' });
    await producer.initTransactions();
    for (const value of ['aborted', 'committed']) {
      producer.beginTransaction();
      await producer.send({ topic: 'ledger', value });
      await (value === 'aborted' ? producer.abortTransaction() : producer.commitTransaction());
    }
    await using consumer = createConsumer({
      ...{ bootstrapServers, groupId: 'readers', autoOffsetReset: 'earliest' },
      ...{ isolationLevel: 'read_committed', valueDeserializer: stringSerde },
    });
    consumer.subscribe('ledger');
    const [record] = await consumer.poll({ timeoutMs: 20_000 });
    assert.equal(record?.value, 'committed');
  });
});

it('an embedded start takes numbers in its settings', async () => {
  const numbers = { tickTime: 1000, 'num.partitions': 3 } as unknown as Record<string, string>;
  const { tickTime, ...kafka } = numbers;
  const servers = await start({
    ...quiet,
    zookeeper: { port: 0, config: { tickTime: tickTime ?? '' } },
    kafka: { port: 0, config: kafka },
  });
  try {
    assert.match(await ask(servers.zookeeperConnect, 'conf'), /^tickTime=1000$/m);
    const producer = createProducer({ bootstrapServers: servers.bootstrapServers });
    const partitions = await producer.partitionsFor('new').finally(() => producer.close());
    assert.equal(partitions.length, 3);
  } finally {
    await servers.close();
  }
});

describe('an embedded start that fails', () => {
  it('names a setting of ZooKeeper that is wrong', async () => {
    await assert.rejects(start({ ...quiet, zookeeper: { port: 0, config: { tickTime: 'soon' } } }), {
      name: 'ZooKeeperConfigError',
      message: /^the options of ZooKeeper: tickTime=soon /,
    });
  });

  it('asks for a name where it would listen on every interface', async () => {
    await assert.rejects(start({ ...quiet, zookeeper: { port: 0 }, host: '0.0.0.0' }), (error) => {
      assert.ok(error instanceof StartError);
      assert.match(
        error.message,
        /^clients cannot connect to 0\.0\.0\.0: .* advertised\.listeners=PLAINTEXT:/,
      );
      return true;
    });
  });
});

it('an address of IPv6 stands in brackets among the bootstrap servers', async () => {
  const config = {
    listeners: 'PLAINTEXT://127.0.0.1:0,SIX://127.0.0.1:0',
    'advertised.listeners': 'PLAINTEXT://127.0.0.1:0,SIX://[::1]:19092',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SIX:PLAINTEXT',
  };
  await using servers = await start({ ...quiet, zookeeper: { port: 0 }, kafka: { config } });
  assert.match(servers.bootstrapServers, /^127\.0\.0\.1:\d+,\[::1\]:19092$/);
});

it('start names the option of a port that the system refuses', async (t) => {
  const { listen } = Server.prototype;
  t.mock.method(Server.prototype, 'listen', function (this: Server, ...args: Parameters<typeof listen>) {
    if (args[0].port !== 81) return listen.apply(this, args);
    this.emit('error', Object.assign(new Error('permission denied'), { code: 'EACCES' }));
    return this;
  });
  for (const server of ['zookeeper', 'kafka']) {
    await assert.rejects(
      start({ storage: 'memory', zookeeper: { port: 0 }, kafka: { port: 0 }, [server]: { port: 81 } }),
      {
        code: 'EACCES',
        message: `port 81 on 127.0.0.1 is not allowed: choose another with --${server}-port`,
      },
    );
  }
});
