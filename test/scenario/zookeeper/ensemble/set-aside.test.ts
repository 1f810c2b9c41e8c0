import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { replaceFile } from '../../../../src/storage/replace-file.ts';
import { DAMAGED_DATA_REMEDY } from '../../../../src/zookeeper/persistence/persistence-error.ts';
import { sweep } from '../../../support/seeds.ts';
import { write, ZkEnsemble } from '../../../support/zookeeper/zk-ensemble.ts';

const FILES = '/data/version-2';
const TEN = Array.from({ length: 10 }, (_, index) => `/n${index}`);

async function createAll(zk: ZkEnsemble, id: number, paths: readonly string[]): Promise<void> {
  const client = await zk.client(id);
  for (const path of paths) await write(client, path);
  await zk.settled();
}

async function runStandalone(zk: ZkEnsemble, id: number, paths: readonly string[]): Promise<void> {
  zk.changes.set(id, { ensemble: undefined });
  await zk.start(id);
  await createAll(zk, id, paths);
  await zk.server(id).close();
  zk.servers.delete(id);
  zk.changes.delete(id);
}

async function startInOrder(zk: ZkEnsemble, majority: number[], last: number): Promise<void> {
  await zk.start(...majority);
  await zk.serving();
  await zk.start(last);
  await zk.serving();
}

function copies(zk: ZkEnsemble, id: number): string[] {
  return zk
    .host(id)
    .env.disk.list(FILES)
    .filter((name) => /^(diverged|replaced|pending)/.test(name));
}

function assertAllServe(zk: ZkEnsemble, paths: readonly string[]): void {
  zk.assertSameTrees();
  zk.assertNoFailures();
  assert.deepEqual(
    paths.filter((path) => zk.tree(1).get(path) === undefined),
    [],
  );
}

/** The steps of "Restore data that was set aside" in docs/operations/zookeeper-data.md, for the first copy of server 1. */
async function restore(zk: ZkEnsemble, directories = [FILES], subdirectory = '/diverged.1'): Promise<void> {
  for (const id of zk.ids) await zk.server(id).close();
  const source = zk.host(1).env.disk;
  for (const id of zk.ids) {
    const { disk } = zk.host(id).env;
    for (const directory of directories) {
      disk.rename(directory, `${directory}.old`);
      disk.makeDirectory(directory);
      const copy = `${directory}.old${subdirectory}`;
      for (const name of source.list(copy).filter((each) => /^(snapshot|log)\./.test(each))) {
        const file = disk.open(`${directory}/${name}`, 'create');
        file.write([source.readFile(`${copy}/${name}`)], 0);
        file.close();
      }
    }
  }
  zk.servers.clear();
  await startInOrder(zk, [2, 3], 1);
}

function scenario(name: string, steps: (zk: ZkEnsemble) => Promise<void>, dataLogDir = '/data'): void {
  it(name, async () => {
    const zk = new ZkEnsemble({ server: { dataLogDir } });
    await zk.sim.run(async () => {
      await steps(zk);
      zk.kill(...zk.ids);
    });
  });
}

describe('a standalone server that becomes a member', () => {
  scenario('gives its data to the others if it starts first', async (zk) => {
    await runStandalone(zk, 1, TEN);
    await startInOrder(zk, [1, 2], 3);
    assertAllServe(zk, TEN);
    assert.deepEqual(
      zk.ids.flatMap((id) => copies(zk, id)),
      [],
    );
  });

  scenario('does not warn of an incomplete log after a restart without writes', async (zk) => {
    await runStandalone(zk, 1, TEN);
    await startInOrder(zk, [1, 2], 3);
    await zk.server(1).close();
    await zk.start(1);
    assert.ok(!zk.sim.logLines.some(({ text }) => text.includes('the transaction log ends before')));
  });

  for (const logs of ['/data', '/logs']) {
    scenario(
      `can be restored after it has joined an empty leader, with logs in ${logs}`,
      async (zk) => {
        await runStandalone(zk, 1, TEN);
        await startInOrder(zk, [2, 3], 1);
        assert.ok(zk.sim.logLines.some(({ text }) => text.includes(`set aside in ${FILES}/diverged.1`)));
        await restore(zk, [...new Set([FILES, `${logs}/version-2`])]);
        assertAllServe(zk, TEN);
      },
      logs,
    );
  }

  scenario('keeps its copy through later routine synchronizations', async (zk) => {
    await runStandalone(zk, 1, TEN);
    await startInOrder(zk, [2, 3], 1);
    for (const round of [1, 2]) {
      zk.kill(1);
      await createAll(
        zk,
        3,
        Array.from({ length: 600 * round }, (_, index) => `/r${round}-${index}`),
      );
      await zk.restart(1);
      await zk.serving();
    }
    assert.deepEqual(copies(zk, 1), ['diverged.1', 'replaced.3']);
  });

  scenario("gets the leader's tree if the leader ran standalone too", async (zk) => {
    for (const id of zk.ids) await runStandalone(zk, id, [`/of${id}`]);
    await startInOrder(zk, [2, 3], 1);
    assertAllServe(zk, ['/of3']);
    assert.deepEqual(
      zk.ids.map((id) => copies(zk, id)),
      [['diverged.1'], ['diverged.1'], []],
    );
  });
});

