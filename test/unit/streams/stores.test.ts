import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bytesSerde, stringSerde } from '../../../src/clients/kafka/common/serde.ts';
import { joinWindowStore } from '../../../src/streams/state/join-window-store.ts';
import { keyValueStore, timestampedStore } from '../../../src/streams/state/key-value-store.ts';
import { MemoryBytes } from '../../../src/streams/state/memory-bytes.ts';
import { sessionStore } from '../../../src/streams/state/session-store.ts';
import { versionedStore } from '../../../src/streams/state/versioned-store.ts';
import { windowStore } from '../../../src/streams/state/window-store.ts';
import { sessionWindowedSerde, timeWindowedSerde } from '../../../src/streams/state/windowed-serdes.ts';
import { openStore, storeProperties, TEXT } from '../../support/streams/store-properties.ts';

const WINDOWS = { ...TEXT, sizeMs: 5, retentionMs: 10 };
const sizeOf = (bytes: MemoryBytes) => [...bytes.range(undefined, undefined)].length;

describe('stores in memory', () => {
  storeProperties(async () => {
    const bytes = new MemoryBytes();
    return { bytes, commit: async () => bytes };
  }, [1, 2, 3, 4, 5, 6]);

  it('keep thousands of keys in order', () => {
    const bytes = new MemoryBytes();
    const model = new Set<string>();
    for (let n = 0; n < 6000; n++) {
      const key = `${(n * 7919) % 3001}`;
      const isDeleted = n > 3000 && (key < '2' || n % 3 === 0);
      bytes.put(Buffer.from(key), isDeleted ? null : Buffer.alloc(0));
      model[isDeleted ? 'delete' : 'add'](key);
      if (n % 1999 !== 300 && n !== 5999) continue;
      const keys = (reverse: boolean) =>
        [...bytes.range(undefined, undefined, reverse)].map(({ key }) => `${key}`);
      for (const count of [1, 256, 5000])
        assert.deepEqual(bytes.lowestKeys(count).map(String), [...model].sort().slice(0, count));
      assert.deepEqual(keys(false), [...model].sort());
      assert.deepEqual(keys(true), [...model].sort().reverse());
    }
  });

  it('delete what has expired, tombstones of versions included', () => {
    const [windowBytes, versionBytes] = [new MemoryBytes(), new MemoryBytes()];
    const windows = openStore(windowStore(WINDOWS), windowBytes, 100).store;
    const versions = openStore(versionedStore({ ...TEXT, historyMs: 10 }), versionBytes).store;
    for (let time = 0; time < 500; time++) {
      windows.put(`k${time}`, time, 'v', time);
      if (time % 2 === 0) versions.put(`k${time}`, 'v', time - (time % 4));
      versions.put(`k${time}`, null, time);
    }
    assert.ok(sizeOf(windowBytes) < 250 && sizeOf(versionBytes) < 50);
  });

  it('keep windows beyond the retention on request', () => {
    const { store } = openStore(windowStore(WINDOWS));
    store.put('a', 0, 'early', 1);
    store.retainFrom(0);
    store.put('a', 100, 'late', 101);
    assert.deepEqual([store.get('a', 0), store.latestTimestamp], ['early', 101]);
    store.retainFrom(1);
    assert.equal(store.get('a', 0), undefined);
  });

  it('refuse null keys, invalid times and the changelog of another kind of store', () => {
    const { store } = openStore(windowStore(WINDOWS));
    assert.throws(() => store.put(null as never, 0, 'v', 0), /a key cannot be null/);
    assert.throws(() => store.put('a', -1, 'v', 0), { code: 'INVALID_ARGUMENT' });
    const record = { key: Buffer.from('a'), value: null, timestamp: 0, headers: [] };
    assert.throws(() => store.restore(record), /another kind of store/);
  });
});

describe('the write cache', () => {
  it('combines writes, and flushes in the order of the last writes', () => {
    const { store, log } = openStore(timestampedStore(TEXT), undefined, 10);
    const changes: unknown[] = [];
    store.onFlush((key, value, old, timestamp) => changes.push([key, value, old, timestamp]), true);
    store.put('a', '1', 1);
    store.put('b', '2', 2);
    store.put('c', '3', 3);
    assert.equal([...store.range()].length, 3);
    store.put('c', null, 4);
    store.put('a', '5', 5);
    assert.equal(log.length, 0);
    store.flush();
    assert.deepEqual(changes, [
      ['b', '2', null, 2],
      ['a', '5', null, 5],
    ]);
    assert.equal(log.length, 2);
  });

  it("does not share bytes with the caller's values", () => {
    const { store } = openStore(keyValueStore({ ...TEXT, value: bytesSerde }), undefined, 10);
    const value = Buffer.from('x');
    store.put('a', value);
    value.fill(0);
    store.get('a')?.fill(0);
    assert.deepEqual([...store.range()], [{ key: 'a', value: Buffer.from('x') }]);
  });
});

describe('the formats of Kafka Streams', () => {
  const [ONE, TWO] = ['0000000000000001', '0000000000000002'];

  it('are used for changelog keys', () => {
    const windows = openStore(windowStore(WINDOWS));
    windows.store.put('a', 1, 'v', 2);
    const sessions = openStore(sessionStore(WINDOWS));
    sessions.store.put('a', 1, 2, 'v');
    const joins = openStore(joinWindowStore(WINDOWS));
    joins.store.put('a', 'v', 2);
    assert.deepEqual(
      [windows, sessions, joins].map(({ log }) => log[0]?.key.toString('hex')),
      [`61${ONE}00000000`, `61${TWO}${ONE}`, `61${TWO}00000001`],
    );
  });

  it('are used for windowed keys, which are partitioned by the inner key', () => {
    const key = { key: 'a', window: { start: 1, end: 2 } };
    const context = { topic: 't', part: 'key' } as const;
    for (const [serde, hex] of [
      [timeWindowedSerde(stringSerde, 1), `61${ONE}`],
      [sessionWindowedSerde(stringSerde), `61${TWO}${ONE}`],
    ] as const) {
      const bytes = Buffer.from(serde.serialize(key, context));
      assert.equal(bytes.toString('hex'), hex);
      assert.deepEqual(serde.deserialize(bytes, context), key);
      assert.equal(serde.partitionKey(bytes).toString(), 'a');
      assert.throws(() => serde.deserialize(Buffer.alloc(7), context), { code: 'DESERIALIZATION' });
    }
  });

  it("are extended so that compaction keeps a key's latest version", () => {
    const { store, log } = openStore(versionedStore({ ...TEXT, historyMs: 10 }), undefined, 10);
    store.put('a', 'latest', 20);
    store.put('a', 'earlier', 15);
    store.put('a', 'refused', 1);
    assert.deepEqual([log.at(-1)?.value?.toString(), log.at(-1)?.timestamp], ['latest', 20]);
  });
});

describe('the write cache', () => {
  it('keeps no pool slab or fetch response alive', () => {
    const { store, context, log } = openStore(timestampedStore(TEXT), undefined, 10);
    const sizes: unknown[] = [];
    store.onFlush(
      (_key, _value, _old, _time, headers) => sizes.push(headers[0]?.value?.buffer.byteLength),
      false,
    );
    Object.assign(context, { headers: [{ key: 'h', value: Buffer.alloc(65_536).subarray(0, 3) }] });
    store.put('key', 'value', 1);
    store.flush();
    assert.deepEqual([log[0]?.value?.buffer.byteLength, ...sizes], [5, 3]);
  });
});
