import { ByteReader } from '../../base/byte-reader.ts';
import { ByteWriter } from '../../base/byte-writer.ts';
import type { FieldType } from './types.ts';

/** Fields in wire order. */
export type Fields = Readonly<Record<string, FieldType<unknown>>>;

type ValueOf<F extends Fields> = { [K in keyof F]: F[K] extends FieldType<infer T> ? T : never };

/** The values of a record: `Infer<typeof Stat>`. */
export type Infer<R> = R extends JuteRecord<infer F> ? ValueOf<F> : never;

/** A jute record. It is both a field type, so that records can nest, and a codec for whole buffers. */
export interface JuteRecord<F extends Fields> extends FieldType<ValueOf<F>> {
  readonly fields: F;
  /** Decodes from the front of `bytes`; what follows the record is ignored, as Apache does. */
  decode(bytes: Buffer): ValueOf<F>;
  encode(value: ValueOf<F>): Buffer;
}

/**
 * Defines a record once for both directions. The codec is compiled when it is first used: straight-line code
 * that calls each field's reader gives every value of a record the same hidden class and leaves the engine
 * free to inline, which a loop over field names does not.
 */
export function record<F extends Fields>(name: string, fields: F): JuteRecord<F> {
  let codec: Codec<ValueOf<F>> | undefined;
  const compiled = (): Codec<ValueOf<F>> => {
    if (codec === undefined) {
      codec = compile<ValueOf<F>>(name, fields);
      // Later calls skip the functions below, which all records share and the engine therefore cannot inline.
      Object.assign(type, codec);
    }
    return codec;
  };
  const minBytes = Object.values(fields).reduce((sum, field) => sum + field.minBytes, 0);
  const type: JuteRecord<F> = {
    name,
    fields,
    minBytes,
    read: (reader) => compiled().read(reader),
    write: (writer, value) => compiled().write(writer, value),
    decode: (bytes) => compiled().read(new ByteReader(bytes)),
    encode(value) {
      const writer = new ByteWriter();
      compiled().write(writer, value);
      return writer.toBuffer();
    },
  };
  return type;
}

interface Codec<T> {
  read(reader: ByteReader): T;
  write(writer: ByteWriter, value: T): void;
}

/** Field names come only from this source tree, but are quoted anyway. */
function compile<T>(recordName: string, fields: Fields): Codec<T> {
  const names = Object.keys(fields).map((name) => JSON.stringify(name));
  const types = Object.values(fields);
  const parameters = types.map((_, i) => `t${i}`);
  const reads = names.map((name, i) => `${name}: t${i}.read(reader)`);
  const writes = names.map((name, i) => `t${i}.write(writer, value[${name}]);`);
  // Without the name, records with the same field names would share their compiled code and type feedback.
  const body = `// ${recordName}
  return {
    read(reader) { return { ${reads.join(', ')} }; },
    write(writer, value) { ${writes.join(' ')} },
  };`;
  return new Function(...parameters, body)(...types) as Codec<T>;
}
