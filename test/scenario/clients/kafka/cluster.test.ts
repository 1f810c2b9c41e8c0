import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../src/clients/kafka/cluster/cluster.ts';
import { isKafkaError, isRetriable } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { MetadataRequest, MetadataResponse } from '../../../../src/wire/kafka/messages/03-metadata.ts';
import { HeartbeatRequest, HeartbeatResponse } from '../../../../src/wire/kafka/messages/12-heartbeat.ts';
import { BrokerSimulation } from '../../../support/kafka/broker-simulation.ts';
import { DeleteTopics } from '../../../support/kafka/pairs.ts';
import { ScriptedBrokers } from '../../../support/kafka/scripted-brokers.ts';

const SETTINGS = { 'offsets.topic.replication.factor': '1', 'offsets.topic.num.partitions': '2' };

/** A one-broker cluster, and the view of it from a client on another host. */
async function tell(story: (cluster: Cluster, servers: BrokerSimulation) => Promise<void>): Promise<void> {
  const servers = new BrokerSimulation(11, SETTINGS);
  const { sim } = servers;
  await servers.run(async () => {
    const cluster = new Cluster(sim.host('client').env, {
      bootstrapServers: 'nobody:9092,broker:9092',
      apiTimeoutMs: 20_000,
    });
    await story(cluster, servers);
    cluster.close();
  });
}

