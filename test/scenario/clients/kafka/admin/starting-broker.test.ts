import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Admin } from '../../../../../src/clients/kafka/admin/admin.ts';
import { ClusterSimulation } from '../../../../support/kafka/cluster-simulation.ts';

for (const versions of ['3.9', '4.3'])
  it(`listTopics and describeTopics wait until a broker that has just started has metadata (APIs of ${versions})`, () =>
    new ClusterSimulation(1, { 'streamkeeper.api.versions': versions }).run(1, async (cluster) => {
      await cluster.createTopic('orders', [[1]]);
      const resumeController = cluster.host(1).suspend();
      const started = cluster.startBroker(2);
      await cluster.sim.advance(500);
      await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers: 'broker-2:9092' });
      await assert.rejects(admin.listTopics({ timeoutMs: 500 }), /has no metadata yet/);
      const results = Promise.all([admin.listTopics(), admin.describeTopics(['orders'])]);
      await cluster.sim.advance(500);
      resumeController();
      await started;
      assert.deepEqual(
        (await results).map((topics) => [...topics.keys()]),
        [['orders'], ['orders']],
      );
      await assert.rejects(admin.describeTopics(['missing']), { code: 'UNKNOWN_TOPIC_OR_PARTITION' });
    }));
