import { isUtf8 } from 'node:buffer';
import { errorMessage } from '../../base/error-message.ts';
import { javaDoubleText } from '../../base/java-double.ts';
import { javaFloatText } from '../common/decimals.ts';
import type { FormatChoice, RecordFormat } from '../common/record-formats.ts';

/** Throws if the bytes do not fit. */
type ToJson = (bytes: Buffer) => string;

interface DecodedAs {
  readonly type: RecordFormat;
  readonly json: string;
}

export interface ChosenDecoder {
  readonly format: RecordFormat;
  /** Returns the JSON of a key or value, or a string that explains why its bytes do not fit the format. */
  decode(bytes: Buffer): DecodedAs | string;
}

const MAX_BYTES = 16 * 1024 * 1024;
const UUID_TEXT = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

function fixed(size: number, read: (bytes: Buffer) => number | bigint | string): ToJson {
  return (bytes) => {
    if (bytes.length !== size) throw new Error(`the size is ${bytes.length}, not ${size} bytes`);
    const text = `${read(bytes)}`;
    // JSON has no NaN or Infinity.
    return /\d$/.test(text) ? text : `"${text}"`;
  };
}

/** Java's `UUIDSerializer` writes the text, and most others write the 16 bytes. */
function uuid(bytes: Buffer): string {
  if (bytes.length === 16)
    return `"${bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}"`;
  if (bytes.length === 36 && UUID_TEXT.test(`${bytes}`)) return `"${bytes}"`.toLowerCase();
  throw new Error('it is neither 16 bytes nor the text of a UUID');
}

/** Numbers are big-endian, as Kafka's serializers write them. */
const SIMPLE: Readonly<Record<Exclude<RecordFormat, 'msgpack' | 'proto'>, ToJson>> = {
  text(bytes) {
    if (!isUtf8(bytes)) throw new Error('it is not valid UTF-8');
    return JSON.stringify(bytes.toString());
  },
  hex: (bytes) => `"${bytes.toString('hex')}"`,
  int16: fixed(2, (bytes) => bytes.readInt16BE()),
  int32: fixed(4, (bytes) => bytes.readInt32BE()),
  int64: fixed(8, (bytes) => bytes.readBigInt64BE()),
  uint32: fixed(4, (bytes) => bytes.readUInt32BE()),
  uint64: fixed(8, (bytes) => bytes.readBigUInt64BE()),
  float32: fixed(4, (bytes) => javaFloatText(bytes.readFloatBE())),
  float64: fixed(8, (bytes) => javaDoubleText(bytes.readDoubleBE())),
  uuid,
};

async function load({ name, proto = '', message }: FormatChoice): Promise<ToJson> {
  if (name === 'msgpack') return (await import('./message-pack.ts')).messagePackJson;
  if (name === 'proto')
    return (await import('../protobuf/plain-message.ts')).plainMessageDecoder(proto, message);
  return SIMPLE[name];
}

/** Loads a library only for the format that needs it. Rejects if a `.proto` file or its message cannot be used. */
export async function chosenDecoder(choice: FormatChoice): Promise<ChosenDecoder> {
  const toJson = await load(choice);
  const decode = (bytes: Buffer): DecodedAs | string => {
    if (bytes.length > MAX_BYTES) return `too large to decode: the limit is ${MAX_BYTES} bytes`;
    try {
      return { type: choice.name, json: toJson(bytes) };
    } catch (error) {
      return `does not fit ${choice.name}: ${errorMessage(error)}`;
    }
  };
  return { format: choice.name, decode };
}
