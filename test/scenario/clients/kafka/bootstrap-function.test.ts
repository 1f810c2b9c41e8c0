import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../src/clients/kafka/cluster/cluster.ts';
import { clusterSettings } from '../../../../src/clients/kafka/cluster/cluster-options.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { Env } from '../../../../src/env/env.ts';
import { BrokerSimulation } from '../../../support/kafka/broker-simulation.ts';

function scenario(name: string, body: (env: Env, servers: BrokerSimulation) => Promise<void>): void {
  it(name, async () => {
    const servers = new BrokerSimulation(11, {
      'offsets.topic.replication.factor': '1',
      'offsets.topic.num.partitions': '1',
    });
    await servers.run(() => body(servers.sim.host('client').env, servers));
  });
}

const never = () => new Promise<string>(() => {});

describe('resolveBootstrapServers', () => {
  for (const [bootstrapServers, expected] of [
    [[], 1],
    [['nobody:9092'], 1],
    [['broker:9092'], 0],
  ] as const) {
    scenario(`is called ${expected} times by concurrent requests with [${bootstrapServers}]`, async (env) => {
      let calls = 0;
      const resolveBootstrapServers = () => {
        calls++;
        return 'broker:9092';
      };
      const cluster = new Cluster(env, { bootstrapServers, resolveBootstrapServers });
      await Promise.all([cluster.askMetadata([], false), cluster.askMetadata([], false)]);
      assert.equal(calls, expected);
      cluster.close();
    });
  }

  for (const [name, fail, message] of [
    ['rejects', () => Promise.reject(new Error('no registry')), /no registry/],
    ['returns no address', () => [], /is empty/],
    ['times out', never, /no result within 30000 ms/],
  ] as const) {
    scenario(`is called again after it ${name}`, async (env) => {
      let calls = 0;
      const resolveBootstrapServers = () => (calls++ === 0 ? fail() : ['broker:9092']);
      const cluster = new Cluster(env, { bootstrapServers: [], resolveBootstrapServers });
      await assert.rejects(cluster.refresh(), { code: 'UNREACHABLE', retriable: true, message });
      assert.equal((await cluster.refresh()).brokers.size, 1);
      cluster.close();
    });
  }

  scenario('is retried with backoff by a producer and a consumer', async (env, { sim }) => {
    const availableMs = sim.nowMs + 10_000;
    let calls = 0;
    const options = {
      bootstrapServers: [],
      resolveBootstrapServers: () => (++calls < 200 && sim.nowMs < availableMs ? [] : 'broker:9092'),
    };
    await using producer = new Producer(env, options);
    await using consumer = new Consumer(env, { ...options, groupId: 'g', autoOffsetReset: 'earliest' });
    consumer.subscribe(['orders']);
    const sent = producer.send({ topic: 'orders', value: 'x' });
    for await (const { value } of consumer) {
      assert.equal(String(value), 'x');
      break;
    }
    await sent;
    assert.ok(calls < 200, `${calls} calls`);
  });

  scenario('does not delay close', async (env, { sim }) => {
    const cluster = new Cluster(env, { bootstrapServers: [], resolveBootstrapServers: never });
    const rejected = assert.rejects(cluster.refresh(), { code: 'CLOSED' });
    await sim.advance(100);
    cluster.close();
    await rejected;
  });

  it('is named in the error for a misplaced function or list', () => {
    for (const options of [{ bootstrapServers: never }, { resolveBootstrapServers: ['broker:9092'] }])
      assert.throws(() => clusterSettings(options as never), /resolveBootstrapServers/);
  });
});
