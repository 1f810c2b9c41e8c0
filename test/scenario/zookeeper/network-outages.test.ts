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

scenario(
  'a follower reaches a leader whose previous address drops packets, although lookups are slow',
  async (zk, leader, followers) => {
    zk.sim.network.dns = { delayMs: 400 };
    for (const id of followers)
      Object.assign(zk.sim.network.hosts.get(`zk${id}`) ?? {}, { address: `10.9.9.${id}` });
    zk.kill(leader);
    const startedMs = zk.sim.nowMs;
    await zk.sim.advance(100);
    await zk.serving(...followers);
    const tookMs = zk.sim.nowMs - startedMs;
    assert.ok(tookMs > 2500 && tookMs < 5000, `the election took ${tookMs} ms`);
  },
);

scenario(
  'a follower reaches its leader over a link that is too slow for the first attempt',
  async (zk, leader, followers) => {
    const hosts = followers.map((id) => `zk${id}`);
    for (const from of hosts)
      for (const to of hosts) zk.sim.network.setLink(from, to, { minDelayMs: 1300, maxDelayMs: 1300 });
    zk.kill(leader);
    await zk.sim.advance(100);
    await zk.serving(...followers);
    assert.match(JSON.stringify(zk.sim.logLines), /cannot reach the leader[^}]*ETIMEDOUT/);
  },
);
