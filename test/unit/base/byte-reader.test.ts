import assert from 'node:assert/strict';
import { extname } from 'node:path';
import { it } from 'node:test';
import type { ByteReader } from '../../../src/base/byte-reader.ts';

const MODULE = new URL(`../../../src/base/byte-reader${extname(import.meta.url)}`, import.meta.url);

for (const [name, species, subarrayCalls] of [
  ["Node's view class", Reflect.get(Buffer, Symbol.species), 0],
  ['the deprecated Buffer constructor', Buffer, 1],
  ['Uint8Array', Uint8Array, 1],
  ['missing', undefined, 1],
] as const) {
  it(`ByteReader returns a view of its source if the species of Buffer is ${name}`, async (t) => {
    const original = Object.getOwnPropertyDescriptor(Buffer, Symbol.species);
    assert.ok(original);
    t.after(() => Object.defineProperty(Buffer, Symbol.species, original));
    Object.defineProperty(Buffer, Symbol.species, { value: species });
    // The query loads the module again.
    const loaded: { ByteReader: typeof ByteReader } = await import(`${MODULE}?${encodeURIComponent(name)}`);
    const source = Buffer.from('abcd');
    const subarray = t.mock.method(source, 'subarray');
    const reader = new loaded.ByteReader(source);
    reader.int8();
    const view = reader.bytes(2);
    source.write('ABCD');
    assert.deepEqual(view, Buffer.from('BC'));
    assert.equal(subarray.mock.callCount(), subarrayCalls);
  });
}
