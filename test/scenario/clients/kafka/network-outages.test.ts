import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { openSocket } from '../../../../src/clients/kafka/network/open-socket.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { RequestInterceptor } from '../../../../src/kafka/network/request-dispatcher.ts';
import type { Infer } from '../../../../src/wire/kafka/schema/index.ts';
import { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';
import { Metadata } from '../../../support/kafka/pairs.ts';

const PARTITIONS = [0, 1, 2].map((partition) => ({ topic: 'orders', partition }));
const bootstrapServers = 'broker-2:9092,broker-3:9092';

function scenario(name: string, steps: (cluster: ClusterSimulation) => Promise<void>): void {
  it(name, () =>
    new ClusterSimulation(1).run(3, async (cluster) => {
      await cluster.sim.advance(500);
      await cluster.createTopic('orders', [
        [1, 2],
        [2, 3],
        [3, 2],
      ]);
      await steps(cluster);
    }),
  );
}

function reader({ sim }: ClusterSimulation, options = {}): Consumer {
  const consumer = new Consumer(sim.host('app').env, {
    bootstrapServers,
    autoOffsetReset: 'earliest',
    ...options,
  });
  consumer.assign(PARTITIONS);
  return consumer;
}

async function send({ sim }: ClusterSimulation): Promise<void> {
  await using producer = new Producer(sim.host('app').env, { bootstrapServers });
  await producer.send({ topic: 'orders', partition: 0, value: 'order' });
}

scenario('the clients of one process start within 25 s if each lookup takes 5 s', async (cluster) => {
  cluster.sim.network.dns = { delayMs: 5000 };
  const polls = [1, 2, 3].map(async () => {
    await using consumer = reader(cluster);
    return (await consumer.poll({ timeoutMs: 25_000 })).length;
  });
  await send(cluster);
  assert.deepEqual(await Promise.all(polls), [1, 1, 1]);
});

scenario(
  "a client uses a broker's last address only if the lookup takes most of its connect timeout",
  async ({ sim }) => {
    const secondsToConnect = async (delayMs: number) => {
      sim.network.dns = { delayMs };
      const startMs = sim.nowMs;
      (
        await openSocket(sim.host('app').env, { host: 'broker-1', port: 9092, timeoutMs: 8000 }, undefined)
      ).destroy();
      return Math.round((sim.nowMs - startMs) / 1000);
    };
    assert.deepEqual(
      [await secondsToConnect(1), await secondsToConnect(5000), await secondsToConnect(20_000)],
      [0, 5, 6],
    );
  },
);

scenario('a connect timeout that ends during the lookup says so', async ({ sim }) => {
  sim.network.dns = { delayMs: 60_000 };
  await using admin = new Admin(sim.host('app').env, { bootstrapServers, connectTimeoutMs: 500 });
  await assert.rejects(admin.listTopics({ timeoutMs: 3000 }), /ETIMEDOUT during the DNS lookup/);
});

scenario(
  'a consumer follows a leader change that the first broker has missed without ZooKeeper',
  async (cluster) => {
    await using consumer = reader(cluster, { metadataMaxAgeMs: 2000 });
    await consumer.poll({ timeoutMs: 1000 });
    cluster.sim.network.partition(['broker-1'], ['zk']);
    await cluster.until(
      'broker 2 leads',
      async () => (await cluster.partitions('orders', 2))[0]?.leader === 2,
    );
    await send(cluster);
    assert.equal((await consumer.poll({ timeoutMs: 30_000 })).length, 1);
  },
);

scenario(
  'a consumer does not read a topic again because another broker has an older id for it',
  async (cluster) => {
    await send(cluster);
    await using consumer = reader(cluster, { metadataMaxAgeMs: 1000, fetchMaxWaitMs: 1000 });
    let staleResponses = 0;
    let isStale = false;
    const withOlderIds: RequestInterceptor = (_request, { apiKey }, next) => {
      if (apiKey !== Metadata.request.key || !isStale) return next();
      return Promise.resolve(next() as Infer<typeof Metadata.response>).then((response) => {
        staleResponses++;
        return {
          ...response,
          topics: response.topics.map((topic) => ({ ...topic, topicId: 'Bjv0gMjFRrS1EkfKZmOutg' })),
        };
      });
    };
    await cluster.startBroker(4, {}, { interceptors: [withOlderIds] });
    await cluster.createTopic('other', [[4]]);
    consumer.assign([...PARTITIONS, { topic: 'other', partition: 0 }]);
    assert.equal((await consumer.poll({ timeoutMs: 5000 })).length, 1);
    await cluster.sim.advance(2000);
    isStale = true;
    assert.deepEqual(await consumer.poll({ timeoutMs: 20_000 }), []);
    assert.ok(staleResponses > 0);
  },
);
