import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ByteStore } from '../../../src/streams/core/store.ts';
import { openDiskStorage } from '../../../src/streams/state/disk-storage.ts';
import { memoryStorage } from '../../../src/streams/state/storage.ts';
import { MemoryDirectory } from '../../support/streams/memory-directory.ts';

const put = (bytes: ByteStore, key: string, value: string | null = key) =>
  bytes.put(Buffer.from(key), value === null ? null : Buffer.from(value));
const valuesOf = (bytes: ByteStore, reverse = false) =>
  [...bytes.range(undefined, undefined, reverse)].map(({ value }) => value).join('');
const offsets = (offset: number) => new Map([['s', offset]]);

async function opened(keys = '') {
  const directory = new MemoryDirectory();
  const storage = openDiskStorage(directory, { nowMs: () => 0 });
  const task = await storage.open('0_0');
  const bytes = task.bytes('s');
  for (const key of keys) put(bytes, key);
  await task.commit(offsets(1));
  return { directory, storage, task, bytes };
}

describe('a store on disk', () => {
  it('merges pending writes with stored entries in both directions', async () => {
    const { bytes } = await opened('abcdefghijkl');
    assert.deepEqual([valuesOf(bytes), valuesOf(bytes, true)], ['abcdefghijkl', 'lkjihgfedcba']);
    for (const key of 'abcjkl') put(bytes, key, null);
    put(bytes, 'f', 'F');
    put(bytes, 'ff', '+');
    assert.deepEqual([valuesOf(bytes), valuesOf(bytes, true)], ['deF+ghi', 'ihg+Fed']);
    assert.deepEqual(bytes.lowestKeys(4).map(String), ['d', 'e', 'f', 'ff']);
  });

  it('finds a key that is written among the deleted first keys', async () => {
    const { bytes } = await opened('abcd');
    put(bytes, 'b', null);
    put(bytes, 'c', null);
    assert.equal([...bytes.range(Buffer.from('b'), undefined)].length, 1);
    assert.equal(valuesOf(bytes), 'ad');
    put(bytes, 'a', null);
    assert.equal(valuesOf(bytes), 'd');
    put(bytes, 'b');
    assert.equal(valuesOf(bytes), 'bd');
  });

  it('shows a range the writes that are made during it', async () => {
    const { bytes } = await opened('abc');
    const seen = [];
    for (const { value } of bytes.range(undefined, undefined)) {
      seen.push(value);
      if (seen.length === 1) put(bytes, 'b', 'B');
    }
    assert.equal(seen.join(''), 'aBc');
  });

  it('counts a write as uncommitted until its own commit has ended', async () => {
    const { task, bytes } = await opened();
    put(bytes, 'a', '1');
    const size = task.uncommittedBytes;
    put(bytes, 'b', '1');
    const commit = task.commit(offsets(2));
    put(bytes, 'a', '2');
    assert.deepEqual([size > 0, task.uncommittedBytes, task.offsets], [true, 2 * size, offsets(1)]);
    await commit;
    assert.deepEqual([task.uncommittedBytes, valuesOf(bytes), task.offsets], [size, '21', offsets(2)]);
    put(bytes, 'b', '2');
    assert.equal(task.uncommittedBytes, 2 * size);
    assert.deepEqual(task.rollBack(), []);
    assert.deepEqual([task.uncommittedBytes, valuesOf(task.bytes('s'))], [0, '11']);
  });
});

describe('the storage on disk', () => {
  it('stores the writes of a failed commit with the next one, and closes after it', async () => {
    const { directory, storage, task, bytes } = await opened();
    put(bytes, 'a');
    directory.failure = new Error('disk full');
    await assert.rejects(task.commit(offsets(2)), /disk full/);
    await Promise.all([task.commit(offsets(3)), task.commit(offsets(4)), task.close()]);
    assert.throws(() => bytes.get('z'), { code: 'STORE_UNAVAILABLE' });
    const again = await storage.open('0_0');
    assert.deepEqual([valuesOf(again.bytes('other')), valuesOf(again.bytes('s'))], ['', 'a']);
    assert.deepEqual(again.offsets, offsets(4));
    assert.throws(() => again.bytes('s', 'window'), /has the state of a buffer store/);
    await storage.close();
    assert.ok(directory.isClosed);
  });

  it('lists open and closed tasks, and leaves them so', async () => {
    const { directory, storage, task } = await opened();
    await task.close();
    await storage.open('0_1');
    assert.deepEqual(Object.fromEntries(await storage.list()), { '0_0': offsets(1), '0_1': new Map() });
    assert.deepEqual([...directory.opened], ['0_1']);
  });

  it('neither opens nor removes a task that is open, and opens one only after its removal', async () => {
    const { storage, task } = await opened('a');
    await assert.rejects(storage.open('0_0'), /is still open/);
    await assert.rejects(storage.remove('0_0'), /is still open/);
    await task.close();
    const [, again] = await Promise.all([storage.remove('0_0'), storage.open('0_0')]);
    assert.equal(again.offsets.size, 0);
  });

  it('closes a database whose format it refuses', async () => {
    const directory = new MemoryDirectory();
    const database = directory.open('0_0');
    await database.write([[Buffer.of(0, 0), Buffer.from('{"format":2}')]]);
    await database.close();
    await assert.rejects(openDiskStorage(directory, { nowMs: () => 0 }).open('0_0'), /unknown format 2/);
    assert.equal(directory.opened.size, 0);
  });
});

it('the storage in memory empties only the changed stores in a rollback, and all when it closes', async () => {
  const task = await memoryStorage().open('0_0');
  for (const name of 'st') put(task.bytes(name), 'a');
  await task.commit(offsets(1));
  put(task.bytes('t'), 'b');
  assert.deepEqual([task.rollBack(), task.offsets], [['t'], offsets(1)]);
  assert.deepEqual([valuesOf(task.bytes('s')), valuesOf(task.bytes('t'))], ['a', '']);
  await task.close();
  assert.equal(valuesOf(task.bytes('s')), '');
});
