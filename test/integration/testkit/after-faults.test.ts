import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startCluster, type TestBroker, type TestCluster } from '../../../src/testkit/index.ts';
import { sweep } from '../../support/seeds.ts';

type Inject = (cluster: TestCluster, broker: TestBroker) => unknown;
type KafkaEffects = ReturnType<TestCluster['faults']['on']>;
type ZooKeeperEffects = ReturnType<TestCluster['faults']['onZooKeeper']>;
type Fault = ReturnType<KafkaEffects['error']>;

const PARTITIONS = [0, 1, 2];
const recordsOf = (value: string) => PARTITIONS.map((partition) => ({ partition, value }));

/** Writes to all partitions until the fault triggers. The writes may fail or stay pending. */
async function trigger(cluster: TestCluster, fault: Fault): Promise<void> {
  const producer = cluster.producer({ retryBackoffMs: 10_000, retryBackoffMaxMs: 10_000 });
  void Promise.allSettled(recordsOf('old').map((record) => producer.send({ topic: 'orders', ...record })));
  await fault.hit();
}

const onProduce =
  (effect: (requests: KafkaEffects) => Fault): Inject =>
  (cluster, { id }) =>
    trigger(cluster, effect(cluster.faults.on({ api: 'Produce', broker: id })));

const onBrokerRequests =
  (effect: (requests: KafkaEffects) => Fault): Inject =>
  (cluster, { id }) =>
    trigger(cluster, effect(cluster.faults.on({ from: 'brokers', broker: id })));

/** Every broker reads a changed topic configuration from ZooKeeper. */
const onZooKeeper =
  (effect: (operations: ZooKeeperEffects) => Fault): Inject =>
  async (cluster, { id }) => {
    const fault = effect(cluster.faults.onZooKeeper({ broker: id }));
    const zookeeper = await cluster.zookeeperClient();
    const change = Buffer.from(JSON.stringify({ version: 2, entity_path: 'topics/orders' }));
    await zookeeper.create('/config/changes/config_change_0000001000', change);
    await fault.hit();
  };

const COMMON_EFFECTS: Record<string, (requests: KafkaEffects | ZooKeeperEffects) => Fault> = {
  delay: (requests) => requests.delay('5 min'),
  disconnect: (requests) => requests.disconnect(),
  dropResponse: (requests) => requests.dropResponse(),
  blackHole: (requests) => requests.blackHole(),
};

const BROKER_FAULTS: Record<string, Inject> = {
  kill: (_, broker) => broker.kill(),
  'unnoticed kill': (_, broker) => broker.kill({ noticed: false }),
  stop: (_, broker) => broker.stop(),
  restart: (_, broker) => broker.restart(),
  pause: (_, broker) => broker.pause(),
  isolate: (_, broker) => broker.isolate(),
  expireSession: (cluster, { id }) => cluster.faults.expireSession({ broker: id }),
  diskFull: (cluster, { id }) => trigger(cluster, cluster.faults.diskFull({ broker: id })),
  'Produce error': onProduce((requests) => requests.error('NOT_ENOUGH_REPLICAS')),
  'Produce throttle': onProduce((requests) => requests.throttle('5 min')),
  'Produce moveLeader': onProduce((requests) => requests.moveLeader()),
  'Produce killBroker': onProduce((requests) => requests.killBroker()),
  'Produce diskFull': onProduce((requests) => requests.diskFull()),
  'inter-broker error': onBrokerRequests((requests) => requests.error('UNKNOWN_SERVER_ERROR')),
  'inter-broker throttle': onBrokerRequests((requests) => requests.throttle('5 min')),
  'ZooKeeper request error': onZooKeeper((operations) => operations.error('NOAUTH')),
  'ZooKeeper request expireSession': onZooKeeper((operations) => operations.expireSession()),
  ...Object.fromEntries(
    Object.entries(COMMON_EFFECTS).flatMap(([name, effect]) => [
      [`Produce ${name}`, onProduce(effect)],
      [`inter-broker ${name}`, onBrokerRequests(effect)],
      [`ZooKeeper request ${name}`, onZooKeeper(effect)],
    ]),
  ),
};

