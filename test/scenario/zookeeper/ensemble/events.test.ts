import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type EventCursors, readEvents } from '../../../../src/clients/events/read-events.ts';
import type { ClusterEvent } from '../../../../src/events/event.ts';
import { replay } from '../../../../src/events/replay.ts';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import {
  mustCall,
  write,
  ZkEnsemble,
  type ZkEnsembleOptions,
} from '../../../support/zookeeper/zk-ensemble.ts';
import { create } from '../../../support/zookeeper/zk-simulation.ts';

const EPHEMERAL = 1;

function withEnsemble(options: ZkEnsembleOptions, test: (zk: ZkEnsemble) => Promise<void>): Promise<void> {
  const zk = new ZkEnsemble(options);
  return zk.sim.run(() => test(zk), { withinMs: 3_600_000 });
}

function read(zk: ZkEnsemble, cursors?: EventCursors) {
  const servers = zk.ids.map((id) => ({ host: `zk${id}`, port: 2181 }));
  return readEvents(zk.clientHost.env, { zookeeper: { servers } }, cursors);
}

/** The votes and roles of one server. */
function changesOf(id: number, events: readonly ClusterEvent[]): string[] {
  return events.flatMap((event) => {
    if (event.server.id !== id) return [];
    if (event.type === 'vote-changed') return `vote ${event.candidate} ${event.cause}`;
    return event.type === 'role-changed' ? `${event.role} ${event.cause}` : [];
  });
}

describe('the events of an ensemble', () => {
  it('show that the higher id wins the first election, and that an observer does not vote', () =>
    withEnsemble({ observers: 1 }, async (zk) => {
      await zk.start(1, 2, 4);
      await zk.serving();
      const { events, servers } = await read(zk);
      const [looking, follows] = ['looking startup', 'follower election'];
      assert.deepEqual(changesOf(1, events), [looking, 'vote 1 own-vote', 'vote 2 higher-id', follows]);
      assert.deepEqual(changesOf(2, events), [looking, 'vote 2 own-vote', 'leader election']);
      assert.deepEqual(changesOf(4, events), [looking, 'observer election']);
      assert.deepEqual(
        servers.map(({ id, status }) => `${id} ${status}`),
        ['1 read', '2 read', 'null unreachable', '4 read'],
      );
    }));

  it('show that the higher zxid wins after the leader dies', () =>
    withEnsemble({}, async (zk) => {
      await zk.start(1, 3);
      await zk.serving();
      await zk.start(2);
      await zk.serving();
      const { cursors } = await read(zk);
      zk.sim.network.setLink('zk3', 'zk2', { blocked: true });
      await write(await zk.client(1), '/missed-by-2');
      zk.kill(3);
      await zk.sim.runUntil(() => zk.leader === 1 && zk.server(2).tree.get('/missed-by-2') !== undefined);
      await zk.serving();
      const { events } = await read(zk, cursors);
      const expected = ['looking leader-lost', 'vote 2 own-vote', 'vote 1 higher-zxid', 'follower election'];
      assert.deepEqual(changesOf(2, events), expected);
      const vote = events.find(({ cause }) => cause === 'higher-zxid');
      assert.ok(vote?.type === 'vote-changed');
      assert.deepEqual([vote.zxid, vote.epoch], ['0x100000002', 1]);
      assert.deepEqual(Object.fromEntries(replay(events).ensemble), { 1: 'leader', 2: 'follower' });
    }));

  it('can be read without a quorum, and omit the expiries that an isolated leader cannot commit', () =>
    withEnsemble({}, async (zk) => {
      await zk.startAll();
      const leader = await zk.serving();
      await zk.client(leader, 2000);
      const { cursors } = await read(zk);
      zk.isolate(leader);
      await zk.sim.advance(30_000);
      const { events } = await read(zk, cursors);
      assert.deepEqual(changesOf(leader, events), ['looking quorum-lost', `vote ${leader} own-vote`]);
      const expiries = events.filter(({ type }) => type === 'session-expired');
      assert.deepEqual(
        expiries.map(({ server }) => server.id),
        [zk.leader],
      );
    }));

  it('name a reconfiguration as the cause of a new role', () =>
    withEnsemble({ server: { reconfigEnabled: true, skipAcl: true } }, async (zk) => {
      await zk.startAll();
      const leader = await zk.serving();
      const id = leader === 1 ? 2 : 1;
      const { cursors } = await read(zk);
      const joiningServers = `server.${id}=${zk.line(id, 'observer')}`;
      const change = { joiningServers, leavingServers: null, newMembers: null, curConfigId: -1 };
      await mustCall(await zk.client(leader), OpCode.reconfig, change);
      await zk.sim.runUntil(() => zk.server(id).mode === 'observer');
      const { events } = await read(zk, cursors);
      assert.deepEqual(changesOf(id, events), ['looking reconfiguration', 'observer reconfiguration']);
    }));

  it('are read once, and a restart and dropped events are reported', () =>
    withEnsemble({}, async (zk) => {
      await zk.startAll();
      await zk.serving();
      const first = await read(zk);
      assert.deepEqual((await read(zk, first.cursors)).events, []);
      zk.kill(1);
      const down = await read(zk, first.cursors);
      assert.deepEqual([down.servers[0]?.id, down.servers[0]?.status], [1, 'unreachable']);
      await zk.restart(1);
      const vote = { type: 'vote-changed', cause: 'own-vote', candidate: 2, zxid: '0x0', epoch: 0 } as const;
      for (let round = 0; round < 600; round++) zk.server(2).events.record({ ...vote, round });
      const { servers, events } = await read(zk, down.cursors);
      assert.deepEqual(
        servers.map(({ restarted, dropped }) => [restarted, dropped]),
        [
          [true, 0],
          [false, 100],
          [false, 0],
        ],
      );
      assert.equal(events.find(({ server }) => server.id === 1)?.type, 'server-started');
    }));
});

