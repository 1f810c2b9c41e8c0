import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { SimHost } from '../../../../src/env/sim/sim-host.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { parseDirectoryName } from '../../../../src/kafka/log/directory-names.ts';
import type { LogManager } from '../../../../src/kafka/log/log-manager.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { withFileSystem } from '../../../support/file-systems.ts';
import { testBatch } from '../../../support/log-batches.ts';
import { loadedManager, logConfig } from '../../../support/log-env.ts';

const PARTITION = { topic: 't', partition: 0 };
const OPTIONS = { logDirs: ['/a', '/b'], configFor: () => logConfig({ fileDeleteDelayMs: 50 }) };

function onWindows(
  action: (parts: { sim: Simulation; host: SimHost; manager: LogManager; log: UnifiedLog }) => Promise<void>,
) {
  const sim = new Simulation({ seed: 1 });
  const host = withFileSystem(sim.host('broker'), 'Windows');
  return sim.run(async () => {
    const manager = await loadedManager(host.env, OPTIONS);
    const log = manager.getOrCreate(PARTITION, { isNew: true, topicId: undefined });
    log.appendAsLeader(testBatch({ count: 3 }), 0);
    await action({ sim, host, manager, log });
    assert.deepEqual(manager.offlineLogDirs, []);
  });
}

function kindsIn(host: SimHost, logDir: string) {
  return host.env.disk.list(logDir).flatMap((name) => parseDirectoryName(name)?.kind ?? []);
}

describe('a log with open files on Windows', () => {
  it('is deleted, and its directory removed once the last file is closed', () =>
    onWindows(async ({ sim, host, manager, log }) => {
      const reader = host.env.disk.open(`${log.directory}/00000000000000000000.log`, 'read');
      assert.throws(() => host.env.disk.rename(log.directory, '/a/other'), { code: 'EPERM' });
      await manager.delete(PARTITION);
      await sim.advance(500);
      assert.deepEqual(kindsIn(host, '/a'), ['delete']);
      reader.close();
      await sim.advance(2000);
      assert.deepEqual(kindsIn(host, '/a'), []);
    }));

  it('is set aside as a stray log', () =>
    onWindows(async ({ host, manager }) => {
      await manager.setAside(PARTITION);
      assert.deepEqual(kindsIn(host, '/a'), ['stray']);
    }));

  it('is moved to another log directory', () =>
    onWindows(async ({ sim, host, manager, log }) => {
      const future = manager.createFuture(log, '/b');
      future.appendAsLeader(testBatch({ count: 3 }), 0);
      await manager.nameFuture(future);
      manager.replaceWithFuture(PARTITION).appendAsLeader(testBatch({ count: 2 }), 0);
      await sim.advance(500);
      assert.deepEqual([kindsIn(host, '/a'), kindsIn(host, '/b')], [[], ['current']]);
      await manager.shutdown();
      assert.equal((await loadedManager(host.env, OPTIONS)).get(PARTITION)?.logEndOffset, 5);
    }));

  it('deletes a segment while an earlier one with the same base offset waits for its removal', () =>
    onWindows(async ({ sim, host, log }) => {
      for (let round = 0; round < 3; round++) log.truncateFullyAndStartAt(0);
      await sim.advance(500);
      assert.deepEqual(
        host.env.disk.list(log.directory).filter((name) => name.endsWith('.deleted')),
        [],
      );
    }));
});
