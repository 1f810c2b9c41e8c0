import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { write, ZkEnsemble } from '../../support/zookeeper/zk-ensemble.ts';

/** Runs `steps` on a standalone server that has the znode /early. */
function scenario(name: string, steps: (zk: ZkEnsemble) => Promise<void>): void {
  it(name, async () => {
    const zk = new ZkEnsemble({ participants: 1 });
    zk.changes.set(1, { ensemble: undefined, dataLogDir: '/logs' });
    await zk.sim.run(async () => {
      await zk.start(1);
      await write(await zk.client(1), '/early');
      await steps(zk);
      zk.kill(1);
    });
  });
}

async function restart(zk: ZkEnsemble): Promise<void> {
  zk.kill(1);
  await zk.restart(1);
}

function countLogged(zk: ZkEnsemble, part: string): number {
  return zk.sim.logLines.filter(({ text }) => text.includes(part)).length;
}

describe('a standalone server', () => {
  const firstFiles = ['/logs/version-2/log.1', '/data/version-2/snapshot.0'];

  scenario('does not need the files of its previous run', async (zk) => {
    await restart(zk);
    await zk.sim.advance(1000);
    for (const path of firstFiles) zk.host(1).env.disk.remove(path);
    await zk.sim.advance(6000);
    await restart(zk);
    assert.ok(zk.tree(1).get('/early'));
    assert.equal(countLogged(zk, 'was deleted'), 0);
  });

  scenario('delays the snapshot after a replay, but not beyond its shutdown', async (zk) => {
    await restart(zk);
    const before = countLogged(zk, 'snapshot written');
    await zk.sim.advance(200);
    assert.equal(countLogged(zk, 'snapshot written'), before);
    await zk.server(1).close();
    assert.equal(countLogged(zk, 'snapshot written'), before + 1);
  });

  for (const path of firstFiles)
    scenario(`loses nothing if ${path} is deleted during writes`, async (zk) => {
      const client = await zk.client(1);
      Object.assign(zk.host(1).disk.faults, { minSyncMs: 200, maxSyncMs: 300 });
      zk.host(1).env.disk.remove(path);
      for (let index = 0; index < 60; index++) await write(client, `/n${index}`);
      const { digest } = zk.tree(1);
      await restart(zk);
      assert.equal(zk.tree(1).digest, digest);
      assert.equal(countLogged(zk, `${path} was deleted`), 1);
    });

  for (const isRestarted of [false, true])
    scenario(
      `shuts down cleanly just after its directories are deleted, in run ${isRestarted ? 2 : 1}`,
      async (zk) => {
        if (isRestarted) await restart(zk);
        const { disk } = zk.host(1).env;
        for (const directory of ['/data', '/logs']) disk.removeDirectory(directory);
        await zk.server(1).close();
        assert.deepEqual(
          [zk.failures.get(1), disk.stat('/data'), disk.stat('/logs')],
          [undefined, undefined, undefined],
        );
      },
    );

  for (const later of [[], ['/late']])
    scenario(`loses nothing if its open log is truncated before ${later.length} more writes`, async (zk) => {
      const file = zk.host(1).env.disk.open('/logs/version-2/log.1', 'write');
      file.truncate(0);
      file.close();
      for (const path of later) await write(await zk.client(1), path);
      await zk.sim.advance(6000);
      await restart(zk);
      for (const path of ['/early', ...later]) assert.ok(zk.tree(1).get(path));
      assert.equal(countLogged(zk, 'log.1 was truncated'), 1);
    });

  scenario('starts only one new log while a deleted snapshot cannot be replaced', async (zk) => {
    const client = await zk.client(1);
    const { disk } = zk.host(1).env;
    let isFull = true;
    disk.renameAsync = async (from, to) => {
      if (isFull) throw new Error('ENOSPC');
      disk.rename(from, to);
    };
    disk.remove('/data/version-2/snapshot.0');
    for (let index = 0; index < 6; index++) {
      await zk.sim.advance(5000);
      await write(client, `/n${index}`);
    }
    assert.equal(disk.list('/logs/version-2').filter((name) => name.startsWith('log.')).length, 2);
    assert.equal(countLogged(zk, 'was deleted'), 1);
    assert.ok(countLogged(zk, 'cannot write a snapshot') > 1);
    isFull = false;
    await zk.sim.advance(6000);
    await restart(zk);
    assert.ok(zk.tree(1).get('/n5'));
  });

  for (const directory of ['/data', '/logs'])
    scenario(`stops if ${directory} is deleted`, async (zk) => {
      zk.host(1).env.disk.removeDirectory(directory);
      await zk.sim.advance(6000);
      assert.match(String(zk.failures.get(1)), /version-2 was deleted while the server was running/);
    });

  scenario('does not start without its dataLogDir, until the directory is created', async (zk) => {
    await restart(zk);
    zk.kill(1);
    zk.host(1).restart().disk.removeDirectory('/logs');
    for (let attempt = 0; attempt < 2; attempt++)
      await assert.rejects(
        zk.start(1),
        /\/logs\/version-2 does not exist, .* mounted\. .* create that directory/,
      );
    zk.host(1).env.disk.makeDirectory('/logs/version-2');
    await zk.start(1);
  });
});
