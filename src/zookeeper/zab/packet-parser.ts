import { ByteReader } from '../../base/byte-reader.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { otherProtocolHint } from '../../base/other-protocol.ts';
import { QuorumPacket } from '../../wire/zookeeper/quorum.ts';

const TYPE_AND_ZXID_BYTES = 12;
const LENGTH_BYTES = 4;
/** Upper bound on the number of identities of one client. */
const MAX_IDENTITIES = 1024;

/**
 * Splits a byte stream into quorum packets. They have no length prefix, so each is measured field by field.
 * The tree after a SNAP is not a packet: {@link takeRest} returns those bytes.
 */
export class PacketParser {
  private readonly maxDataBytes: number;
  private chunks: Buffer[] = [];
  private size = 0;
  /** Minimum number of buffered bytes before the next packet can be complete. */
  private wanted = TYPE_AND_ZXID_BYTES;

  /** `maxDataBytes` bounds the data of one packet, and each string in it. */
  constructor(maxDataBytes: number) {
    this.maxDataBytes = maxDataBytes;
  }

  push(bytes: Buffer): void {
    this.chunks.push(bytes);
    this.size += bytes.length;
  }

  /**
   * The next packet, as a view of the received bytes; undefined until it is complete. Throws MalformedError.
   */
  next(): QuorumPacket | undefined {
    if (this.size < this.wanted) return undefined;
    const front = this.front();
    const length = this.measure(front);
    if (length > front.length) {
      this.wanted = length;
      return undefined;
    }
    this.wanted = TYPE_AND_ZXID_BYTES;
    const packet = QuorumPacket.read(new ByteReader(front, 0, length));
    this.chunks = length === front.length ? [] : [front.subarray(length)];
    this.size -= length;
    return packet;
  }

  /** Returns the unparsed bytes and resets the parser. */
  takeRest(): Buffer {
    const rest = this.front();
    this.chunks = [];
    this.size = 0;
    this.wanted = TYPE_AND_ZXID_BYTES;
    return rest;
  }

  private front(): Buffer {
    const [first] = this.chunks;
    if (first !== undefined && this.chunks.length === 1) return first;
    const joined = Buffer.concat(this.chunks);
    this.chunks = [joined];
    return joined;
  }

  /**
   * Returns the length of the first packet or, if that is not known yet, the number of bytes needed to
   * continue.
   */
  private measure(bytes: Buffer): number {
    let end = TYPE_AND_ZXID_BYTES + LENGTH_BYTES;
    if (bytes.length < end) return end;
    end += this.lengthAt(bytes, end - LENGTH_BYTES, this.maxDataBytes) + LENGTH_BYTES;
    if (bytes.length < end) return end;
    const identities = this.lengthAt(bytes, end - LENGTH_BYTES, MAX_IDENTITIES);
    // Two strings each: scheme and id.
    for (let i = 0; i < identities * 2; i++) {
      end += LENGTH_BYTES;
      if (bytes.length < end) return end;
      end += this.lengthAt(bytes, end - LENGTH_BYTES, this.maxDataBytes);
    }
    return end;
  }

  /** Reads the length of a buffer, string or vector; 0 for null. */
  private lengthAt(bytes: Buffer, offset: number, limit: number): number {
    const length = bytes.readInt32BE(offset);
    if (length < -1 || length > limit) {
      throw new MalformedError(
        `invalid length ${length}, the maximum is ${limit}${otherProtocolHint(bytes.readInt32BE(0))}`,
      );
    }
    return Math.max(length, 0);
  }
}
