import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ServerRole } from '../../../../src/zookeeper/server/core/server-role.ts';
import { RoleCore } from '../../../support/zookeeper/role-core.ts';

function server() {
  const core = new RoleCore();
  const flushed: string[] = [];
  const connection = (name: string) => ({ flush: () => flushed.push(name) });
  return { core, flushed, peer: connection('peer'), client: connection('client') };
}

describe('the packets for another server', () => {
  it('share one write for all events that were waiting', () => {
    const { core, flushed, peer } = server();
    for (let event = 0; event < 3; event++) core.turn(() => core.hasPeerOutput(peer));
    core.time.advance(0);
    assert.deepEqual(flushed, ['peer']);
  });

  it('of a leader wait for one scheduled flush while no client has output', () => {
    const { core, flushed, peer } = server();
    core.serve({ mode: 'leader' } as ServerRole);
    const { timersSet } = core.time;
    for (let round = 0; round < 2; round++) {
      for (let event = 0; event < 3; event++) core.turn(() => core.hasPeerOutput(peer));
      assert.equal(core.time.timersSet, timersSet + 1);
      core.time.advance(0);
      assert.deepEqual(flushed.splice(0), ['peer']);
    }
  });

  it("do not delay a follower's response to a client", () => {
    const { core, flushed, peer, client } = server();
    core.serve({ mode: 'follower' } as ServerRole);
    core.turn(() => core.hasPeerOutput(peer));
    core.turn(() => core.hasOutput(client));
    core.time.advance(0);
    assert.deepEqual(flushed, ['client', 'peer']);
  });

  it("are sent before a leader's response to a client", () => {
    const { core, flushed, peer, client } = server();
    core.serve({ mode: 'leader' } as ServerRole);
    core.turn(() => core.hasPeerOutput(peer));
    core.turn(() => core.hasOutput(client));
    assert.deepEqual(flushed, ['peer', 'client']);
  });
});
