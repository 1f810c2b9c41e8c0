import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { EntityConfigs } from '../../../src/kafka/server/entity-configs.ts';
import { FollowedConfigs } from '../../../src/kafka/server/followed-configs.ts';
import { ChangeFollower } from '../../../src/kafka/zk/change-follower.ts';
import { ConfigStore } from '../../../src/kafka/zk/config-store.ts';
import { createZkStores } from '../../../src/kafka/zk/stores.ts';
import { ZkConnection } from '../../../src/kafka/zk/zk-connection.ts';
import { FakeZooKeeper } from '../../support/kafka/fake-zookeeper.ts';

it('users are followed also when the session has ended while they were first read', async () => {
  const sim = new Simulation({ seed: 1 });
  const { env } = sim.host('broker');
  const keeper = new FakeZooKeeper(env.timers);
  await sim.run(async () => {
    const zk = await ZkConnection.open(env, keeper.open);
    await createZkStores(zk, env).cluster.ensurePersistentPaths();
    const configs = new ConfigStore(zk, { needsController: false });
    const alice = { type: 'users', entity: 'alice' } as const;
    await configs.set(alice.type, alice.entity, new Map([['SCRAM-SHA-256', 'a credential']]));
    const entities = new EntityConfigs();
    const followed = new FollowedConfigs(env.log, configs, 1, {
      entities,
      groups: undefined,
      topicChanged: () => {},
      topicUnreadable: () => {},
      async brokerChanged() {
        if (keeper.sessions.length > 1) return;
        keeper.sessions[0]?.expire();
        await sim.advance(10);
      },
    });
    await new ChangeFollower(env, zk, followed).start();
    assert.deepEqual([...entities.entities('users')], ['alice']);
    await configs.setOrRemove(alice.type, alice.entity, new Map());
    await configs.notify(alice);
    await sim.advance(100);
    assert.deepEqual([...entities.entities('users')], []);
  });
});
