import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { openLmdb } from '../../../src/env/node/lmdb-database.ts';
import { openDiskStorage } from '../../../src/streams/state/disk-storage.ts';
import type { Storage } from '../../../src/streams/state/storage.ts';
import { storeProperties } from '../../support/streams/store-properties.ts';

const KEY = Buffer.from('key');

describe('stores in lmdb', () => {
  const directory = mkdtempSync(join(tmpdir(), 'streams-state-'));
  let storage: Storage;
  before(async () => {
    storage = openDiskStorage(await openLmdb(directory), { nowMs: () => 0 });
  });
  after(async () => {
    await storage.close();
    rmSync(directory, { recursive: true });
  });

  it('keep the last commit with its offsets, and discard later writes', async () => {
    let task = await storage.open('0_0');
    task.bytes('b').put(KEY, Buffer.from('other'));
    task.bytes('a').put(KEY, Buffer.from('committed'));
    const commit = task.commit(new Map([['a', 7]]));
    task.bytes('a').put(KEY, Buffer.from('later'));
    await commit;
    assert.equal(task.bytes('a').get(KEY)?.toString(), 'later');
    await assert.rejects(storage.remove('0_0'), /still open/);
    await task.close();
    assert.throws(() => task.bytes('b').get(KEY), { code: 'STORE_UNAVAILABLE' });
    assert.deepEqual((await storage.list()).get('0_0'), new Map([['a', 7]]));

    task = await storage.open('0_0');
    assert.deepEqual(
      ['a', 'b'].map((name) => task.bytes(name).get(KEY)?.toString()),
      ['committed', 'other'],
    );
    task.bytes('a').put(KEY, null);
    assert.ok(task.uncommittedBytes > 0);
    await task.commit(new Map());
    assert.equal(task.uncommittedBytes, 0);
    await task.close();
    await storage.remove('0_0');
    assert.equal((await storage.list()).has('0_0'), false);
  });

  it('lock their directory', async () => {
    await assert.rejects(openLmdb(directory), /is in use/);
  });

  let task: Awaited<ReturnType<Storage['open']>> | undefined;
  let stores = 0;
  storeProperties(async () => {
    const name = `store-${stores++}`;
    task ??= await storage.open('1_0');
    return {
      bytes: task.bytes(name),
      async commit() {
        await task?.commit(new Map());
        if (stores % 3 === 0) {
          await task?.close();
          task = undefined;
        }
        task ??= await storage.open('1_0');
        return task.bytes(name);
      },
    };
  }, [7, 8, 9]);
});

it('a write to a full state directory is rejected, and the database can be closed', {
  skip: !existsSync('/usr/bin/prlimit') && 'needs prlimit',
  timeout: 60_000,
}, async (t) => {
  const path = mkdtempSync(join(tmpdir(), 'streams-state-'));
  const directory = await openLmdb(path);
  const database = directory.open('full');
  // A file size limit makes writes fail as a full disk does.
  const prlimit = (...args: string[]) => execFileSync('/usr/bin/prlimit', [`--pid=${process.pid}`, ...args]);
  const usual = String(prlimit('--fsize', '--output=SOFT', '--noheadings')).trim();
  t.after(() => {
    prlimit(`--fsize=${usual}:`);
    directory.close();
    rmSync(path, { recursive: true });
  });
  prlimit(`--fsize=${2 ** 22}:`);
  await assert.rejects(database.write([[KEY, Buffer.alloc(2 ** 23)]]), /check its free space/);
  await database.close();
});
