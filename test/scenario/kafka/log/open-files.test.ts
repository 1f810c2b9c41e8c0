import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MemoryDisk } from '../../../../src/env/memory/memory-disk.ts';
import type { SimHost } from '../../../../src/env/sim/sim-host.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { parseDirectoryName } from '../../../../src/kafka/log/common/directory-names.ts';
import { completeRename, renameFileByFile } from '../../../../src/kafka/log/common/file-renames.ts';
import type { LogManager } from '../../../../src/kafka/log/log-manager.ts';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { replaceFile } from '../../../../src/storage/replace-file.ts';
import { withFileSystem } from '../../../support/file-systems.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logConfig } from '../../../support/kafka/log-env.ts';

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

describe('a log whose directory is a mount point', () => {
  const failure = (code: string) => Object.assign(new Error(code), { code });
  const DELETED = `t-0.${'0'.repeat(32)}-delete`;

  function mounted() {
    const disk = new MemoryDisk({ nowMs: () => 0, monotonicMs: () => 0 });
    disk.makeDirectory('/a/t-0');
    replaceFile(disk, '/a/t-0/0.log', Buffer.from('records'));
    const rename = disk.rename.bind(disk);
    disk.rename = (from, to) => {
      if (from.startsWith('/a/t-0/')) throw failure('EXDEV');
      rename(from, to);
    };
    return disk;
  }

  it('keeps its name when a rename fails, and leaves no marker', () => {
    const disk = mounted();
    assert.throws(() => renameFileByFile(disk, '/a', 't-0', DELETED, failure('EBUSY')), { code: 'EBUSY' });
    assert.deepEqual([disk.list('/a'), disk.list('/a/t-0')], [['t-0'], ['0.log']]);
  });

  it('cancels a pending rename after a crash, unless a file has been moved', () => {
    const disk = mounted();
    const mark = () => replaceFile(disk, '/a/.pending-rename', Buffer.from(`t-0\n${DELETED}\n`));
    mark();
    completeRename(disk, '/a');
    assert.deepEqual(disk.list('/a'), ['t-0']);
    mark();
    disk.makeDirectory(`/a/${DELETED}`);
    replaceFile(disk, `/a/${DELETED}/0.index`, Buffer.alloc(8));
    assert.throws(() => completeRename(disk, '/a'), { code: 'EXDEV' });
    assert.ok(disk.stat('/a/.pending-rename'));
  });
});
