import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Disk } from '../../../../src/env/disk.ts';
import { DelayedFileDeleter } from '../../../../src/kafka/log/common/delayed-file-deleter.ts';
import { DescriptorRetry } from '../../../../src/kafka/log/common/descriptor-retry.ts';
import { LogDirFailures } from '../../../../src/kafka/log/common/log-dir-failures.ts';
import { putFile, recordingEnv } from '../../../support/kafka/log-bed.ts';
import { type LogEnv, loadedManager, logConfig, logEnv } from '../../../support/kafka/log-env.ts';
import { settle } from '../../../support/settle.ts';

/** An environment whose disk removes a file only when the test allows it. */
function slowRemovals(): { env: LogEnv; underWay: Map<string, () => void> } {
  const env = logEnv();
  const underWay = new Map<string, () => void>();
  const disk: Disk = new Proxy(env.disk, {
    get(target, name) {
      if (name === 'removeAsync') {
        return async (path: string) => {
          await new Promise<void>((resolve) => underWay.set(path, resolve));
          underWay.delete(path);
          target.remove(path);
        };
      }
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  for (const path of ['/a/1', '/a/2', '/b/t-0.x-delete/1', '/b/t-0.x-delete/2']) {
    disk.makeDirectory(path.slice(0, path.lastIndexOf('/')));
    const file = disk.open(path, 'create');
    file.truncate(1024 * 1024);
    file.close();
  }
  return { env: { ...env, disk }, underWay };
}

const inDirectory = (logDir: string) => ({ logDir, directory: () => logDir });

describe('files that wait for their removal', () => {
  it('go one after the other, and in each log directory for itself', async () => {
    const { env, underWay } = slowRemovals();
    const removals = new DelayedFileDeleter(
      env,
      new LogDirFailures(() => assert.fail('no disk has failed')),
      new DescriptorRetry(env),
    );
    for (const name of ['1', '2']) removals.schedule({ ...inDirectory('/a'), names: [name], delayMs: 100 });
    removals.schedule({ ...inDirectory('/b'), names: ['t-0.x-delete'], delayMs: 100 });
    env.time.advance(99);
    await settle();
    assert.deepEqual([...underWay.keys()], []);
    env.time.advance(1);
    await settle();
    assert.deepEqual([...underWay.keys()], ['/a/1', '/b/t-0.x-delete/1']);
    underWay.get('/b/t-0.x-delete/1')?.();
    await settle();
    assert.deepEqual([...underWay.keys()], ['/a/1', '/b/t-0.x-delete/2']);
    underWay.get('/b/t-0.x-delete/2')?.();
    await settle();
    assert.deepEqual([env.disk.list('/a'), env.disk.list('/b')], [['1', '2'], []]);
  });

  it('are left for the next start when a shutdown has deleted files for a second', async () => {
    const { env, underWay } = slowRemovals();
    const removals = new DelayedFileDeleter(
      env,
      new LogDirFailures(() => undefined),
      new DescriptorRetry(env),
    );
    removals.schedule({ ...inDirectory('/a'), names: ['1', '2'], delayMs: 60_000 });
    const finished = removals.finish();
    await settle();
    env.time.advance(1000);
    underWay.get('/a/1')?.();
    await settle();
    assert.equal(underWay.size, 0);
    await finished;
    assert.deepEqual(env.disk.list('/a'), ['2']);
  });

  it('are removed during the next start if they are large, and otherwise after the delay', async () => {
    const env = recordingEnv();
    const [large, small] = ['00000000000000000000.log.deleted', '00000000000000000000.index.deleted'];
    putFile(env.disk, `/data/t-0/${large}`, Buffer.alloc(1024 * 1024));
    putFile(env.disk, `/data/t-0/${small}`);
    const left = () => env.disk.list('/data/t-0').filter((name) => name.endsWith('.deleted'));
    await loadedManager(env, { configFor: () => logConfig({ fileDeleteDelayMs: 100 }) });
    assert.deepEqual(left(), [small]);
    await env.pass(100);
    assert.deepEqual(left(), []);
  });

  it('are left alone once their log directory has failed, because another process may own it', async () => {
    const { env, underWay } = slowRemovals();
    const failures = new LogDirFailures(() => undefined);
    const removals = new DelayedFileDeleter(env, failures, new DescriptorRetry(env));
    removals.schedule({ ...inDirectory('/a'), names: ['1', '2'], delayMs: 0 });
    env.time.advance(0);
    await settle();
    failures.fail('/a', 'keep the lock', new Error('another server has taken it over'));
    underWay.get('/a/1')?.();
    await removals.finish();
    assert.deepEqual(env.disk.list('/a'), ['2']);
  });
});
