import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { GetChildrenResponse } from '../../../../src/wire/zookeeper/protocol.ts';
import { Children, ChildStore } from '../../../../src/zookeeper/tree/packed/children.ts';
import { DataNode, newStat } from '../../../../src/zookeeper/tree/packed/data-node.ts';
import { HashIndex, keyedHash } from '../../../../src/zookeeper/tree/packed/hash-index.ts';
import { Listings } from '../../../../src/zookeeper/tree/packed/listings.ts';
import { NONE, Slabs } from '../../../../src/zookeeper/tree/packed/slabs.ts';
import { Span } from '../../../../src/zookeeper/tree/packed/span.ts';
import { sweepSize } from '../../../support/seeds.ts';

const LONG = { maxLength: 400, size: 'max' } as const;
const LONG_RUNS = { numRuns: sweepSize(100, 20) };
const KEY = Buffer.from('some key');

const nodeOf = (zxid: number, bytes = 1, version = 0): DataNode =>
  new DataNode(Buffer.alloc(bytes, `${zxid},`), 1, { ...newStat(zxid, 7, 0n), version });

describe('slabs', () => {
  it('keep the bytes of every record, in at most twice their size', () => {
    const slabBytes = 256;
    const step = fc.tuple(fc.nat(30), fc.boolean(), fc.oneof(fc.nat(20), fc.nat(60), fc.nat(300)));
    fc.assert(
      fc.property(fc.array(step, LONG), (steps) => {
        const slabs = new Slabs(slabBytes);
        const model = new Map<number, { id: number; bytes: Buffer }>();
        const bytesOf = (id: number): Buffer => {
          const { buffer, at, end } = slabs.open(id);
          return buffer.subarray(at, end);
        };
        for (const [serial, [key, frees, length]] of steps.entries()) {
          const old = model.get(key);
          if (old !== undefined && frees) {
            slabs.free(old.id);
            model.delete(key);
          } else {
            const id = old?.id ?? slabs.allocate(length);
            const bytes = Buffer.alloc(length, `${serial},`);
            const keptBytes = old?.bytes.copy(bytes) ?? 0;
            slabs.resize(id, length, keptBytes);
            bytes.copy(bytesOf(id), keptBytes, keptBytes);
            model.set(key, { id, bytes });
          }
          const all = [...model.values()];
          assert.ok(all.every(({ id, bytes }) => id <= 31 && bytesOf(id).equals(bytes)));
          assert.ok(
            slabs.heldBytes <= all.reduce((sum, { bytes }) => sum + 2 * (8 + bytes.length), slabBytes),
          );
        }
      }),
      LONG_RUNS,
    );
  });
});

describe('the hash index', () => {
  it('gives its memory back as it is emptied', () => {
    const index = new HashIndex();
    const hashOf = (id: number): number => Math.imul(id, 0x9e37_79b1);
    for (let id = 1; id <= 20_000; id++) index.add(hashOf(id), id);
    for (let id = 1; id <= 20_000; id++) {
      assert.equal(index.find(hashOf(id)), id);
      index.delete(hashOf(id), id);
    }
    assert.ok(index.heldBytes <= 4096, `${index.heldBytes} bytes`);
  });

  it('finds all that have a hash, however they collide', () => {
    const step = fc.tuple(fc.integer({ min: 1, max: 60 }), fc.integer({ min: -20, max: 20 }));
    fc.assert(
      fc.property(fc.array(step, LONG), (steps) => {
        const index = new HashIndex();
        const model = new Map<number, number>();
        for (const [id, hash] of steps) {
          const old = model.get(id);
          if (old === undefined) index.add(hash, id);
          else index.delete(old, id);
          if (!model.delete(id)) model.set(id, hash);
          const found = new Set<number>();
          for (let each = index.find(hash); each !== NONE; each = index.find(hash, each)) found.add(each);
          assert.deepEqual(found, new Set([...model.keys()].filter((each) => model.get(each) === hash)));
        }
      }),
      LONG_RUNS,
    );
  });
});

describe('listings', () => {
  it('are evicted by later ones, and one that is too large is not cached', () => {
    const listings = new Listings();
    for (const [family, megabytes] of [5, 5, 9].entries())
      listings.remember(family, { encoded: Buffer.alloc(megabytes << 20), characters: 1 });
    assert.deepEqual(
      [0, 1, 2].map((family) => listings.get(family)?.characters),
      [undefined, 1, undefined],
    );
  });
});

