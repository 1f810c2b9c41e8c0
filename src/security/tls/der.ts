/**
 * ASN.1 for certificates and stores. Its library is slow to load, so import modules that use this file
 * lazily.
 */
import { type AsnType, fromBER, ObjectIdentifier } from 'asn1js';
import { MalformedError } from '../../base/malformed-error.ts';

export const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  null: 0x05,
  oid: 0x06,
  utf8: 0x0c,
  printable: 0x13,
  teletex: 0x14,
  ia5: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  general: 0x1b,
  bmp: 0x1e,
  sequence: 0x30,
  set: 0x31,
  /** Add the context-specific tag number to these. */
  implicit: 0x80,
  explicit: 0xa0,
} as const;

const CONSTRUCTED = 0x20;
const LIMITS = { maxDepth: 32, maxNodes: 100_000, parseEmbedded: false, copyInput: false };

/** One ASN.1 element. Accessors throw {@link MalformedError} if it has another type. */
export class Der {
  private readonly block: AsnType;

  private constructor(block: AsnType) {
    this.block = block;
  }

  /** Also accepts BER, which Windows and Bouncy Castle write in stores. */
  static parse(bytes: Uint8Array): Der {
    let parsed: ReturnType<typeof fromBER>;
    try {
      parsed = fromBER(bytes, LIMITS);
    } catch (cause) {
      // The library throws on some strings and times.
      throw new MalformedError('invalid ASN.1', { cause });
    }
    if (parsed.offset < 0 || parsed.offset > bytes.length)
      throw new MalformedError('invalid or truncated ASN.1');
    return new Der(parsed.result);
  }

  /** The whole encoding, including tag and length. */
  get bytes(): Buffer {
    const view = this.block.valueBeforeDecodeView;
    return Buffer.from(view.buffer, view.byteOffset, view.length);
  }

  get tag(): number {
    return this.block.valueBeforeDecodeView[0] ?? 0;
  }

  get content(): Buffer {
    return this.bytes.subarray(this.block.idBlock.blockLength + this.block.lenBlock.blockLength);
  }

  get items(): Der[] {
    const { value } = this.block.valueBlock as { value?: unknown };
    if ((this.tag & CONSTRUCTED) === 0 || !Array.isArray(value)) throw this.isNo('structure');
    return (value as AsnType[]).map((block) => new Der(block));
  }

  at(index: number): Der {
    const item = this.items[index];
    if (item === undefined) throw new MalformedError('an ASN.1 structure lacks an element');
    return item;
  }

  /** The bytes of a primitive or constructed OCTET STRING, with any tag. */
  get octets(): Buffer {
    return (this.tag & CONSTRUCTED) === 0
      ? this.content
      : Buffer.concat(this.items.map((item) => item.octets));
  }

  get oid(): string {
    if (!(this.block instanceof ObjectIdentifier)) throw this.isNo('object identifier');
    return this.block.getValue();
  }

  /** An INTEGER that is not negative. */
  get count(): number {
    const { content } = this;
    const fits = this.tag === TAG.integer && content.length > 0 && content.length <= 6;
    if (!fits || content.readInt8(0) < 0) throw this.isNo('count');
    return content.readUIntBE(0, content.length);
  }

  private isNo(what: string): MalformedError {
    return new MalformedError(`an ASN.1 element with tag ${this.tag} is not a valid ${what}`);
  }
}

export function element(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const digits = digitsOf(content.length);
  const length = content.length < 0x80 ? [content.length] : [0x80 | digits.length, ...digits];
  return Buffer.concat([Buffer.of(tag, ...length), content]);
}

function digitsOf(value: number): number[] {
  return value < 256 ? [value] : [...digitsOf(value >>> 8), value & 0xff];
}

export const sequence = (...parts: readonly Uint8Array[]): Buffer => element(TAG.sequence, ...parts);
export const octets = (bytes: Uint8Array): Buffer => element(TAG.octets, bytes);
export const oid = (value: string): Buffer => Buffer.from(new ObjectIdentifier({ value }).toBER());

export function integer(value: number): Buffer {
  const digits = digitsOf(value);
  return element(TAG.integer, Buffer.from((digits[0] ?? 0) < 0x80 ? digits : [0, ...digits]));
}
