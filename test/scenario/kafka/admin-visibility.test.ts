import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import {
  CreateTopicsRequest,
  CreateTopicsResponse,
} from '../../../src/wire/kafka/messages/19-create-topics.ts';
import {
  DeleteTopicsRequest,
  DeleteTopicsResponse,
} from '../../../src/wire/kafka/messages/20-delete-topics.ts';
import {
  DescribeConfigsRequest,
  DescribeConfigsResponse,
} from '../../../src/wire/kafka/messages/32-describe-configs.ts';
import {
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../../src/wire/kafka/messages/44-incremental-alter-configs.ts';
import { newTopic } from '../../support/kafka/admin-scenario.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

const CreateTopics = { request: CreateTopicsRequest, response: CreateTopicsResponse };
const DeleteTopics = { request: DeleteTopicsRequest, response: DeleteTopicsResponse };
const DescribeConfigs = { request: DescribeConfigsRequest, response: DescribeConfigsResponse };
const AlterConfigs = { request: IncrementalAlterConfigsRequest, response: IncrementalAlterConfigsResponse };

const NO_ID = 'AAAAAAAAAAAAAAAAAAAAAA';

/** Sends requests on one connection, so that no time passes between them. */
async function controllerOf(cluster: ClusterSimulation) {
  const client = await cluster.connect(await cluster.controllerId());
  return {
    async create(name: string, numPartitions: number, replicationFactor: number) {
      const topics = [newTopic(name, { numPartitions, replicationFactor })];
      const [result] = (await client.call(CreateTopics, 7, { topics, timeoutMs: 30_000 })).topics;
      assert.ok(result);
      return result;
    },
    async remove(topic: { name: string | null; topicId: string }, timeoutMs: number) {
      return (await client.call(DeleteTopics, 6, { topics: [topic], timeoutMs })).responses[0]?.errorCode;
    },
  };
}

for (const brokers of [1, 3]) {
  test(`a topic can be recreated once DeleteTopics has responded (${brokers} brokers)`, () =>
    new ClusterSimulation(brokers).run(brokers, async (cluster) => {
      const { create, remove } = await controllerOf(cluster);
      let topic = await create('a.b', 2, brokers);
      for (const timeoutMs of [30_000, 0]) {
        for (const [isById, name, partitions] of [
          [false, 'a.b', 3],
          [true, 'a.b', 1],
          [false, 'a_b', 2],
          [true, 'a.b', 4],
        ] as const) {
          const old = isById ? { name: null, topicId: topic.topicId } : { name: topic.name, topicId: NO_ID };
          assert.equal(
            await remove(old, timeoutMs),
            timeoutMs > 0 ? ErrorCode.NONE : ErrorCode.REQUEST_TIMED_OUT,
          );
          topic = await create(name, partitions, brokers);
          assert.equal(topic.errorCode, ErrorCode.NONE, `${topic.errorMessage}`);
          assert.equal((await cluster.partitions(name, await cluster.controllerId())).length, partitions);
        }
      }
      await cluster.sim.advance(2000);
      for (const broker of cluster.brokers.values()) {
        assert.equal(broker.metadata.image.topic('a.b')?.id, topic.topicId);
      }
    }));
}

test('CreateTopics does not wait for a deletion that an offline replica postpones', () =>
  new ClusterSimulation(1).run(2, async (cluster) => {
    const { create, remove } = await controllerOf(cluster);
    await create('orders', 1, 2);
    await cluster.stop(3 - (await cluster.controllerId()));
    await cluster.sim.advance(1000);
    await remove({ name: 'orders', topicId: NO_ID }, 0);
    const startMs = cluster.sim.nowMs;
    assert.equal((await create('orders', 1, 1)).errorCode, ErrorCode.TOPIC_ALREADY_EXISTS);
    assert.ok(cluster.sim.nowMs - startMs < 500);
  }));

test('CreateTopics stops waiting for a deletion when the session of a killed replica expires', () =>
  new ClusterSimulation(1).run(2, async (cluster) => {
    const { create, remove } = await controllerOf(cluster);
    await create('orders', 1, 2);
    cluster.kill(3 - (await cluster.controllerId()));
    const startMs = cluster.sim.nowMs;
    assert.equal(await remove({ name: 'orders', topicId: NO_ID }, 30_000), ErrorCode.NONE);
    assert.ok(cluster.sim.nowMs - startMs < 500);
    assert.equal((await create('orders', 1, 1)).errorCode, ErrorCode.TOPIC_ALREADY_EXISTS);
    assert.ok(cluster.sim.nowMs - startMs < 6000);
  }));

test('a broker has applied a config change when it responds', () =>
  new ClusterSimulation(1).run(1, async (cluster) => {
    const client = await cluster.connect(1);
    const resource = { resourceType: 4, resourceName: '1' };
    const name = 'log.cleaner.backoff.ms';
    for (const value of ['1000', '2000', '3000']) {
      const resources = [{ ...resource, configs: [{ name, value, configOperation: 0 }] }];
      await client.call(AlterConfigs, 1, { resources, validateOnly: false });
      const { results } = await client.call(DescribeConfigs, 1, {
        resources: [{ ...resource, configurationKeys: [name] }],
        includeSynonyms: false,
      });
      assert.equal(results[0]?.configs[0]?.value, value);
    }
  }));
