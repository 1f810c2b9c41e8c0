import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import * as api from '../../support/kafka/pairs.ts';

const KAFKA_4 = { 'streamkeeper.api.versions': '4.3' };

async function advertised(cluster: ClusterSimulation, version = 4) {
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  const response = await cluster.ask(1, api.ApiVersions, version, software);
  return {
    apiKeys: response.apiKeys.map(({ apiKey }) => apiKey),
    supported: response.supportedFeatures.map((one) => `${one.name} ${one.minVersion}-${one.maxVersion}`),
    finalized: response.finalizedFeatures.map(({ name, maxVersionLevel }) => `${name}=${maxVersionLevel}`),
  };
}

function update(cluster: ClusterSimulation, feature: string, maxVersionLevel: number, upgradeType = 1) {
  return cluster.ask(1, api.UpdateFeatures, 2, {
    featureUpdates: [{ feature, maxVersionLevel, upgradeType }],
  });
}

describe('a broker with streamkeeper.api.versions=4.3', () => {
  it('advertises the features that work, and nothing by which tools recognize KRaft', () =>
    new ClusterSimulation(1, KAFKA_4).run(1, async (cluster) => {
      const { apiKeys, supported, finalized } = await advertised(cluster);
      assert.deepEqual(supported, ['group.version 0-1', 'share.version 0-1', 'transaction.version 0-2']);
      assert.deepEqual(finalized, ['group.version=1', 'share.version=1', 'transaction.version=2']);
      // The consoles of releases 2 and 3 would show an error from this API as a quorum without a leader.
      assert.ok(!apiKeys.includes(ApiKey.DescribeQuorum));
      assert.deepEqual(await advertised(cluster, 3), { apiKeys, supported: [], finalized });
    }));

  it('omits the features that its settings turn off, and names the setting on an upgrade', () => {
    const off = {
      'group.coordinator.rebalance.protocols': 'classic',
      'streamkeeper.transactions.v2': 'served',
    };
    return new ClusterSimulation(1, { ...KAFKA_4, ...off }).run(1, async (cluster) => {
      const { supported, finalized } = await advertised(cluster);
      assert.deepEqual([supported, finalized], [[], []]);
      const { errorMessage } = await update(cluster, 'share.version', 1);
      assert.match(errorMessage ?? '', /add share to group\.coordinator\.rebalance\.protocols/);
    });
  });

  it('refuses every change of a feature level with the reason', () =>
    new ClusterSimulation(1, KAFKA_4).run(1, async (cluster) => {
      for (const [feature, level, upgradeType, reason] of [
        ['group.version', 0, 2, /remove consumer from group\.coordinator\.rebalance\.protocols/],
        ['share.version', 2, 1, /highest level is 1/],
        ['transaction.version', 0, 3, /streamkeeper\.transactions\.v2=served/],
        ['metadata.version', 30, 1, /no KRaft quorum/],
        ['kraft.version', 1, 1, /no KRaft quorum/],
        ['streams.version', 1, 1, /group\.protocol=classic/],
        ['x'.repeat(32_767), 1, 1, /feature is unknown/],
      ] as const) {
        const { errorCode, errorMessage } = await update(cluster, feature, level, upgradeType);
        assert.equal(errorCode, ErrorCode.INVALID_UPDATE_VERSION);
        assert.match(errorMessage ?? '', reason);
      }
    }));

  it('refuses a client metrics subscription with the reason', () =>
    new ClusterSimulation(1, KAFKA_4).run(1, async (cluster) => {
      const configs = [{ name: 'interval.ms', configOperation: 0, value: '1000' }];
      const resources = [{ resourceType: 16, resourceName: 'all', configs }];
      const { responses } = await cluster.ask(1, api.IncrementalAlterConfigs, 1, {
        resources,
        validateOnly: false,
      });
      assert.equal(responses[0]?.errorCode, ErrorCode.INVALID_REQUEST);
      assert.match(responses[0]?.errorMessage ?? '', /does not collect metrics from clients/);
    }));

  it('changes the replication factor in a reassignment only if the request allows it', () =>
    new ClusterSimulation(1, KAFKA_4).run(2, async (cluster) => {
      await cluster.createTopic('t', [[1], [1]]);
      const reassign = async (allowReplicationFactorChange: boolean, ...targets: number[][]) => {
        const partitions = targets.map((replicas, partitionIndex) => ({ partitionIndex, replicas }));
        const request = { allowReplicationFactorChange, topics: [{ name: 't', partitions }] };
        const { responses } = await cluster.askController(api.AlterPartitionReassignments, 1, request);
        return responses[0]?.partitions.map(({ errorCode }) => errorCode);
      };
      const reaches = (replicas: string) =>
        cluster.until(replicas, async () => {
          const { topics } = await cluster.metadata(1, ['t']);
          return topics[0]?.partitions.map(({ replicaNodes }) => replicaNodes).join(' ') === replicas;
        });
      assert.deepEqual(await reassign(false, [1, 2], [2]), [
        ErrorCode.INVALID_REPLICATION_FACTOR,
        ErrorCode.NONE,
      ]);
      await reaches('1 2');
      assert.deepEqual(await reassign(true, [1, 2]), [ErrorCode.NONE]);
      await reaches('1,2 2');
    }));

  it('describes a partition without a leader with offline replicas and no error', () =>
    new ClusterSimulation(1, KAFKA_4).run(2, async (cluster) => {
      await cluster.createTopic('t', [[2]]);
      await cluster.stop(2);
      const partition = async () =>
        (await cluster.ask(1, api.DescribeTopicPartitions, 0, { topics: [] })).topics[0]?.partitions[0];
      await cluster.until('an offline replica', async () => (await partition())?.offlineReplicas[0] === 2);
      const { errorCode, leaderId, replicaNodes } = (await partition()) ?? {};
      assert.deepEqual([errorCode, leaderId, replicaNodes], [ErrorCode.NONE, -1, [2]]);
    }));
});
