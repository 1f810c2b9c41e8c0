import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import type { Disk } from '../../../src/env/disk.ts';
import { OpCode } from '../../../src/wire/zookeeper/op-codes.ts';
import { StoreStorage } from '../../../src/zookeeper/server/core/store-storage.ts';
import { PeerDatabase } from '../../../src/zookeeper/server/quorum/peer-database.ts';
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

  it('releases its ports and takes no snapshot if its disk had failed', async (t) => {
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
      const snapshot = t.mock.method(StoreStorage.prototype, 'snapshotAtShutdown');
      await server.close();
      assert.equal(snapshot.mock.callCount(), 0);
      await zk.start(leader);
      await zk.serving();
    });
  });
});

describe("a ZooKeeper server's snapshot at shutdown", () => {
  it('ends before the storage is closed', async (t) => {
    const zk = new ZkSimulation(1);
    await zk.run(async (server) => {
      const close = t.mock.method(StoreStorage.prototype, 'close');
      t.mock.method(StoreStorage.prototype, 'snapshotAtShutdown', () => zk.sim.advance(2000));
      const closing = server.close();
      await zk.sim.advance(1000);
      assert.equal(close.mock.callCount(), 0);
      await closing;
      assert.equal(close.mock.callCount(), 1);
    });
  });

  it('is skipped if the tree does not match the disk', async (t) => {
    const zk = new ZkEnsemble();
    await zk.sim.run(async () => {
      await zk.start(1);
      const snapshot = t.mock.method(StoreStorage.prototype, 'snapshotAtShutdown');
      t.mock.getter(PeerDatabase.prototype, 'isBroken', () => true);
      await zk.server(1).close();
      assert.equal(snapshot.mock.callCount(), 0);
    });
  });
});
