import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { ControllerStore } from '../../../src/kafka/zk/controller-store.ts';
import type { ZkConnection } from '../../../src/kafka/zk/zk-connection.ts';
import { encodeSettledEpochs, settledEpochsPath } from '../../../src/kafka/zk/znodes/settled-epochs.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

const settledBy = (controllerEpoch: number) => encodeSettledEpochs({ controllerEpoch, brokerEpochs: null });

it('a replica stays in doubt after a command from a controller that has been replaced', () =>
  new ClusterSimulation(1).run(0, async (cluster) => {
    // Its session outlasts the others, so that both have registered before the next controller starts.
    await cluster.startBroker(1, { 'zookeeper.session.timeout.ms': '10000' });
    for (const id of [2, 3]) await cluster.startBroker(id);
    await cluster.createTopic('ledger', [[1, 2, 3]]);
    await cluster.sim.advance(1000);
    for (const id of [1, 2, 3]) {
      cluster.host(id).crash();
      cluster.kill(id);
    }
    const options = { connectString: 'zk:2181', sessionTimeoutMs: 4000 };
    const zk = await ZooKeeperClient.connect(cluster.sim.host('client').env, options);
    cluster.interceptors.push(async (_request, _context, next) => {
      // The controller's own write of this znode comes first.
      await cluster.sim.advance(200);
      await zk.setData(settledEpochsPath, settledBy(3));
      return next();
    });
    await Promise.all([2, 3].map((id) => cluster.startBroker(id)));
    await cluster.sim.advance(3000);
    for (const id of [2, 3]) {
      const { data } = await zk.getData(`/controller_epoch/logs-${id}`);
      assert.deepEqual(JSON.parse(String(data)).unverified, ['ledger-0']);
    }
    await cluster.until('a replica leads', async () =>
      (await cluster.partitions('ledger')).some(({ leader }) => leader > 1),
    );
  }));

it("a broker whose ZooKeeper server lags does not mistake a new controller for Apache's", async () => {
  let visibleEpoch = 1;
  const session = {
    getData: async () => ({ data: settledBy(visibleEpoch) }),
    // A server responds to a transaction only after it has applied all earlier ones.
    multi: async () => {
      visibleEpoch = 2;
    },
  };
  const zk = { run: (operation: (of: typeof session) => unknown) => operation(session) };
  const { env } = new Simulation({ seed: 1 }).host('broker');
  const store = new ControllerStore(zk as unknown as ZkConnection, env);
  assert.equal(await store.readsLogReports(2), true);
});
