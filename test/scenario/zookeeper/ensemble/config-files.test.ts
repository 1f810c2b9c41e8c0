import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import type { RawZkClient } from '../../../support/zookeeper/raw-zk-client.ts';
import { write, ZkEnsemble } from '../../../support/zookeeper/zk-ensemble.ts';

const OPTIONS = { hasFiles: true, server: { reconfigEnabled: true, skipAcl: true } } as const;

async function reconfig(client: RawZkClient, change: Record<string, string>): Promise<number> {
  const none = { joiningServers: null, leavingServers: null, newMembers: null, curConfigId: -1 };
  return (await client.call(OpCode.reconfig, { ...none, ...change })).header.err;
}

/**
 * The ensemble is reconfigured from servers 1, 2 and 3 to 3, 4 and 5 while 1 is down. `before` and `after`
 * inject the fault that keeps the change out of server 2's configuration file. Then 1 and 2 are partitioned
 * from the others. Returns whether they serve.
 */
async function oldMembersServe(
  before: (zk: ZkEnsemble) => void,
  after: (zk: ZkEnsemble) => void,
): Promise<boolean> {
  const zk = new ZkEnsemble({ ...OPTIONS, participants: 5, initial: [1, 2, 3] });
  let serve = false;
  await zk.sim.run(async () => {
    await zk.start(1, 2, 3);
    assert.equal(await zk.serving(1, 2, 3), 3);
    await zk.start(4, 5);
    await zk.serving(3, 4, 5);
    const client = await zk.client(3, 20_000);
    await zk.settled();
    zk.kill(1);
    before(zk);
    const newMembers = [3, 4, 5].map((id) => `server.${id}=${zk.line(id)}`).join(',');
    assert.equal(await reconfig(client, { newMembers }), 0);
    await zk.sim.advance(3000);
    zk.kill(2);
    zk.sim.network.partition(['zk1', 'zk2'], ['zk3', 'zk4', 'zk5']);
    zk.host(2).restart();
    after(zk);
    await zk.start(2);
    await zk.restart(1);
    await zk.sim.advance(30_000);
    serve = zk.server(1).mode !== undefined || zk.server(2).mode !== undefined;
    await write(await zk.client(4), '/written-by-the-new');
    zk.kill(1, 2, 3, 4, 5);
  });
  return serve;
}

describe('a server that was notified of new members', () => {
  it('does not help the old ones to a majority though it could not write its configuration file', async () => {
    const breakFolder = (zk: ZkEnsemble): unknown => zk.host(2).disk.faults.brokenDirectories.add('/conf');
    const mendFolder = (zk: ZkEnsemble): void => zk.host(2).disk.faults.brokenDirectories.clear();
    assert.equal(await oldMembersServe(breakFolder, mendFolder), false);
  });

  it('does not do so although that file is back in its initial state, as in a new container', async () => {
    const beginAnew = (zk: ZkEnsemble): void => {
      zk.host(2).env.disk.removeDirectory('/conf');
      zk.configure(2);
    };
    assert.equal(await oldMembersServe(() => undefined, beginAnew), false);
  });
});

describe('a proposal that was decided long ago', () => {
  it('does not stop reconfigurations when a loss of power brings its file back', async () => {
    const zk = new ZkEnsemble({ ...OPTIONS, observers: 1 });
    await zk.sim.run(async () => {
      await zk.startAll();
      assert.equal(await zk.serving(), 3);
      const client = await zk.client(1, 20_000);
      const names = zk.host(3).env.disk.list('/conf');
      const old = names.find((name) => /dynamic\.[0-9a-f]+$/.test(name)) ?? '';
      assert.equal(await reconfig(client, { leavingServers: '4' }), 0);
      await zk.sim.advance(2000);
      zk.kill(1, 2, 3, 4);
      const { disk } = zk.host(3).restart();
      const text = `${disk.readFile(`/conf/${old}`).toString()}\nversion=${old.split('.').at(-1)}\n`;
      const file = disk.open('/conf/zoo.cfg.dynamic.next', 'write');
      file.write([Buffer.from(text)], 0);
      file.close();
      await zk.start(3);
      await zk.restart(1, 2);
      assert.equal(await zk.serving(1, 2, 3), 3);
      const again = await zk.client(1, 20_000);
      assert.equal(await reconfig(again, { joiningServers: `server.4=${zk.line(4)}` }), 0);
      zk.kill(1, 2, 3);
    });
  });
});
