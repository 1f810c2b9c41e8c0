import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import { write, ZkEnsemble } from '../../../support/zookeeper/zk-ensemble.ts';
import { create } from '../../../support/zookeeper/zk-simulation.ts';

/**
 * Cases in which Apache's server has lost acknowledged writes or its followers. A named mutation of the rule
 * that prevents it makes each fail. The data lost in a power failure is random, so those scenarios run for
 * several seeds.
 */
const SEEDS = Array.from({ length: 16 }, (_, index) => index + 1);

function setSyncTime(zk: ZkEnsemble, id: number, ms: number): void {
  const { faults } = zk.host(id).disk;
  faults.minSyncMs = ms;
  faults.maxSyncMs = ms + 1;
}

function missing(zk: ZkEnsemble, id: number, paths: readonly string[]): string[] {
  return paths.filter((path) => zk.tree(id).get(path) === undefined);
}

function epochFile(zk: ZkEnsemble, id: number): number {
  return Number(zk.host(id).env.disk.readFile('/data/version-2/currentEpoch').toString());
}

/**
 * Servers 2 and 3 acknowledge writes while 1 is down. Server 3 crashes, 2 synchronizes 1, and 1 loses power
 * midway. Then 1 and 3 must continue without 2. Returns the acknowledged writes that are lost.
 */
async function lostAfter(seed: number, moment: (zk: ZkEnsemble) => boolean): Promise<string[]> {
  const zk = new ZkEnsemble({ seed });
  const acknowledged: string[] = [];
  let lost: string[] = [];
  await zk.sim.run(async () => {
    await zk.startAll();
    assert.equal(await zk.serving(), 3);
    const client = await zk.client(3);
    await write(client, '/before');
    zk.kill(1);
    for (let number = 0; number < 5; number++) {
      await write(client, `/acknowledged-${number}`);
      acknowledged.push(`/acknowledged-${number}`);
    }
    zk.kill(3);
    // Of two files that are written at the same time, either may be the first one.
    Object.assign(zk.host(1).disk.faults, { minSyncMs: 500, maxSyncMs: 3000 });
    await zk.restart(1);
    await zk.sim.runUntil(() => moment(zk), { withinMs: 60_000 });
    zk.crash(1);
    zk.kill(2);
    setSyncTime(zk, 1, 1);
    await zk.restart(1, 3);
    const leader = await zk.serving(1, 3);
    lost = missing(zk, leader, acknowledged);
    zk.kill(1, 3);
  });
  return lost;
}

/**
 * Leader 3, whose disk is slow, proposes a write. Before 1 receives it, server 2, which has logged it,
 * reconnects and is made to truncate it. Returns what the others have after the write is acknowledged and 3
 * has crashed.
 */
async function lostWithLeader(): Promise<string[]> {
  const zk = new ZkEnsemble();
  let lost: string[] = [];
  await zk.sim.run(async () => {
    await zk.startAll();
    assert.equal(await zk.serving(), 3);
    const client = await zk.client(3, 20_000);
    await write(client, '/before');
    await zk.settled();
    zk.sim.network.setLink('zk3', 'zk1', { blocked: true });
    setSyncTime(zk, 3, 2500);
    const answer = client.call(OpCode.create, create('/acknowledged')).then(
      ({ header }) => header.err === 0,
      () => false,
    );
    await zk.sim.advance(100);
    setSyncTime(zk, 2, 3000);
    zk.sim.network.setLink('zk3', 'zk2', { resetProbability: 1 });
    await zk.sim.runUntil(() => zk.server(2).mode === undefined, { withinMs: 3000 });
    zk.sim.network.setLink('zk3', 'zk2', { resetProbability: 0 });
    const isAcknowledged = await answer;
    zk.crash(3);
    setSyncTime(zk, 2, 1);
    const leader = await zk.serving(1, 2);
    if (isAcknowledged) lost = missing(zk, leader, ['/acknowledged']);
    zk.kill(1, 2);
  });
  return lost;
}

async function assertNoLoss(moment: (zk: ZkEnsemble) => boolean): Promise<void> {
  for (const seed of SEEDS) {
    const lost = await lostAfter(seed, moment);
    assert.deepEqual(lost, [], `seed ${seed} loses ${lost}`);
  }
}

/**
 * Server 1 returns while leader 3 has proposals in flight that 2 is slow to log. Returns why leader-learner
 * connections broke, whether server 1 eventually serves, and what it has missed.
 */
