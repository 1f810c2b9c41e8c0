import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import {
  ListConfigResourcesRequest,
  ListConfigResourcesResponse,
} from '../../../src/wire/kafka/messages/74-list-config-resources.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import {
  AlterConfigs,
  ApiVersions,
  DescribeConfigs,
  IncrementalAlterConfigs,
} from '../../support/kafka/pairs.ts';

const ListConfigResources = { request: ListConfigResourcesRequest, response: ListConfigResourcesResponse };
const GROUP = 32;
const KEY = 'share.auto.offset.reset';

/** Null deletes the key. */
async function alter(
  cluster: ClusterSimulation,
  resourceName: string,
  value: string | null,
): Promise<number> {
  const configs = [{ name: KEY, configOperation: value === null ? 1 : 0, value }];
  const resources = [{ resourceType: GROUP, resourceName, configs }];
  const { responses } = await cluster.ask(1, IncrementalAlterConfigs, 1, { resources, validateOnly: false });
  return responses[0]?.errorCode ?? Number.NaN;
}

async function configured(cluster: ClusterSimulation, id: number): Promise<string[]> {
  const { configResources } = await cluster.ask(id, ListConfigResources, 1, { resourceTypes: [GROUP] });
  return configResources.map(({ resourceName }) => resourceName).sort();
}

async function described(cluster: ClusterSimulation, id: number, resourceName: string) {
  const resources = [{ resourceType: GROUP, resourceName, configurationKeys: [KEY] }];
  const { results } = await cluster.ask(id, DescribeConfigs, 4, { resources });
  return results.flatMap(({ errorCode, configs }) => [errorCode, ...configs.map(({ value }) => value)]);
}

test('the configuration of groups of any name reaches every broker, also one that starts later', () =>
  new ClusterSimulation(1).run(2, async (cluster) => {
    const names = ['.', '..', '<default>', 'a/clients/b', 'plus+ %2E \u{1F4EC}'];
    for (const name of names) assert.equal(await alter(cluster, name, 'latest'), ErrorCode.NONE, name);
    assert.deepEqual(await configured(cluster, 1), names);
    await cluster.until(
      'broker 2 knows them',
      async () => (await configured(cluster, 2)).length === names.length,
    );
    await cluster.startBroker(3);
    assert.deepEqual(await configured(cluster, 3), names);
    assert.deepEqual(await described(cluster, 3, '..'), [ErrorCode.NONE, 'latest']);
    assert.deepEqual(await described(cluster, 3, 'another'), [ErrorCode.NONE, 'earliest']);

    for (const name of names.slice(1)) assert.equal(await alter(cluster, name, null), ErrorCode.NONE);
    const resources = [{ resourceType: GROUP, resourceName: '.', configs: [] }];
    await cluster.ask(2, AlterConfigs, 2, { resources, validateOnly: false });
    await cluster.until(
      'broker 3 has forgotten them',
      async () => (await configured(cluster, 3)).length === 0,
    );
    assert.equal(await alter(cluster, '', 'latest'), ErrorCode.INVALID_REQUEST);
    assert.equal(await alter(cluster, 'g', 'sometime'), ErrorCode.INVALID_CONFIG);
  }));

test('resources are listed by type', () =>
  new ClusterSimulation(1).run(1, async (cluster) => {
    await cluster.createTopic('orders', [[1]]);
    await alter(cluster, 'workers', 'latest');
    const listed = async (version: number, resourceTypes: number[]) => {
      const answer = await cluster.ask(1, ListConfigResources, version, { resourceTypes });
      return [
        answer.errorCode,
        ...answer.configResources.map((one) => `${one.resourceType} ${one.resourceName}`),
      ];
    };
    assert.deepEqual(await listed(1, []), [ErrorCode.NONE, '32 workers', '8 1', '4 1', '2 orders']);
    assert.deepEqual(await listed(1, [2, 2]), [ErrorCode.NONE, '2 orders']);
    assert.deepEqual(await listed(1, [2, 3]), [ErrorCode.UNSUPPORTED_VERSION]);
    assert.deepEqual(await listed(0, []), [ErrorCode.NONE]);
  }));

test('with the classic protocol alone groups are no resources, as in 3.9', () =>
  new ClusterSimulation(1, { 'group.coordinator.rebalance.protocols': 'classic' }).run(1, async (cluster) => {
    assert.equal(await alter(cluster, 'g', 'latest'), ErrorCode.INVALID_REQUEST);
    assert.deepEqual(await described(cluster, 1, 'g'), [ErrorCode.INVALID_REQUEST]);
    const { apiKeys } = await cluster.ask(1, ApiVersions, 0, {});
    assert.ok(!apiKeys.some(({ apiKey }) => apiKey === ApiKey.ListConfigResources));
  }));

test('notifications of changes are removed after a quarter of an hour', () =>
  new ClusterSimulation(1, { 'zookeeper.session.timeout.ms': '10000' }).run(
    1,
    async (cluster) => {
      await alter(cluster, 'old', 'latest');
      await cluster.sim.advance(17 * 60_000);
      await alter(cluster, 'new', 'latest');
      await cluster.sim.advance(1000);
      const client = await ZooKeeperClient.connect(cluster.sim.host('client').env, {
        connectString: 'zk:2181',
      });
      assert.deepEqual(await client.getChildren('/config/changes'), ['config_change_0000000001']);
      await client.close();
    },
    { withinMs: 3_600_000 },
  ));
