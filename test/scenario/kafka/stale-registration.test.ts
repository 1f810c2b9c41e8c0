import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

async function restartZooKeeper(cluster: ClusterSimulation, tickTimeMs?: number): Promise<void> {
  cluster.sim.host('zk').kill();
  cluster.sim.host('zk').restart();
  await cluster.startZooKeeper(tickTimeMs);
}

it('a broker that restarts together with ZooKeeper waits for the tick at which its old session expires', async () => {
  for (let downMs = 0; downMs < 3000; downMs += 500) {
    const cluster = new ClusterSimulation(1, { 'zookeeper.session.timeout.ms': '6000' });
    await cluster.run(1, async () => {
      cluster.host(1).crash();
      await cluster.sim.advance(downMs);
      await restartZooKeeper(cluster, 3000);
      await assert.doesNotReject(cluster.startBroker(1));
    });
  }
});

for (const [registered, settings] of [
  ['id', {}],
  ['address', { 'broker.id': '2', 'log.dirs': '/other' }],
] as const) {
  it(`a broker keeps waiting for its ${registered} when a ZooKeeper restart extends the old session`, async () => {
    const cluster = new ClusterSimulation(1, { 'zookeeper.session.timeout.ms': '10000' });
    await cluster.run(1, async () => {
      cluster.host(1).crash();
      const restartTwice = async () => {
        for (let count = 0; count < 2; count++) {
          await cluster.sim.advance(5000);
          await restartZooKeeper(cluster);
        }
      };
      await assert.doesNotReject(Promise.all([cluster.startBroker(1, settings), restartTwice()]));
    });
  });
}
