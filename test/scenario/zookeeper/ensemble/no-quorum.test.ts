import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ElectionPortError } from '../../../../src/zookeeper/server/quorum/election-listener.ts';
import { ZkEnsemble } from '../../../support/zookeeper/zk-ensemble.ts';

function warnings({ sim }: ZkEnsemble): string[] {
  return sim.logLines.map(({ text }) => text).filter((text) => text.includes('no quorum after'));
}

describe('a member without a quorum', () => {
  it('logs the address and cause for each voter, until a leader is elected', async () => {
    const zk = new ZkEnsemble();
    await zk.sim.run(async () => {
      zk.crash(3);
      await zk.start(1);
      await zk.sim.advance(80_000);
      assert.match(
        warnings(zk)[0] ?? '',
        /elections on [\d.]+:3888.*zk2:3888: ECONNREFUSED.*zk3:3888: ETIMEDOUT/,
      );
      assert.doesNotMatch(warnings(zk).join(), /loopback/);
      await zk.start(2);
      await zk.sim.advance(80_000);
      assert.equal(warnings(zk).length, 2);
    });
  });

  it('does not warn if the members start a few seconds apart', async () => {
    const zk = new ZkEnsemble();
    await zk.sim.run(async () => {
      for (const id of zk.ids) {
        await zk.start(id);
        await zk.sim.advance(8000);
      }
      assert.deepEqual(warnings(zk), []);
    });
  });

  it('does not warn after a quick election with read-only mode enabled', async () => {
    const zk = new ZkEnsemble({ ensemble: { readOnlyMode: true } });
    await zk.sim.run(async () => {
      await zk.start(1, 2);
      await zk.sim.advance(16_000);
      assert.deepEqual(warnings(zk), []);
    });
  });

  it('says that the others cannot reach its loopback address', async () => {
    const zk = new ZkEnsemble();
    zk.line = (id) => `${id === 1 ? '127.0.1.1' : `zk${id}`}:2888:3888`;
    await zk.sim.run(async () => {
      await zk.start(1, 2);
      await zk.sim.advance(20_000);
      assert.match(warnings(zk).join('\n'), /does not connect back.*loopback address.*quorumListenOnAllIPs/);
    });
  });

  it("names the leader's quorum port if only its election port is reachable", async () => {
    const zk = new ZkEnsemble();
    await zk.sim.run(async () => {
      await zk.start(2);
      zk.line = (id) => `zk${id}:2999:3888`;
      await zk.start(1);
      await zk.sim.advance(20_000);
      const logged = zk.sim.logLines.filter(({ level }) => level === 'warn').map(({ text }) => text);
      assert.match(logged.join('\n'), /quorum port zk2:2999.*ECONNREFUSED.*firewall/);
    });
  });

  it('names the remedies if its own name does not resolve', () => {
    const { message } = new ElectionPortError(
      { host: 'zk1', port: 3888 },
      new Error('ENOTFOUND: cannot listen'),
    );
    assert.match(message, /hosts file.*electionPortBindRetry.*quorumListenOnAllIPs/);
  });

  it('advises checking myid if its election port is in use', () => {
    const { message } = new ElectionPortError({ host: 'zk1', port: 3888 }, new Error('EADDRINUSE'));
    assert.match(message, /Check that the number in myid is correct/);
  });
});
