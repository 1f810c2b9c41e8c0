/** The types of pgvector and PostGIS, with Debezium's schemas. */
import type { TypeMapping } from '../settings/type-mapping.ts';

const MAX_INT16 = 32_767;
/** In the type word of extended well-known binary, this bit says that an SRID follows. */
const HAS_SRID = 0x2000_0000;

function vector(name: string, type: 'float32' | 'float64'): TypeMapping {
  return {
    schema: { type: 'array', name: `io.debezium.data.${name}`, version: 1, items: { type } },
    parse: (text) => (text === '[]' ? [] : text.slice(1, -1).split(',').map(Number)),
    zero: '[]',
  };
}

const SPARSE_VECTOR: TypeMapping = {
  schema: {
    type: 'struct',
    name: 'io.debezium.data.SparseDoubleVector',
    version: 1,
    doc: 'Sparse double vector',
    fields: [
      { name: 'dimensions', schema: { type: 'int16' } },
      { name: 'vector', schema: { type: 'map', keys: { type: 'int16' }, values: { type: 'float64' } } },
    ],
  },
  parse(text) {
    const dimensions = Number(text.slice(text.lastIndexOf('/') + 1));
    if (dimensions > MAX_INT16)
      throw new Error(`the schema allows ${MAX_INT16} dimensions; set include.unknown.datatypes=true`);
    const entries = [...text.matchAll(/(\d+):([^,}]+)/g)];
    return { dimensions, vector: new Map(entries.map(([, index, value]) => [Number(index), Number(value)])) };
  },
  zero: '{}/0',
};

function geometry(name: string): TypeMapping {
  return {
    schema: {
      type: 'struct',
      name: `io.debezium.data.geometry.${name}`,
      version: 1,
      doc: name,
      fields: [
        { name: 'wkb', schema: { type: 'bytes' } },
        { name: 'srid', schema: { type: 'int32', optional: true } },
      ],
    },
    parse(text) {
      const wkb = Buffer.from(text, 'hex');
      const word = (at: number): number => (wkb[0] === 0 ? wkb.readInt32BE(at) : wkb.readInt32LE(at));
      return { wkb, srid: word(1) & HAS_SRID ? word(5) : null };
    },
    // GEOMETRYCOLLECTION EMPTY
    zero: '010700000000000000',
  };
}

export const EXTENSION_TYPES: ReadonlyMap<string, TypeMapping> = new Map([
  ['vector', vector('DoubleVector', 'float64')],
  ['halfvec', vector('FloatVector', 'float32')],
  ['sparsevec', SPARSE_VECTOR],
  // PostGIS separates the elements of an array with colons.
  ['geometry', { ...geometry('Geometry'), delimiter: ':' }],
  ['geography', { ...geometry('Geography'), delimiter: ':' }],
]);