describe('packed children', () => {
  it('are listed in order, whatever their names add up to', () => {
    const names = [1, 16_381, 16_383, 0, 16_384, 2, 9000, 9001].map((length) => 'n'.repeat(length));
    const children = new Children(new ChildStore(KEY), nodeOf(0));
    for (const name of names) children.add(name, nodeOf(1));
    assert.deepEqual(children.names(), names);
  });

  it('reuse a large listing until a child is added or deleted, and leave the earlier one unchanged', () => {
    const names = ['a', 'b'].map((letter) => letter.repeat(1000));
    const children = new Children(new ChildStore(KEY), nodeOf(0));
    for (const name of names) children.add(name, nodeOf(1));
    const listing = children.listing();
    assert.equal(children.listing(), listing);
    children.add('c', nodeOf(2));
    assert.deepEqual(GetChildrenResponse.decode(children.listing().encoded).children, [...names, 'c']);
    children.delete('c');
    assert.deepEqual(children.listing(), listing);
    assert.deepEqual(GetChildrenResponse.decode(listing.encoded).children, names);
  });

  it('behave as a Map for each parent, and never change a node that they gave out', () => {
    const names = fc.constantFrom(
      '',
      'a',
      'b',
      'ab',
      'é',
      'ǩ',
      '€'.repeat(60),
      'x'.repeat(16_383),
      'y'.repeat(140_000),
    );
    const step = fc.record({
      act: fc.constantFrom('add', 'replace', 'delete'),
      family: fc.nat(1),
      name: names,
      bytes: fc.constantFrom(0, 3, 200, 4096, 4097),
      version: fc.nat(1),
    });
    fc.assert(
      fc.property(fc.array(step, LONG), (steps) => {
        const store = new ChildStore(KEY);
        const families = [0, 1].map(() => ({
          real: new Children(store, nodeOf(0)),
          model: new Map<string, DataNode>(),
        }));
        const given = steps.map(({ act, family, name, bytes, version }, zxid) => {
          const { real, model } = families[family] ?? assert.fail();
          const before = [real.get(name), model.get(name)];
          const node = nodeOf(zxid, bytes, version);
          const isDone = model.has(name) !== (act === 'add');
          assert.equal(real[act](name, node), isDone);
          if (act === 'delete') model.delete(name);
          else if (isDone) model.set(name, node);
          assert.deepEqual([real.size, real.names()], [model.size, [...model.keys()]]);
          const children = [...model.keys()];
          const { encoded, characters } = real.listing();
          assert.ok(encoded.equals(GetChildrenResponse.encode({ children })));
          assert.equal(characters, children.join('').length);
          return before;
        });
        for (const [real, model] of given) assert.deepEqual(real, model);
      }),
      { numRuns: sweepSize(25, 4) },
    );
  });

  it('are distinguished where their hashes are the same, which another key ends', () => {
    const text = new Span(Buffer.alloc(64));
    const [key, otherKey] = [new Span(KEY).view, new Span(Buffer.from('some kex')).view];
    const hashOf = (name: string, by = key): number => keyedHash(by, 1, text.encode(name));
    const seen = new Map<number, string>();
    let name = '1000000';
    for (; !seen.has(hashOf(name)); name = `${Number(name) + 1}`) seen.set(hashOf(name), name);
    const twin = seen.get(hashOf(name)) ?? assert.fail();
    const children = new Children(new ChildStore(KEY), nodeOf(0));
    assert.ok(children.add(name, nodeOf(1)) && children.add(twin, nodeOf(2)));
    assert.deepEqual([children.get(name), children.get(twin)], [nodeOf(1), nodeOf(2)]);
    assert.notEqual(hashOf(name, otherKey), hashOf(twin, otherKey));
  });

  it('show a cursor each one that has been there since it began, once', () => {
    fc.assert(
      fc.property(fc.array(fc.array(fc.nat(11), { maxLength: 4 }), { minLength: 13 }), (turns) => {
        const children = new Children(new ChildStore(KEY), nodeOf(0));
        let ahead = Array.from({ length: 12 }, (_, i) => `${i}`);
        for (const name of ahead) children.add(name, nodeOf(1));
        const cursor = children.cursor();
        for (const toggled of turns) {
          const id = children.advance(cursor);
          assert.equal(id === NONE ? undefined : children.nameOf(id).decode(), ahead.shift());
          for (const name of toggled.map(String)) if (!children.delete(name)) children.add(name, nodeOf(2));
          ahead = ahead.filter((name) => !toggled.includes(Number(name)));
        }
      }),
    );
  });
});