describe('the survivor of two emptied members', () => {
  for (const state of ['running', 'stopped'])
    for (const epoch of [1, 2])
      scenario(`can be restored if it was ${state}, and joins them in epoch ${epoch}`, async (zk) => {
        await zk.startAll();
        await createAll(zk, await zk.serving(), TEN);
        zk.kill(2, 3);
        if (state === 'stopped') zk.kill(1);
        zk.isolate(1);
        for (const id of [2, 3]) await zk.restartEmpty(id);
        if (epoch === 2) {
          await zk.serving(2, 3);
          zk.kill(2, 3);
          await zk.restart(2, 3);
        }
        await write(await zk.client(await zk.serving(2, 3)), '/new');
        zk.isolate(1, false);
        if (state === 'stopped') await zk.restart(1);
        await zk.sim.runUntil(() => zk.tree(1).get('/n9') === undefined, { withinMs: 120_000 });
        await zk.serving();
        await restore(zk);
        assertAllServe(zk, TEN);
      });
});

describe('a survivor whose zxids two emptied members have reused', () => {
  const paths = (prefix: string, length: number) =>
    Array.from({ length }, (_, index) => `/${prefix}${index}`);

  async function mixTrees(zk: ZkEnsemble): Promise<void> {
    await zk.startAll();
    await createAll(zk, await zk.serving(), TEN);
    zk.kill(...zk.ids);
    for (const id of [2, 3]) await zk.restartEmpty(id);
    await createAll(zk, await zk.serving(2, 3), paths('new', 20));
    await zk.restart(1);
    await write(await zk.client(await zk.serving()), '/mixed');
    await zk.sim.advance(1000);
  }

  scenario('advises a backup, and the ensemble can be restored from its files', async (zk) => {
    await mixTrees(zk);
    assert.ok(zk.sim.logLines.some(({ text }) => text.includes('may be the only copy. Back up')));
    await restore(zk, [FILES], '');
    assertAllServe(zk, TEN);
  });

  scenario("serves the leader's tree once its files are moved aside", async (zk) => {
    await mixTrees(zk);
    zk.kill(1);
    zk.host(1).restart().disk.rename(FILES, `${FILES}.old`);
    await zk.start(1);
    await zk.serving();
    assertAllServe(zk, [...paths('new', 20), '/mixed']);
  });

  scenario("keeps its files as diverged when it gets the leader's snapshot", async (zk) => {
    await mixTrees(zk);
    zk.kill(1);
    await createAll(zk, 3, paths('later', 1100));
    await zk.restart(1);
    await zk.serving();
    assert.deepEqual(copies(zk, 1), ['diverged.1']);
  });
});

describe('a member that has replayed its log', () => {
  scenario('no longer needs that log, as leader or follower', async (zk) => {
    await zk.startAll();
    await createAll(zk, await zk.serving(), TEN);
    zk.kill(...zk.ids);
    await zk.restart(...zk.ids);
    await zk.serving();
    await zk.sim.advance(1000);
    for (const id of zk.ids) assert.ok(zk.host(id).env.disk.list(FILES).includes('snapshot.10000000b'));
  });
});

describe('a member with damaged files', () => {
  const LOGS = '/logs/version-2';
  for (const prefix of sweep([`${LOGS}/log.`, `${FILES}/snapshot.`, `${FILES}/currentEpoch`])) {
    scenario(
      `gets all znodes back by the remedy for ${prefix}*`,
      async (zk) => {
        await zk.startAll();
        await createAll(zk, await zk.serving(), TEN);
        zk.kill(1);
        const { disk } = zk.host(1).restart();
        const pathsIn = (directory: string) => disk.list(directory).map((name) => `${directory}/${name}`);
        for (const path of [FILES, LOGS].flatMap(pathsIn).filter((each) => each.startsWith(prefix))) {
          const file = disk.open(path, 'write');
          file.write([Buffer.from('damage')], 0);
          file.close();
        }
        await assert.rejects(zk.start(1), ({ message }: Error) => message.includes(DAMAGED_DATA_REMEDY));
        for (const directory of [FILES, LOGS]) {
          disk.rename(directory, `${directory}.old`);
          disk.makeDirectory(directory);
        }
        await zk.start(1);
        await zk.serving();
        assertAllServe(zk, TEN);
      },
      '/logs',
    );
  }
});

describe('a member with mismatched epoch files', () => {
  scenario('gets all znodes back once its version-2 is empty', async (zk) => {
    await zk.startAll();
    await createAll(zk, await zk.serving(), TEN);
    zk.kill(1);
    const { disk } = zk.host(1).restart();
    replaceFile(disk, `${FILES}/acceptedEpoch`, Buffer.from('0'));
    await assert.rejects(zk.start(1), /is below currentEpoch.*move the files out of version-2/);
    replaceFile(disk, `${FILES}/currentEpoch`, Buffer.from('0'));
    await assert.rejects(zk.start(1), /empty those directories on this server only/);
    disk.rename(FILES, `${FILES}.old`);
    disk.makeDirectory(FILES);
    await zk.start(1);
    await zk.serving();
    assertAllServe(zk, TEN);
  });
});
