import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SimHost } from '../../../../src/env/sim/sim-host.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { LogManager } from '../../../../src/kafka/log/log-manager.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { holdOpen, withFileSystem } from '../../../support/file-systems.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';

const PARTITION = { topic: 't', partition: 0 };
const SEGMENT = '00000000000000000000.log';

interface Parts {
  sim: Simulation;
  host: SimHost;
  manager: LogManager;
  log: UnifiedLog;
}

for (const [platform, logDir] of [
  ['Windows', 'D:\\kafka\\logs'],
  ['WSL', '/mnt/c/kafka'],
] as const) {
  const options = { logDirs: [logDir], configFor: () => logConfig({ fileDeleteDelayMs: 50 }) };
  const checkpoint = `${logDir}/replication-offset-checkpoint`;

  const withLog = (action: (parts: Parts) => Promise<void>, offline: string[] = []) => {
    const sim = new Simulation({ seed: 1 });
    const host = withFileSystem(sim.host('broker'), platform);
    host.disk.otherPrograms.scanner = undefined;
    return sim.run(async () => {
      const manager = await loadedManager(host.env, options);
      const log = manager.getOrCreate(PARTITION, { isNew: true, topicId: undefined });
      log.appendAsLeader(testBatch({ count: 3 }), 0);
      manager.checkpoints.writeHighWatermarks();
      await sim.advance(100);
      await action({ sim, host, manager, log });
      assert.deepEqual(manager.offlineLogDirs, offline);
    });
  };

  describe(`a file that another program has open on ${platform}`, () => {
    it('delays a checkpoint without blocking the broker', () =>
      withLog(async ({ sim, host, manager, log }) => {
        holdOpen(sim, host, checkpoint, 5000, 'delete');
        let ticks = 0;
        host.env.timers.every(100, () => ticks++);
        log.updateHighWatermark(3);
        manager.checkpoints.writeHighWatermarks();
        await sim.advance(5500);
        assert.match(host.env.disk.readFile(checkpoint).toString(), /^t 0 3$/m);
        assert.ok(ticks >= 54, `${ticks} timers ran`);
      }));

    it('takes the log directory offline if a checkpoint stays open', () =>
      withLog(
        async ({ sim, host, manager, log }) => {
          holdOpen(sim, host, checkpoint, 60_000, 'delete');
          log.updateHighWatermark(3);
          manager.checkpoints.writeHighWatermarks();
          await sim.advance(11_000);
        },
        [logDir],
      ));

    it('delays the deletion of a topic', () =>
      withLog(async ({ sim, host, manager, log }) => {
        holdOpen(sim, host, `${log.directory}/${SEGMENT}`, 1500, 'write');
        await manager.delete(PARTITION);
        await sim.advance(5000);
        assert.deepEqual(
          host.env.disk.list(logDir).filter((name) => name.startsWith('t-0')),
          [],
        );
      }));

    it('postpones the removal of a deleted segment for as long as it is open', () =>
      withLog(async ({ sim, host, log }) => {
        holdOpen(sim, host, `${log.directory}/${SEGMENT}`, 300, 'write');
        log.truncateFullyAndStartAt(10);
        const deleted = `${log.directory}/${SEGMENT}.deleted`;
        holdOpen(sim, host, deleted, 60_000, 'write');
        await sim.advance(59_000);
        assert.ok(host.env.disk.stat(deleted));
        await sim.advance(3000);
        assert.equal(host.env.disk.stat(deleted), undefined);
      }));

    it('delays the loading of a log', () =>
      withLog(async ({ sim, host, manager, log }) => {
        await manager.shutdown();
        holdOpen(sim, host, `${log.directory}/${SEGMENT}`, 1500, 'read');
        assert.equal((await loadedManager(host.env, options)).get(PARTITION)?.logEndOffset, 3);
      }));
  });
}

describe('a log.dirs that has lost its backslashes', () => {
  it('is named as the cause on Windows, and the disk is not blamed', () => {
    const sim = new Simulation({ seed: 1 });
    const { env } = withFileSystem(sim.host('broker'), 'Windows');
    const onAllLogDirsFailed = () => assert.fail('reported as a failed disk');
    return sim.run(async () => {
      await assert.rejects(
        loadedManager(env, { logDirs: ['C:\\app\\kafka\tmplogs'], onAllLogDirsFailed }),
        /kafka\\tmplogs" seems to have lost its backslashes.*C:\/kafka\/logs/,
      );
      await sim.advance(100);
    });
  });
});
