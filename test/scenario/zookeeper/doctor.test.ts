import assert from 'node:assert/strict';
import { it } from 'node:test';
import { compareOwnClock, compareWithZooKeeper } from '../../../src/cli/doctor/zookeeper-view.ts';
import type { ClusterMetadata } from '../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { ZkEnsemble } from '../../support/zookeeper/zk-ensemble.ts';

it("doctor's remedies for an unknown clock and a missing cluster ID match their causes", async () => {
  const zk = new ZkEnsemble({ participants: 3 });
  await zk.sim.run(async () => {
    await zk.startAll();
    await zk.serving();
    const { env } = zk.sim.host('doctor');
    const client = await ZooKeeperClient.connect(env, { connectString: `zk1:${zk.server(1).port}` });
    const remedyFor = async (cons: string | undefined) =>
      (await compareOwnClock(client, env.clock, { connectedAtMs: 0, cons, probe: false })).remedy ?? '';
    assert.match(await remedyFor(undefined), /^specify a single server/);
    assert.match(await remedyFor('cons is not executed because it is not in the whitelist.'), /^allow cons/);
    const [finding] = await compareWithZooKeeper(client, { clusterId: 'a' } as ClusterMetadata);
    assert.match(finding?.remedy ?? '', /chroot.*has lost its data/);
    await client.close();
    zk.kill(...zk.ids);
  });
});

it('doctor only warns of unregistered brokers during a migration to KRaft', async () => {
  const zk = new ZkEnsemble({ participants: 3 });
  await zk.sim.run(async () => {
    await zk.startAll();
    await zk.serving();
    const { env } = zk.sim.host('doctor');
    const client = await ZooKeeperClient.connect(env, { connectString: `zk1:${zk.server(1).port}` });
    for (const path of ['/cluster', '/brokers', '/brokers/ids']) await client.create(path, Buffer.alloc(0));
    await client.create('/cluster/id', Buffer.from('{"id":"a"}'));
    await client.create('/controller', Buffer.from('{"brokerid":3000,"kraftControllerEpoch":1}'));
    const metadata = { clusterId: 'a', controllerId: 1, brokers: new Map([[1, {}]]) };
    const findings = await compareWithZooKeeper(client, metadata as unknown as ClusterMetadata);
    assert.deepEqual(
      findings.map(({ verdict }) => verdict),
      ['warning', 'warning'],
    );
    await client.close();
    zk.kill(...zk.ids);
  });
});
