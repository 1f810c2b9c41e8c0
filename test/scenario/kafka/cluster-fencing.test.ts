import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import type { Draft } from '../../../src/wire/kafka/schema/index.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { LeaderAndIsr, StopReplica, UpdateMetadata } from '../../support/kafka/pairs.ts';
import { ConnectionLostError } from '../../support/kafka/raw-kafka-client.ts';

/** Two brokers, of which 1 was the controller of epoch 1 and 2 is that of epoch 2; topic `t` is led by 2. */
async function afterFailover(tell: (cluster: ClusterSimulation) => Promise<void>): Promise<void> {
  const cluster = new ClusterSimulation(3);
  await cluster.run(2, async () => {
    await cluster.createTopic('t', [[2]]);
    cluster.kill(1);
    await cluster.until('broker 2 is the controller', async () => (await cluster.controllerId(2)) === 2);
    await tell(cluster);
  });
}

/** The controller's command for broker 2 to delete its replica. */
function deletion(controllerEpoch: number, brokerEpoch = -1): Draft<typeof StopReplica.request> {
  return {
    controllerId: 1,
    isKRaftController: false,
    controllerEpoch,
    brokerEpoch,
    deletePartitions: false,
    ungroupedPartitions: [],
    topics: [],
    topicStates: [
      { topicName: 't', partitionStates: [{ partitionIndex: 0, leaderEpoch: -2, deletePartition: true }] },
    ],
  };
}

async function deleteReplica(cluster: ClusterSimulation, controllerEpoch: number, brokerEpoch = -1) {
  const { errorCode } = await cluster.ask(2, StopReplica, 4, deletion(controllerEpoch, brokerEpoch));
  return errorCode;
}

/** LeaderAndIsr without partitions. */
function nothingNew(controllerEpoch: number): Draft<typeof LeaderAndIsr.request> {
  return {
    controllerId: 1,
    isKRaftController: false,
    controllerEpoch,
    brokerEpoch: -1,
    type: 0,
    ungroupedPartitionStates: [],
    topicStates: [],
    liveLeaders: [],
  };
}

/**
 * A controller abandons the connection on which it sent a replica deletion, and continues on another. Then
 * the first request arrives.
 */
async function deleteReplicaLate(cluster: ClusterSimulation): Promise<void> {
  const givenUp = await cluster.connect(2);
  const used = await cluster.connect(2);
  assert.equal((await used.call(LeaderAndIsr, 7, nothingNew(2))).errorCode, ErrorCode.NONE);
  try {
    await givenUp.call(StopReplica, 4, deletion(2));
  } finally {
    used.destroy();
    await cluster.sim.advance(1000);
  }
}

function hasLog(cluster: ClusterSimulation): boolean {
  return cluster.host(2).env.disk.stat('/kafka/t-0')?.kind === 'directory';
}

describe('a stale command', () => {
  it('of a controller that has been replaced is refused', () =>
    afterFailover(async (cluster) => {
      assert.equal(await deleteReplica(cluster, 1), ErrorCode.STALE_CONTROLLER_EPOCH);
      assert.ok(hasLog(cluster));
      const leaderAndIsr = await cluster.ask(2, LeaderAndIsr, 7, nothingNew(1));
      assert.equal(leaderAndIsr.errorCode, ErrorCode.STALE_CONTROLLER_EPOCH);
      const updateMetadata = await cluster.ask(2, UpdateMetadata, 8, {
        controllerId: 1,
        isKRaftController: false,
        controllerEpoch: 1,
        brokerEpoch: -1,
        ungroupedPartitionStates: [],
        topicStates: [],
        liveBrokers: [],
      });
      assert.equal(updateMetadata.errorCode, ErrorCode.STALE_CONTROLLER_EPOCH);
      assert.equal((await cluster.metadata(2, [])).controllerId, 2);
    }));

  it('would delete the replica without the epoch check', () =>
    afterFailover(async (cluster) => {
      assert.equal(await deleteReplica(cluster, 2), ErrorCode.NONE);
      await cluster.sim.advance(1000);
      assert.ok(!hasLog(cluster));
    }));

  it('for an earlier registration of the broker is refused', () =>
    afterFailover(async (cluster) => {
      assert.equal(await deleteReplica(cluster, 2, 1), ErrorCode.STALE_BROKER_EPOCH);
      assert.ok(hasLog(cluster));
    }));

  it('over a connection that the controller has given up is refused', () =>
    afterFailover(async (cluster) => {
      await assert.rejects(deleteReplicaLate(cluster), ConnectionLostError);
      assert.ok(hasLog(cluster));
    }));

  it('is sent again by a controller that does still use the connection', async () => {
    const cluster = new ClusterSimulation(4);
    await cluster.run(2, async () => {
      // Accepted after the connection of controller 1.
      assert.equal((await cluster.ask(2, LeaderAndIsr, 7, nothingNew(1))).errorCode, ErrorCode.NONE);
      await cluster.createTopic('t', [[2]]);
      await cluster.until('broker 2 leads', async () => (await cluster.partitions('t', 2))[0]?.leader === 2);
      assert.ok(hasLog(cluster));
    });
  });
});