describe('the event of a session expiry', () => {
  /** Lets a session with these ephemeral nodes expire. Only a user can list `/private`. */
  async function expire(zk: ZkEnsemble, paths: readonly string[]) {
    await zk.startAll();
    const leader = await zk.serving();
    await mustCall(await zk.client(leader), OpCode.closeSession, undefined);
    const client = await zk.client(leader, 4000);
    const acl = [
      { perms: 4, id: { scheme: 'world', id: 'anyone' } },
      { perms: 31, id: { scheme: 'digest', id: 'user:hash' } },
    ];
    await mustCall(client, OpCode.create, create('/private', '', 0, acl));
    for (const path of paths) await mustCall(client, OpCode.create, create(path, '', EPHEMERAL));
    await zk.sim.advance(15_000);
    const [event, ...others] = (await read(zk)).events.filter((each) => each.type === 'session-expired');
    assert.ok(event);
    assert.deepEqual(others, []);
    return { event, sessionId: `0x${client.session.sessionId.toString(16)}` };
  }

  it('has the id and the first ten paths if dump is allowed', () =>
    withEnsemble({ server: { fourLetterWhitelist: ['dump'] } }, async (zk) => {
      const paths = Array.from({ length: 12 }, (_, index) => `/private/${index}`);
      const { event, sessionId } = await expire(zk, paths);
      assert.deepEqual(
        [event.sessionId, event.timeoutMs, event.ephemeralCount, event.ephemerals],
        [sessionId, 4000, 12, paths.slice(0, 10)],
      );
    }));

  it('otherwise has no id, and only the paths that anyone can list', () =>
    withEnsemble({}, async (zk) => {
      const { event } = await expire(zk, ['/private/lock', '/master']);
      assert.deepEqual([event.sessionId, event.ephemeralCount, event.ephemerals], [null, 2, ['/master']]);
    }));

  it('has no paths if the server requires authentication', () =>
    withEnsemble({ server: { enforceAuthEnabled: true, enforceAuthSchemes: ['ip'] } }, async (zk) => {
      const { event } = await expire(zk, ['/master']);
      assert.deepEqual([event.sessionId, event.ephemeralCount, event.ephemerals], [null, 1, []]);
    }));
});