describe('a client of a cluster', () => {
  it('learns of a topic that the broker creates for it', async () => {
    await tell(async (cluster) => {
      const topic = await cluster.topic('orders', { allowAutoCreate: true });
      assert.equal(topic.partitions.length, 1);
      assert.equal(cluster.metadata.leaderOf('orders', 0)?.id, 7);
      assert.equal(cluster.metadata.controllerId, 7);
    });
  });

  it('forgets deleted topics after metadataMaxAgeMs, and keeps the others', async () => {
    await tell(async (cluster, servers) => {
      for (const name of ['kept', 'idle', 'refreshed']) await cluster.topic(name, { allowAutoCreate: true });
      const client = await servers.connect();
      await client.call(DeleteTopics, 3, { topicNames: ['idle', 'refreshed'], timeoutMs: 5000 });
      await cluster.askMetadata(['refreshed', 'never'], false);
      await servers.sim.advance(cluster.settings.metadataMaxAgeMs);
      await cluster.askMetadata([], false);
      await servers.sim.advance(1000);
      const { topics, topicErrors } = await cluster.refresh();
      assert.deepEqual([[...topics.keys()], [...topicErrors.keys()]], [['kept'], []]);
    });
  });

  it('treats a missing broker as a transient error', async () => {
    await tell(async (cluster) => {
      await assert.rejects(
        cluster.connectTo(8),
        (error) => isKafkaError(error, 'BROKER_NOT_AVAILABLE') && isRetriable(error),
      );
    });
  });

  it('ends a retry backoff when it is closed', async () => {
    await tell(async (cluster, { sim }) => {
      const startMs = sim.nowMs;
      const backoff = cluster.backOff(30_000);
      await sim.advance(100);
      cluster.close();
      await Promise.all([backoff, cluster.backOff(30_000)]);
      assert.equal(Math.round(sim.nowMs - startMs), 100);
    });
  });

  it('gives up on a topic that does not come', async () => {
    await tell(async (cluster) => {
      await assert.rejects(cluster.topic('nowhere', { timeoutMs: 500 }), (error) =>
        isKafkaError(error, 'UNKNOWN_TOPIC_OR_PARTITION'),
      );
    });
  });

  it('finds the coordinator of a group, and finds it again after it was said to have moved', async () => {
    await tell(async (cluster) => {
      assert.equal(await cluster.retry(() => cluster.coordinatorOf('group', 'g')), 7);
      assert.equal(cluster.coordinatorMoved('group', 'g', 0), false);
      assert.equal(cluster.coordinatorMoved('group', 'g', 16), true);
      assert.equal(await cluster.retry(() => cluster.coordinatorOf('group', 'g')), 7);
    });
  });

  it('finds the coordinator again when it was a broker that has died', async () => {
    const brokers = new ScriptedBrokers();
    brokers.on(HeartbeatRequest, HeartbeatResponse, () => ({ throttleTimeMs: 0, errorCode: 0 }));
    await brokers.sim.run(async () => {
      await brokers.listen();
      const { bootstrapServers } = brokers;
      const cluster = new Cluster(brokers.sim.host('client').env, { bootstrapServers });
      const target = { coordinator: 'group', key: 'g' } as const;
      const heartbeat = { request: HeartbeatRequest, response: HeartbeatResponse };
      const beat = () => cluster.ask(target, heartbeat, { groupId: 'g', generationId: 1, memberId: 'm' });
      brokers.coordinatorId = 2;
      assert.equal((await beat()).nodeId, 2);
      brokers.coordinatorId = 1;
      brokers.alive = [1];
      await cluster.refresh();
      assert.equal((await beat()).nodeId, 1);
      cluster.close();
    });
  });

  it('asks again for a topic that a broker cannot create which has just started', async () => {
    const brokers = new ScriptedBrokers();
    brokers.alive = [1];
    let asked = 0;
    brokers.on(MetadataRequest, MetadataResponse, () => {
      asked++;
      if (asked === 3) brokers.alive = [1, 2];
      brokers.topicErrorCode = asked > 3 ? ErrorCode.NONE : ErrorCode.INVALID_REPLICATION_FACTOR;
      return brokers.metadata();
    });
    await brokers.sim.run(async () => {
      await brokers.listen();
      const { bootstrapServers } = brokers;
      const cluster = new Cluster(brokers.sim.host('client').env, { bootstrapServers });
      // With all brokers up, the error is that the topic requests too many replicas.
      await assert.rejects(cluster.topic('orders', { allowAutoCreate: true }), (error) =>
        isKafkaError(error, 'INVALID_REPLICATION_FACTOR'),
      );
      assert.equal(asked, 3);
      assert.equal((await cluster.topic('orders', { allowAutoCreate: true })).name, 'orders');
      cluster.close();
    });
  });

  it('retries until the broker has been contacted by a controller', async () => {
    const brokers = new ScriptedBrokers();
    brokers.on(MetadataRequest, MetadataResponse, () => {
      const isTold = brokers.sim.nowMs > 15_000;
      brokers.topicErrorCode = isTold ? ErrorCode.NONE : ErrorCode.INVALID_REPLICATION_FACTOR;
      return isTold ? brokers.metadata() : { ...brokers.metadata(), brokers: [] };
    });
    await brokers.sim.run(async () => {
      await brokers.listen();
      const { bootstrapServers } = brokers;
      const cluster = new Cluster(brokers.sim.host('client').env, { bootstrapServers });
      assert.equal((await cluster.topic('orders', { allowAutoCreate: true })).name, 'orders');
      cluster.close();
    });
  });

  it('reports too few brokers for the replicas soon, although it knows the only broker by two addresses', async () => {
    const brokers = new ScriptedBrokers();
    brokers.alive = [1];
    brokers.topicErrorCode = ErrorCode.INVALID_REPLICATION_FACTOR;
    await brokers.sim.run(async () => {
      await brokers.listen();
      const [address] = brokers.bootstrapServers.split(',');
      const { env } = brokers.sim.host('client');
      const cluster = new Cluster(env, { bootstrapServers: `${address},${address}` });
      const refusedAfterMs = async (): Promise<number> => {
        const startMs = env.clock.monotonicMs();
        await assert.rejects(cluster.topic('orders', { allowAutoCreate: true }), (error) =>
          isKafkaError(error, 'INVALID_REPLICATION_FACTOR'),
        );
        return env.clock.monotonicMs() - startMs;
      };
      const firstMs = await refusedAfterMs();
      assert.ok(firstMs >= 5000 && firstMs < 7000, `${firstMs} ms`);
      assert.ok((await refusedAfterMs()) < 100);
      cluster.close();
    });
  });

  it('finds the broker again after it was away', async () => {
    await tell(async (cluster, servers) => {
      await cluster.topic('orders', { allowAutoCreate: true });
      servers.host.crash();
      await assert.rejects(cluster.refresh(), isRetriable);
      servers.host.restart();
      await servers.startBroker();
      const metadata = await cluster.retry(() => cluster.refresh());
      assert.equal(metadata.brokers.size, 1);
    });
  });

  it('rejects everything once it is closed', async () => {
    await tell(async (cluster) => {
      cluster.close();
      await assert.rejects(cluster.refresh(), (error) => isKafkaError(error, 'CLOSED'));
    });
  });
});
