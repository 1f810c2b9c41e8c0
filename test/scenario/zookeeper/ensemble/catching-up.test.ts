import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import { write, ZkEnsemble } from '../../../support/zookeeper/zk-ensemble.ts';
import { create } from '../../../support/zookeeper/zk-simulation.ts';

const BYTES = 'x'.repeat(500_000);

/** Only one chunk at a time is in flight between two servers, for half a second. */
function slowDown(zk: ZkEnsemble, from: number, to: number): void {
  zk.sim.network.setLink(`zk${from}`, `zk${to}`, { minDelayMs: 500, maxDelayMs: 501 });
}

/** The number of server synchronizations since then. */
function synchronisations(zk: ZkEnsemble, sinceMs: number): unknown[] {
  return zk.sim.logLines
    .filter(({ atMs, text }) => atMs > sinceMs && text === 'bringing a learner up to date')
    .map(({ fields }) => fields.id);
}

describe('A server with a large synchronization', () => {
  it('joins on the first attempt although a snapshot takes longer than initLimit, also under load', async () => {
    const zk = new ZkEnsemble({ ensemble: { initLimit: 3 } });
    await zk.sim.run(async () => {
      await zk.startAll();
      assert.equal(await zk.serving(), 3);
      const client = await zk.client(3, 20_000);
      for (let number = 0; number < 12; number++) await write(client, `/n${number}`, BYTES);
      await zk.settled();
      zk.kill(1);
      slowDown(zk, 3, 1);
      const since = zk.sim.nowMs;
      const load = zk.clientHost.env.timers.every(1000, () =>
        client.request(OpCode.create, create(`/${zk.sim.nowMs}`)),
      );
      await zk.restartEmpty(1);
      await zk.serving();
      load.cancel();
      assert.ok(zk.sim.nowMs - since > 5000, 'initLimit is 3 s');
      await zk.sim.advance(8000);
      assert.deepEqual(synchronisations(zk, since), [1]);
      zk.kill(1, 2, 3);
    });
  });

  it('joins although its missing transactions take longer than initLimit', async () => {
    const zk = new ZkEnsemble({ ensemble: { initLimit: 3 } });
    await zk.sim.run(async () => {
      await zk.startAll();
      assert.equal(await zk.serving(), 3);
      zk.kill(1);
      const client = await zk.client(3, 20_000);
      for (let number = 0; number < 12; number++) await write(client, `/n${number}`, BYTES);
      slowDown(zk, 3, 1);
      const since = zk.sim.nowMs;
      await zk.restart(1);
      await zk.serving();
      assert.ok(zk.sim.nowMs - since > 5000, 'initLimit is 3 s');
      assert.deepEqual(synchronisations(zk, since), [1]);
      zk.kill(1, 2, 3);
    });
  });

  it('keeps a quorum that has to wait for it', async () => {
    const zk = new ZkEnsemble({ participants: 5, ensemble: { initLimit: 3 } });
    await zk.sim.run(async () => {
      await zk.startAll();
      assert.equal(await zk.serving(), 5);
      const client = await zk.client(5, 20_000);
      for (let number = 0; number < 12; number++) await write(client, `/n${number}`, BYTES);
      await zk.settled();
      zk.kill(1, 2, 3, 4, 5);
      slowDown(zk, 5, 1);
      const since = zk.sim.nowMs;
      await Promise.all([zk.restartEmpty(1), zk.restart(4, 5)]);
      assert.equal(await zk.serving(1, 4, 5), 5);
      assert.deepEqual(synchronisations(zk, since).sort(), [1, 4]);
      zk.kill(1, 4, 5);
    });
  });
});
