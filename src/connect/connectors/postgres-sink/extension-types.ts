import { entriesOf } from '../../converters/values.ts';
import { DataError } from '../../core/errors.ts';

/** The types of pgvector and PostGIS for Debezium's schemas. Not halfvec, which would round 32-bit floats. */
export const EXTENSION_TYPES: ReadonlyMap<string | undefined, string> = new Map([
  ['io.debezium.data.FloatVector', 'vector'],
  ['io.debezium.data.DoubleVector', 'vector'],
  ['io.debezium.data.SparseDoubleVector', 'sparsevec'],
  ['io.debezium.data.geometry.Geometry', 'geometry'],
  ['io.debezium.data.geometry.Geography', 'geography'],
]);

function sparseText({ dimensions, vector }: { dimensions?: unknown; vector?: unknown }): string {
  if (typeof vector !== 'object' || vector === null)
    throw new DataError('a sparse vector needs the fields dimensions and vector');
  // JSON without schemas has a map with numeric keys as a list of pairs.
  const pairs: readonly (readonly unknown[])[] = Array.isArray(vector) ? vector : entriesOf(vector);
  return `{${pairs.map(([index, value]) => `${index}:${value}`).join(',')}}/${dimensions}`;
}

const HAS_SRID = 0x2000_0000;

/** PostGIS parses hexadecimal well-known binary: a byte order, a type, an SRID if the type has that flag, and the coordinates. */
function geometryText({ wkb, srid }: { wkb?: unknown; srid?: unknown }): string | undefined {
  const bytes = typeof wkb === 'string' ? Buffer.from(wkb, 'base64') : wkb;
  if (!Buffer.isBuffer(bytes)) return undefined;
  if (bytes.length < 5) throw new DataError('the field wkb is not well-known binary');
  const isLittleEndian = bytes[0] === 1;
  const type = isLittleEndian ? bytes.readInt32LE(1) : bytes.readInt32BE(1);
  if (!srid || type & HAS_SRID) return bytes.toString('hex');
  const header = Buffer.alloc(8);
  header.writeInt32BE(type | HAS_SRID);
  header.writeInt32BE(Number(srid), 4);
  if (isLittleEndian) header.swap32();
  return Buffer.concat([bytes.subarray(0, 1), header, bytes.subarray(5)]).toString('hex');
}

/** Returns undefined unless the column has a type of pgvector or PostGIS, and the value has Debezium's form for it. */
export function extensionText(value: unknown, type: string): string | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  if (type === 'vector' || type === 'halfvec')
    return Array.isArray(value) ? `[${value.join(',')}]` : undefined;
  if (type === 'sparsevec') return sparseText(value);
  return type === 'geometry' || type === 'geography' ? geometryText(value) : undefined;
}
