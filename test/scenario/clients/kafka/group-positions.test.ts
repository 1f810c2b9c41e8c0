import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { consumerPartitions } from '../../../../src/clients/kafka/admin/group-positions.ts';
import { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';
import { HandlerWorld, numbered } from './handler-world.ts';

it('the lag of a group is reported within seconds although a partition has no leader', async () => {
  const servers = new ClusterSimulation(7, {
    'offsets.topic.replication.factor': '1',
    'offsets.topic.num.partitions': '1',
  });
  const { sim } = servers;
  await sim.run(async () => {
    await servers.start(2);
    await servers.createTopic('orders', [[1], [2]]);
    await servers.createTopic('__consumer_offsets', [[1]]);
    const admin = new Admin(sim.host('client').env, { bootstrapServers: 'broker-1:9092' });
    const offsets = [0, 1].map((partition) => ({ topic: 'orders', partition, offset: 0 }));
    await admin.alterConsumerGroupOffsets('billing', offsets);
    await servers.stop(2);
    const startMs = sim.nowMs;
    const rows = await consumerPartitions(admin, { groupId: 'billing', members: [] }, {});
    assert.deepEqual(
      rows.map(({ lag }) => lag),
      [0, null],
    );
    assert.ok(sim.nowMs - startMs < 10_000);
    sim.host('client').kill();
    servers.end();
  });
});

it('the partitions of a group are sorted, and deleted records are not lag', () =>
  HandlerWorld.tell(async (world) => {
    await using admin = new Admin(world.sim.host('admin').env, { bootstrapServers: 'broker-1:9092' });
    await world.send(numbered('v', 10));
    await admin.deleteRecords([{ topic: 'in', partition: 0, beforeOffset: 7 }]);
    await admin.alterConsumerGroupOffsets('group', [
      { topic: 'out', partition: 0, offset: 0 },
      { topic: 'in', partition: 0, offset: 2 },
    ]);
    await using member = world.member('a', { enableAutoCommit: false });
    member.subscribe(['in', 'in.dead']);
    await member.poll();
    const group = (await admin.describeConsumerGroups(['group'])).get('group') ?? assert.fail();
    const rows = await consumerPartitions(admin, group, {});
    assert.deepEqual(
      rows.map(({ topic, partition, lag, deletedUnread }) => [topic, partition, lag, deletedUnread]),
      [
        ['in', 0, 3, 5],
        ['in', 1, null, undefined],
        ['in.dead', 0, null, undefined],
        ['out', 0, 0, undefined],
      ],
    );
  }));
