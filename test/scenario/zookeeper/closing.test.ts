import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import type { Disk } from '../../../src/env/disk.ts';
import { OpCode } from '../../../src/wire/zookeeper/op-codes.ts';
import { seedRange, sweepEvery } from '../../support/seeds.ts';
import { ZkEnsemble } from '../../support/zookeeper/zk-ensemble.ts';
import { create, ZkSimulation } from '../../support/zookeeper/zk-simulation.ts';

function filesOf(disk: Disk): string[] {
  const directory = '/data/version-2';
  return disk.list(directory).map((name) => {
    const content = disk.readFile(`${directory}/${name}`);
    return `${name} ${createHash('sha256').update(content).digest('hex')}`;
  });
}

describe('A ZooKeeper server that has been closed', () => {
  for (const syncMs of [1, 3, 10, 30]) {
    it(`leaves its files to the next one, though writes came to the end, with syncs of ${syncMs} ms`, async () => {
      for (const seed of sweepEvery(3, seedRange(1, 12))) {
        const zk = new ZkSimulation(seed);
        await zk.run(async (server) => {
          const client = await zk.client();
          Object.assign(zk.serverHost.disk.faults, { minSyncMs: syncMs, maxSyncMs: syncMs });
          for (let i = 0; i < 20; i++) {
            client.request(OpCode.create, create(`/n${i}`));
            await zk.sim.advance(seed / 4);
          }
          await server.close();
          const { disk } = zk.serverHost.env;
          const atClose = filesOf(disk);
          await zk.sim.advance(1000);
          assert.deepEqual(filesOf(disk), atClose, `seed ${seed}`);
        });
      }
    });
  }

  it('has let go of its ports, also where its disk had failed', async () => {
    const zk = new ZkEnsemble();
    await zk.sim.run(async () => {
      await zk.startAll();
      const leader = await zk.serving();
      const server = zk.server(leader);
      const client = await zk.open(leader);
      const { faults } = zk.host(leader).disk;
      faults.broken = true;
      client.connect({ timeOut: 10_000 }).catch(() => 'it is closed');
      await server.failure;
      faults.broken = false;
      await server.close();
      await zk.start(leader);
      await zk.serving();
    });
  });
});