async function joinUnderLoad(): Promise<{ breaks: string[]; serves: boolean; missing: string[] }> {
  const zk = new ZkEnsemble({ seed: 1 });
  let serves = false;
  let breaks: string[] = [];
  let missed: string[] = [];
  await zk.sim.run(async () => {
    await zk.startAll();
    assert.equal(await zk.serving(), 3);
    const client = await zk.client(3, 20_000);
    await write(client, '/before');
    zk.kill(1);
    setSyncTime(zk, 2, 1500);
    setSyncTime(zk, 1, 700);
    await zk.sim.advance(100);
    const since = zk.sim.nowMs;
    let sent = 0;
    const { timers } = zk.clientHost.env;
    const load = timers.every(50, () => {
      if (!client.isClosed) client.request(OpCode.create, create(`/n${sent++}`));
    });
    await zk.sim.advance(1000);
    await zk.restart(1);
    await zk.sim.advance(12_000);
    load.cancel();
    await zk.sim.advance(5000);
    const paths = Array.from({ length: sent }, (_, number) => `/n${number}`);
    assert.deepEqual(missing(zk, 3, paths), []);
    missed = missing(zk, 1, paths);
    serves = zk.server(1).mode === 'follower';
    breaks = breaksSince(zk, since);
    zk.kill(1, 2, 3);
  });
  return { breaks, serves, missing: missed };
}

/**
 * Server 1 must catch up with the new leader 2, which cannot serve until then. Returns why connections
 * between them broke.
 */
async function catchUpWithNewLeader(): Promise<string[]> {
  const zk = new ZkEnsemble({ seed: 1 });
  let breaks: string[] = [];
  await zk.sim.run(async () => {
    await zk.startAll();
    assert.equal(await zk.serving(), 3);
    const client = await zk.client(3);
    await write(client, '/before');
    zk.kill(1);
    for (let number = 0; number < 5; number++) await write(client, `/n${number}`);
    zk.kill(3);
    await zk.restart(1);
    await zk.sim.advance(100);
    const since = zk.sim.nowMs;
    await zk.serving(1, 2);
    breaks = breaksSince(zk, since);
    zk.kill(1, 2);
  });
  return breaks;
}

/** The reasons why learners and leaders disconnected. */
function breaksSince(zk: ZkEnsemble, since: number): string[] {
  return zk.sim.logLines
    .filter((line) => line.atMs > since && /learner|looking for a leader again/.test(line.text))
    .map(({ fields }) => String(fields.reason ?? ''))
    .filter((reason) => reason !== '');
}

/**
 * Server 5 misses some writes, catches up and receives more. It then has to lead server 1, which is as far
 * behind as 5 was. Returns what server 1 is missing.
 */
async function lostByLearner(): Promise<string[]> {
  const zk = new ZkEnsemble({ seed: 1, participants: 5 });
  const paths: string[] = [];
  let lost: string[] = [];
  await zk.sim.run(async () => {
    await zk.start(1, 2, 3);
    assert.equal(await zk.serving(1, 2, 3), 3);
    await zk.start(4, 5);
    await zk.serving();
    const client = await zk.client(3, 20_000);
    const writeSome = async (from: number): Promise<void> => {
      for (let number = from; number < from + 5; number++) {
        await write(client, `/n${number}`);
        paths.push(`/n${number}`);
      }
    };
    await writeSome(0);
    await zk.settled();
    zk.kill(5, 1);
    await writeSome(5);
    await zk.restart(5);
    await zk.serving(2, 3, 4, 5);
    await writeSome(10);
    await zk.settled();
    zk.kill(3, 2);
    await zk.restart(1);
    assert.equal(await zk.serving(1, 4, 5), 5);
    lost = missing(zk, 1, paths);
    zk.kill(1, 4, 5);
  });
  return lost;
}

describe('acknowledged writes', () => {
  const inEpochFile = (zk: ZkEnsemble): boolean => epochFile(zk, 1) === 2;
  const newLeaderServes = (zk: ZkEnsemble): boolean => zk.server(2).mode === 'leader';

  it('are kept because a learner stores the history before the epoch (ZOOKEEPER-3911, 4643)', () =>
    assertNoLoss(inEpochFile));

  it('are kept because a learner stores the history before its ACK of NEWLEADER (ZOOKEEPER-3023, 4646, 4785)', () =>
    assertNoLoss(newLeaderServes));

  it('are kept because a leader discards the ACKs of writes that a learner has truncated', async () => {
    assert.deepEqual(await lostWithLeader(), []);
  });

  it('reach a learner whose leader once had to catch up itself (ZOOKEEPER-4925)', async () => {
    assert.deepEqual(await lostByLearner(), []);
  });
});

describe('a learner that comes back under load', () => {
  it('keeps the proposals that are uncommitted at NEWLEADER (ZOOKEEPER-4394)', async () => {
    assert.deepEqual(await joinUnderLoad(), { breaks: [], serves: true, missing: [] });
  });
});

describe('a learner of a new leader', () => {
  it('is accepted because it acknowledges NEWLEADER first (ZOOKEEPER-4685)', async () => {
    assert.deepEqual(await catchUpWithNewLeader(), []);
  });
});
