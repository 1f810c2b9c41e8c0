import { constants, deflateRawSync } from 'node:zlib';
import { crc32 } from '@node-rs/crc32';
import { BATCH_OVERHEAD, BatchField, Compression, LOG_OVERHEAD, RecordBatch } from './batch.ts';
import { decompressInPieces } from './compression.ts';
import { lz4Block, lz4FrameHeader } from './lz4-frame.ts';
import { packedBody } from './records.ts';
import { compressXerial } from './xerial-snappy.ts';

/** Not zstd: its library packs whole frames only, and not every client reads on behind the first frame of a batch. */
export type BlockwiseCodec = 'gzip' | 'snappy' | 'lz4';

export interface RepackOptions {
  readonly codec: BlockwiseCodec;
  readonly level: number | undefined;
  readonly unpackedLimitBytes: number;
  readonly packedLimitBytes: number;
}

/** Makes one stream of its codec, block by block. */
interface Packer {
  readonly head: Buffer;
  pack(block: Buffer): Buffer;
  end(): Buffer;
}

const BLOCK_BYTES = 64 * 1024;
const GZIP_HEADER = Buffer.from('1f8b08000000000000ff', 'hex');
const GZIP_WINDOW_BYTES = 32 * 1024;
/** About as many bytes are unpacked and packed again in a microsecond; what a piece takes besides. */
const BYTES_PER_US = 30;
const PIECE_US = 20;
const NOTHING = Buffer.alloc(0);

/**
 * A magic 2 batch with the same records in another codec; undefined when it gets too large. Takes many steps, each of which
 * yields how many microseconds it took, about, and no memory for what is unpacked. Throws the errors of `compression.ts`.
 */
export function* repack(
  batch: RecordBatch,
  options: RepackOptions,
): Generator<number, RecordBatch | undefined> {
  const packer = packerOf(options);
  const parts = [batch.buffer.subarray(batch.start, batch.start + BATCH_OVERHEAD), packer.head];
  const block = Buffer.allocUnsafe(BLOCK_BYTES);
  let filled = 0;
  let packedBytes = 0;
  for (const piece of decompressInPieces(
    batch.compression,
    packedBody(batch),
    2,
    options.unpackedLimitBytes,
  )) {
    for (let at = 0; at < piece.length; ) {
      const count = piece.copy(block, filled, at);
      at += count;
      filled = (filled + count) % BLOCK_BYTES;
      if (filled > 0) break;
      const packed = packer.pack(block);
      parts.push(packed);
      packedBytes += packed.length;
    }
    if (packedBytes > options.packedLimitBytes) return undefined;
    yield PIECE_US + piece.length / BYTES_PER_US;
  }
  if (filled > 0) parts.push(packer.pack(block.subarray(0, filled)));
  const bytes = Buffer.concat([...parts, packer.end()]);
  if (bytes.length > options.packedLimitBytes) return undefined;
  const otherAttributes = bytes.readInt16BE(BatchField.attributes) & ~Compression[batch.compression];
  bytes.writeInt16BE(otherAttributes | Compression[options.codec], BatchField.attributes);
  bytes.writeInt32BE(bytes.length - LOG_OVERHEAD, BatchField.length);
  const repacked = new RecordBatch(bytes, 0, bytes.length, 2);
  repacked.updateCrc();
  return repacked;
}

function packerOf({ codec, level }: RepackOptions): Packer {
  if (codec === 'gzip') return gzipPacker(level ?? constants.Z_DEFAULT_COMPRESSION);
  if (codec === 'lz4') return { head: lz4FrameHeader(), pack: lz4Block, end: () => Buffer.alloc(4) };
  const head = compressXerial(NOTHING);
  return { head, pack: (block) => compressXerial(block).subarray(head.length), end: () => NOTHING };
}

/** A single member: each block ends on a whole byte without ending the stream, and may refer to the one before. */
function gzipPacker(level: number): Packer {
  let dictionary = NOTHING;
  let checksum = 0;
  let length = 0;
  return {
    head: GZIP_HEADER,
    pack(block) {
      const packed = deflateRawSync(block, { level, dictionary, finishFlush: constants.Z_SYNC_FLUSH });
      dictionary = Buffer.from(block.subarray(-GZIP_WINDOW_BYTES));
      checksum = crc32(block, checksum);
      length += block.length;
      // A copy: a few bytes would keep all of zlib's buffer.
      return Buffer.from(packed);
    },
    end() {
      const trailer = Buffer.alloc(8);
      trailer.writeUInt32LE(checksum);
      trailer.writeUInt32LE(length % 2 ** 32, 4);
      return Buffer.concat([deflateRawSync(NOTHING), trailer]);
    },
  };
}
