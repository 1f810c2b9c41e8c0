import { javaDoubleText } from '../../../base/java-double.ts';
import { isErrorOf } from '../../../base/realm.ts';
import { javaFloatText } from '../../../formats/common/decimals.ts';
import { JavaError } from '../../java/java-error.ts';

/**
 * Deserializes bytes and formats the value like Java's `toString`. Throws {@link JavaError} for invalid
 * bytes.
 */
export type TextOfBytes = (bytes: Buffer) => string;

/** Creates a key or value deserializer from its properties. */
type Factory = (properties: ReadonlyMap<string, string>, isKey: boolean) => TextOfBytes;

function serializationError(message: string): JavaError {
  return new JavaError('org.apache.kafka.common.errors.SerializationException', message);
}

function fixed(size: number, deserializer: string, text: TextOfBytes): Factory {
  return () => (bytes) => {
    if (bytes.length === size) return text(bytes);
    throw serializationError(`Size of data received by ${deserializer} is not ${size}`);
  };
}

function booleanText(bytes: Buffer): string {
  const [byte] = bytes;
  if (byte === 1) return 'true';
  if (byte === 0) return 'false';
  throw serializationError(`Unexpected byte received by BooleanDeserializer: ${bytes.readInt8()}`);
}

/** Like `Bytes.toString`: printable ASCII is kept, and other bytes are hex-escaped. */
function escapedText(bytes: Buffer): string {
  const texts = Array.from(bytes, (byte) =>
    byte >= 0x20 && byte <= 0x7e && byte !== 0x5c
      ? String.fromCharCode(byte)
      : `\\x${byte.toString(16).toUpperCase().padStart(2, '0')}`,
  );
  return texts.join('');
}

function uuidText(bytes: Buffer): string {
  const text = bytes.toString('utf8');
  const parts = text.split('-');
  if (parts.length !== 5 || !parts.every((part) => /^[0-9a-fA-F]{1,16}$/.test(part))) {
    throw serializationError('Error parsing data into UUID');
  }
  // UUID.fromString takes the low digits of each part.
  return [8, 4, 4, 4, 12]
    .map((width, index) => (parts[index] ?? '').toLowerCase().padStart(width, '0').slice(-width))
    .join('-');
}

const stringDeserializer: Factory = (properties, isKey) => {
  const name =
    properties.get(`${isKey ? 'key' : 'value'}.deserializer.encoding`) ??
    properties.get('deserializer.encoding') ??
    'utf-8';
  const decoder = decoderOf(name);
  return (bytes) => decoder.decode(bytes);
};

function decoderOf(encoding: string) {
  try {
    return new TextDecoder(encoding, { ignoreBOM: true });
  } catch (error) {
    if (isErrorOf(error, RangeError)) throw serializationError(`Unsupported encoding ${encoding}`);
    throw error;
  }
}

/** The deserializers in `org.apache.kafka.common.serialization`, except for ListDeserializer. */
const DESERIALIZERS: Readonly<Record<string, Factory>> = {
  BooleanDeserializer: fixed(1, 'BooleanDeserializer', booleanText),
  // Printed as UTF-8. Java prints only the array's identity hash.
  ByteArrayDeserializer: () => (bytes) => bytes.toString('utf8'),
  ByteBufferDeserializer: () => (bytes) => {
    const size = bytes.length;
    return `java.nio.HeapByteBuffer[pos=0 lim=${size} cap=${size}]`;
  },
  BytesDeserializer: () => escapedText,
  DoubleDeserializer: fixed(8, 'Deserializer', (bytes) => javaDoubleText(bytes.readDoubleBE())),
  FloatDeserializer: fixed(4, 'Deserializer', (bytes) => javaFloatText(bytes.readFloatBE())),
  IntegerDeserializer: fixed(4, 'IntegerDeserializer', (bytes) => String(bytes.readInt32BE())),
  LongDeserializer: fixed(8, 'LongDeserializer', (bytes) => String(bytes.readBigInt64BE())),
  ShortDeserializer: fixed(2, 'ShortDeserializer', (bytes) => String(bytes.readInt16BE())),
  StringDeserializer: stringDeserializer,
  UUIDDeserializer: () => uuidText,
  VoidDeserializer: () => () => {
    throw new JavaError('java.lang.IllegalArgumentException', 'Data should be null for a VoidDeserializer.');
  },
};

const PACKAGE = 'org.apache.kafka.common.serialization.';

/** Returns the deserializer for a Java class name. Throws {@link JavaError} for an unknown class. */
export function javaDeserializer(
  className: string,
  properties: ReadonlyMap<string, string>,
  isKey: boolean,
): TextOfBytes {
  const name = className.startsWith(PACKAGE) ? className.slice(PACKAGE.length) : '';
  const factory = Object.hasOwn(DESERIALIZERS, name) ? DESERIALIZERS[name] : undefined;
  if (factory === undefined) throw new JavaError('java.lang.ClassNotFoundException', className);
  return factory(properties, isKey);
}
