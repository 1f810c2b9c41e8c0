import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Site } from '../../compat/comparison/files/site.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { removeTree } from '../../support/kafka/lose-log.ts';
import { sweep } from '../../support/seeds.ts';

const FOLDER = '/kafka/orders-0';
const segment = (offset: number) => `${String(offset).padStart(20, '0')}.log`;

/** Six records, each in its own segment. */
function withOrders(ids: number[], test: (site: Site, cluster: ClusterSimulation) => Promise<void>) {
  return new ClusterSimulation(1).run(ids.length, async (cluster) => {
    const site = new Site(cluster, 'orders');
    await cluster.createTopic('orders', [ids], { 'segment.bytes': '150' });
    for (let count = 0; count < 6; count++) await site.write();
    await test(site, cluster);
  });
}

function remove(cluster: ClusterSimulation, id: number, names: string[]) {
  for (const name of names) removeTree(cluster.host(id).disk, `${FOLDER}/${name}`);
}

const segmentsOf = (cluster: ClusterSimulation, id: number) =>
  cluster
    .host(id)
    .disk.tree.list(FOLDER)
    .filter((name) => name.endsWith('.log'))
    .map(Number.parseFloat)
    .sort();

async function assertLeadsWithAll(site: Site, unreadable: number) {
  await site.electPreferred();
  const [state] = await site.cluster.partitions('orders');
  assert.deepEqual([state?.leader, state?.isr.toSorted()], [1, state?.replicas]);
  assert.equal(await site.countUnreadable(), unreadable);
}

for (const [lost, names, offsets] of sweep(
  [
    ['its oldest segments and leader epochs', [segment(0), segment(1), 'leader-epoch-checkpoint'], '0 to 1'],
    ['middle segments', [segment(1), segment(3)], '1 to 1, 3 to 3'],
    ['its oldest segments', [segment(0), segment(1)], '0 to 1'],
  ] satisfies [string, string[], string][],
  2,
)) {
  describe(`a replica without ${lost}`, () => {
    it('fetches them before it leads', () =>
      withOrders([1, 2, 3], async (site, cluster) => {
        await cluster.stop(1);
        remove(cluster, 1, names);
        await site.start(1);
        await assertLeadsWithAll(site, 0);
      }));

    it('leads while it is alone, and keeps its new records when a complete replica takes over', () =>
      withOrders([1, 2], async (site, cluster) => {
        for (const id of [2, 1]) await cluster.stop(id);
        remove(cluster, 1, names);
        await site.start(1);
        await site.write();
        assert.deepEqual([site.failedWrites, await site.countUnreadable()], [0, 2]);
        await site.restart();
        await site.start(2);
        await assertLeadsWithAll(site, 0);
      }));

    it('serves the rest if it is the only one, and names the offsets', () =>
      withOrders([1], async (site, cluster) => {
        await cluster.stop(1);
        remove(cluster, 1, names);
        await site.start(1);
        await assertLeadsWithAll(site, 2);
        const warning = `Offsets ${offsets} are missing from ${FOLDER}`;
        assert.ok(cluster.sim.logLines.some(({ text }) => text.startsWith(warning)));
      }));
  });
}

it('replicas that lack different segments stay in sync, and each keeps what it has', () =>
  withOrders([1, 2], async (site, cluster) => {
    for (const id of [2, 1]) await cluster.stop(id);
    remove(cluster, 1, [segment(0)]);
    remove(cluster, 2, [segment(3)]);
    for (const id of [1, 2]) await site.start(id);
    await assertLeadsWithAll(site, 1);
    assert.deepEqual(segmentsOf(cluster, 1), [1, 2, 3, 4, 5]);
    assert.deepEqual(segmentsOf(cluster, 2), [0, 1, 2, 4, 5]);
  }));

it('an incomplete replica follows but does not lead while a third one is down, and keeps its old files afterwards', () =>
  withOrders([1, 2, 3], async (site, cluster) => {
    for (const id of [3, 1]) await cluster.stop(id);
    remove(cluster, 1, [segment(0)]);
    await site.start(1);
    await site.electPreferred();
    const [state] = await cluster.partitions('orders');
    assert.deepEqual([state?.leader, state?.isr.toSorted()], [2, [1, 2]]);
    assert.deepEqual(segmentsOf(cluster, 1), [1, 2, 3, 4, 5]);
    await site.start(3);
    await assertLeadsWithAll(site, 0);
    const kept = [...cluster.host(1).disk.tree.files('/kafka')].filter(([path]) =>
      /-stray.*\.log$/.test(path),
    );
    assert.equal(kept.length, 5);
  }));
