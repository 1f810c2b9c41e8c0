import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { STORE_DEFAULTS, Store } from '../../../../src/zookeeper/persistence/store.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';

const NEW = { isNew: true, topicId: undefined };

describe('a device that fails every call, including close and unlock', () => {
  for (const logDirs of [['/a'], ['/a', '/b']]) {
    it(`takes only its log directory offline, of ${logDirs.length}`, async () => {
      for (let seed = 1; seed <= 10; seed++) {
        const sim = new Simulation({ seed });
        const host = sim.host('broker');
        await sim.run(async () => {
          const events: string[] = [];
          const manager = await loadedManager(host.env, {
            logDirs,
            configFor: () => logConfig({ segmentBytes: 200, fileDeleteDelayMs: 50 }),
            highWatermarkCheckpointIntervalMs: 10,
            onLogDirFailure: (logDir) => events.push(logDir),
            onAllLogDirsFailed: () => events.push('all'),
          });
          const [log, other] = logDirs.map((_, partition) =>
            manager.getOrCreate({ topic: 't', partition }, NEW),
          );
          assert.ok(log !== undefined);
          for (let count = 0; count < 8; count++) log.appendAsLeader(testBatch(), 0);
          // Leaves open segments that wait for their deletion.
          log.truncateTo(2);
          await sim.advance(seed - 1);
          host.disk.faults.failedDevices.add('/a');
          await sim.advance(100);
          assert.deepEqual(events, other === undefined ? ['/a', 'all'] : ['/a']);
          other?.appendAsLeader(testBatch(), 0);
          await other?.flush();
          await manager.shutdown();
        });
      }
    });
  }

  it('does not keep a broker from shutting down its other log directory cleanly', async () => {
    const sim = new Simulation({ seed: 1 });
    const host = sim.host('broker');
    await sim.run(async () => {
      const manager = await loadedManager(host.env, { logDirs: ['/a', '/b'] });
      for (const partition of [0, 1]) manager.getOrCreate({ topic: 't', partition }, NEW);
      host.disk.faults.failedDevices.add('/a');
      await manager.shutdown();
      assert.ok(host.env.disk.stat('/b/.kafka_cleanshutdown'));
      assert.ok(host.env.disk.lock('/b'));
    });
  });

  it('does not keep ZooKeeper from releasing its locks', async () => {
    const sim = new Simulation({ seed: 1 });
    const host = sim.host('zookeeper');
    await sim.run(async () => {
      const store = Store.open(host.env, { ...STORE_DEFAULTS, dataDir: '/a', dataLogDir: '/b' });
      assert.equal(host.disk.locks.size, 2);
      host.disk.faults.failedDevices.add('/a').add('/b');
      await store.close();
      assert.equal(host.disk.locks.size, 0);
    });
  });
});
