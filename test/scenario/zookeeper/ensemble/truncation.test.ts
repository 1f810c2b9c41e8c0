import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import { listLogs, listSnapshots } from '../../../../src/zookeeper/persistence/file-names.ts';
import { STORE_DEFAULTS, Store } from '../../../../src/zookeeper/persistence/store.ts';
import { DataTree } from '../../../../src/zookeeper/tree/data-tree.ts';
import { sweep } from '../../../support/seeds.ts';
import { write, ZkEnsemble } from '../../../support/zookeeper/zk-ensemble.ts';
import { create, setData } from '../../../support/zookeeper/zk-simulation.ts';

const DATA = '/data/version-2';

/** Leaves only a full snapshot on a server's disk, as after a purge. */
async function keepOnlyTheLatestSnapshot(zk: ZkEnsemble, id: number): Promise<void> {
  const { env } = zk.host(id);
  const store = Store.open(env, { ...STORE_DEFAULTS, dataDir: '/data', preAllocSizeBytes: 16 * 1024 });
  const tree = new DataTree();
  const { sessions } = await store.recover(tree);
  await store.takeSnapshot(tree, sessions);
  await store.close();
  for (const { path } of listLogs(env.disk, DATA)) env.disk.remove(path);
  for (const { path } of listSnapshots(env.disk, DATA).slice(1)) env.disk.remove(path);
}

/**
 * Leader 3 logs 60 writes and sees no commit for them. Server 2 has the first 40. Server 3 steps down, and
 * its snapshot becomes due during these writes. The new leader 2 makes it truncate the writes that only 3
 * has. Returns those that 3 has kept.
 */
async function keptAfterFallingBack(seed: number): Promise<string[]> {
  const zk = new ZkEnsemble({ seed, server: { snapCount: 110 } });
  const paths = Array.from({ length: 60 }, (_, number) => `/n${number}`);
  let kept: string[] = [];
  await zk.sim.run(async () => {
    await zk.startAll();
    assert.equal(await zk.serving(), 3);
    const client = await zk.client(3, 20_000);
    // Enough data that a snapshot takes more than one turn.
    await write(client, '/a', 'x'.repeat(200_000));
    for (const path of paths) await write(client, path, 'old');
    await zk.settled();
    const { network } = zk.sim;
    network.setLink('zk3', 'zk1', { blocked: true });
    network.setLink('zk2', 'zk3', { blocked: true });
    for (const path of paths.slice(0, 40)) client.request(OpCode.setData, setData(path, 'new'));
    await zk.sim.advance(200);
    network.setLink('zk3', 'zk2', { blocked: true });
    for (const path of paths.slice(40)) client.request(OpCode.setData, setData(path, 'new'));
    await zk.serving(1, 2);
    await zk.sim.runUntil(() => zk.server(3).mode === undefined, { withinMs: 60_000 });
    await zk.sim.advance(1000);
    network.heal();
    await zk.serving();
    const dataAt = (id: number, path: string) => zk.tree(id).get(path)?.data?.toString();
    kept = paths.filter((path) => dataAt(3, path) !== dataAt(2, path));
    zk.kill(1, 2, 3);
  });
  return kept;
}

describe('a server that has logged what was never committed', () => {
  it('has none of it left after its leader had it truncate, even if a snapshot was due meanwhile', async () => {
    for (const seed of sweep([1, 2, 3, 4]))
      assert.deepEqual(await keptAfterFallingBack(seed), [], `seed ${seed}`);
  });

  for (const others of ['two', 'one']) {
    it(`gets the leader's tree when nothing on its disk goes back behind that, from ${others} that it has left`, async () => {
      const zk = new ZkEnsemble({ participants: 3 });
      await zk.sim.run(async () => {
        await zk.startAll();
        const old = await zk.serving();
        const [second = 0, third = 0] = zk.ids.filter((id) => id !== old);
        const client = await zk.client(old);
        await write(client, '/kept');
        zk.sim.network.partition([`zk${old}`], [`zk${second}`, `zk${third}`]);
        client.request(OpCode.create, create('/never-committed'));
        await zk.sim.advance(500);
        zk.kill(old);
        await zk.serving(second, third);
        zk.sim.network.heal();
        zk.host(old).restart();
        await keepOnlyTheLatestSnapshot(zk, old);
        if (others === 'one') zk.kill(second);
        await zk.start(old);
        await zk.serving(old, third);
        assert.ok(zk.tree(old).get('/kept'));
        assert.equal(zk.tree(old).get('/never-committed'), undefined);
        await write(await zk.client(old), '/after');
        await zk.settled();
        zk.assertSameTrees();
        const asked = zk.sim.logLines.filter(
          ({ text }) => text === 'requesting a full snapshot from the leader',
        );
        assert.equal(asked.length, 1);
      });
      zk.assertNoFailures();
    });
  }
});
