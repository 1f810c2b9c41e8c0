import type { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';
import { Budget, type Compile } from '../common/format.ts';
import { AvroReader } from './avro-reader.ts';
import { type AvroType, parseAvro } from './avro-types.ts';
import { AvroWriter, type Form } from './avro-writer.ts';
import { parseExactly } from './exact-json.ts';

export const compileAvro: Compile = (text, referred, maxValues) => {
  const parsed = parseAvro(text, referred);
  const name = parsed.name === parsed.kind ? undefined : parsed.name;
  const budget = new Budget(maxValues);
  // Confluent's serializers write a top-level `bytes` value without a length prefix.
  const typeFor = (size: number): AvroType =>
    parsed.kind === 'bytes' ? { kind: 'fixed', name: 'bytes', size } : parsed;
  const read = (reader: ByteReader, isJson: boolean): unknown => {
    budget.renew();
    const value = new AvroReader(reader, budget, isJson).read(typeFor(reader.remaining));
    if (reader.remaining > 0) throw new Error(`${reader.remaining} bytes are left after its end`);
    return value;
  };
  const write = (writer: ByteWriter, value: unknown, form: Form): void => {
    budget.renew();
    const size = typeof value === 'string' || value instanceof Uint8Array ? value.length : 0;
    new AvroWriter(writer, budget).write(typeFor(size), value, form);
  };
  return {
    names: name === undefined ? [] : [name],
    read: (reader) => ({ name, value: read(reader, false) }),
    readJson: (reader) => ({ name, json: JSON.stringify(read(reader, true)) }),
    write: (writer, value) => write(writer, value, 'value'),
    writeJson: (writer, json) => write(writer, parseExactly(json), 'json'),
  };
};
