import assert from 'node:assert/strict';
import { it } from 'node:test';
import { write, ZkEnsemble } from '../../support/zookeeper/zk-ensemble.ts';

const HOSTS = ['zk1', 'zk2', 'zk3'];

/** Runs `steps` on three members, with Linux's retransmission and a name server. */
function scenario(
  name: string,
  steps: (zk: ZkEnsemble, leader: number, followers: number[]) => Promise<void>,
) {
  it(name, async () => {
    const zk = new ZkEnsemble();
    Object.assign(zk.sim.network.tcp, { maxBackOffMs: 120_000, retransmitTimeoutMs: 900_000 });
    zk.sim.network.dns = { delayMs: 1 };
    await zk.sim.run(async () => {
      await zk.startAll();
      const leader = await zk.serving(1, 2, 3);
      await steps(
        zk,
        leader,
        [1, 2, 3].filter((id) => id !== leader),
      );
      zk.assertNoFailures();
    });
  });
}

async function assertServeWithin(zk: ZkEnsemble, limitMs: number, ids: number[]): Promise<void> {
  await zk.sim.advance(limitMs);
  zk.sim.network.dns = { delayMs: 1 };
  for (const id of ids) await write(await zk.client(id), `/on-${id}-at-${Math.round(zk.sim.nowMs)}`);
}

scenario('members elect a leader each time after a firewall has forgotten their connections', async (zk) => {
  for (let time = 0; time < 2; time++) {
    const leader = await zk.serving(1, 2, 3);
    const followers = [1, 2, 3].filter((id) => id !== leader);
    const hosts = followers.map((id) => `zk${id}`);
    zk.sim.network.silenceConnections(hosts, hosts);
    zk.kill(leader);
    await assertServeWithin(zk, 8000, followers);
    await zk.restart(leader);
  }
});

scenario(
  "a member returns from a long cut without waiting for TCP's retransmission",
  async (zk, _, [id = 0]) => {
    zk.isolate(id);
    await zk.sim.advance(125_000);
    zk.sim.network.silenceConnections([`zk${id}`], HOSTS);
    zk.isolate(id, false);
    await assertServeWithin(zk, 15_000, [id]);
  },
);

scenario(
  'a restarted member rejoins although lookups take longer than its connect timeout',
  async (zk, _, [id = 0]) => {
    zk.sim.network.dns = { delayMs: 5010 };
    zk.kill(id);
    await zk.restart(id);
    await assertServeWithin(zk, 15_000, [id]);
  },
);

scenario('members elect a leader while the name server fails', async (zk, leader, followers) => {
  zk.sim.network.dns = { delayMs: 1, errorCode: 'EAI_AGAIN' };
  zk.kill(leader);
  await assertServeWithin(zk, 3000, followers);
});

scenario('a leader that cannot resolve its own name says so', async (zk, leader) => {
  zk.sim.network.dns = { delayMs: 1, errorCode: 'ENOTFOUND' };
  zk.kill(leader);
  await zk.sim.advance(2000);
  const texts = zk.sim.logLines.map(({ text }) => text).join('\n');
  assert.match(texts, /cannot listen for learners\. The name does not resolve/);
  assert.doesNotMatch(texts, /Free the quorum port/);
});