async function groupMember(cluster: TestCluster) {
  const consumer = cluster.consumer({ groupId: 'billing' });
  consumer.subscribe(['orders']);
  await consumer[Symbol.asyncIterator]().next();
  return consumer;
}

const OTHER_FAULTS: Record<string, Inject> = {
  'kill of ZooKeeper': (cluster) => cluster.zookeeper().kill(),
  'stop of ZooKeeper': (cluster) => cluster.zookeeper().stop(),
  'pause of ZooKeeper': (cluster) => cluster.zookeeper().pause(),
  'isolate of ZooKeeper': (cluster) => cluster.zookeeper().isolate(),
  'diskFull of ZooKeeper': async (cluster) => {
    const client = await cluster.zookeeperClient();
    const fault = cluster.faults.diskFull({ zookeeper: 1 });
    void Promise.allSettled([client.create('/job', Buffer.from('old'))]);
    await fault.hit();
  },
  'throttle of the test kit': async (cluster) => {
    cluster.faults.on({ from: 'kit', api: 'Produce' }).throttle('5 min');
    await cluster.topic('orders').produce([{ partition: 0, value: 'old' }]);
  },
  'stop of the schema registry': (cluster) => cluster.schemaRegistry.stop(),
  'freeze of a consumer': async (cluster) => cluster.freeze(await groupMember(cluster)),
  'kill of a consumer': async (cluster) => cluster.kill(await groupMember(cluster)),
  'expireSession of a consumer': async (cluster) => {
    await groupMember(cluster);
    await cluster.faults.expireSession({ group: 'billing' });
  },
};

const CASES = [
  ...Object.entries(BROKER_FAULTS).flatMap(([name, inject]) => [
    { name: `${name} at the controller`, inject, atController: true },
    { name: `${name} at another broker`, inject, atController: false },
  ]),
  ...Object.entries(OTHER_FAULTS).map(([name, inject]) => ({ name, inject, atController: false })),
];

/** The long test outlasts the brokers' session timeout and `replica.lag.time.max.ms`. */
const LENGTHS = sweep(['long', 'short']);
const LONG_TEST = '50 s';
const NEVER_IDLE = 'advance() fails, because a broker retries a lost ZooKeeper request without backoff';

describe('the test cluster has all servers, preferred leaders and empty topics', () => {
  for (const { name, inject, atController } of sweep(CASES)) {
    for (const length of LENGTHS) {
      const skip = length === 'long' && name.startsWith('ZooKeeper request disconnect') && NEVER_IDLE;
      it(`after ${name} in a ${length} test, with reset() and with clean()`, { skip }, async () => {
        await using cluster = await startCluster({
          brokers: 3,
          topics: { orders: 3 },
          logLevel: 'silent',
          assertionTimeout: '1 min',
        });
        const orders = cluster.topic('orders');
        for (const method of ['reset', 'clean'] as const) {
          await orders.produce(recordsOf('old'));
          const broker = cluster.brokers.find(({ isController }) => isController === atController);
          await inject(cluster, broker ?? assert.fail('no such broker'));
          if (length === 'long') await cluster.advance(LONG_TEST);

          await cluster[method]();

          for (const server of [...cluster.zookeepers, ...cluster.brokers])
            assert.ok(server.isRunning && !server.isPaused && !server.isIsolated, method);
          assert.deepEqual(PARTITIONS.map((each) => orders.leaderOf(each)).sort(), [1, 2, 3], method);
          await orders.produce(recordsOf('new'));
          const values = (await orders.read()).map(({ value }) => value);
          assert.deepEqual(values, ['new', 'new', 'new'], method);
        }
      });
    }
  }
});

it('clean() restarts no broker after a short throttle between brokers', async () => {
  await using cluster = await startCluster({
    brokers: 2,
    topics: { orders: 3 },
    logLevel: 'silent',
    assertionTimeout: '1 min',
  });
  const registration = async () => (await (await cluster.zookeeperClient()).exists('/brokers/ids/1'))?.czxid;
  const before = (await registration()) ?? assert.fail();
  await trigger(cluster, cluster.faults.on({ from: 'brokers', broker: 1 }).throttle(300));
  await cluster.clean();
  assert.equal(await registration(), before);
});
