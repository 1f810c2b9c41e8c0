import { gzipSync } from 'node:zlib';
import { xxh32 } from '../../../src/wire/kafka/compression/xxh32.ts';
import { BlockType, blockHeader } from '../../../src/wire/kafka/compression/zstd-frame.ts';
import {
  BATCH_OVERHEAD,
  BatchField,
  Compression,
  type CompressionName,
  LOG_OVERHEAD,
  RecordBatch,
} from '../../../src/wire/kafka/records/batch.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { compress } from '../../../src/wire/kafka/records/compression.ts';

type Part = Buffer | string;
type Encoder = (body: Buffer) => Part[];

const join = (parts: Part[]): Buffer =>
  Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part, 'hex') : part)));

/** A transactional batch of one record. Its body has only zeros after {@link HEAD_BYTES}. */
export function framedBatch(codec: CompressionName, valueBytes: number, encode: Encoder): Buffer {
  const plain = buildBatch([{ timestamp: 1000, key: null, value: Buffer.alloc(valueBytes) }], {
    producerId: 7n,
    producerEpoch: 1,
    baseSequence: 3,
    transactional: true,
  });
  const bytes = join([plain.subarray(0, BATCH_OVERHEAD), ...encode(plain.subarray(BATCH_OVERHEAD))]);
  bytes.writeInt32BE(bytes.length - LOG_OVERHEAD, BatchField.length);
  bytes.writeInt16BE(bytes.readInt16BE(BatchField.attributes) | Compression[codec], BatchField.attributes);
  new RecordBatch(bytes, 0, bytes.length, 2).updateCrc();
  return bytes;
}

const HEAD_BYTES = 14;
/** The value size that makes the body 64 KiB. */
const FULL_LZ4_BLOCK = 65_525;
/** Decompressed in chunks. */
const LARGE = 3_000_000;
const LZ4 = '04224d18604082';
const LZ4_WITH_BLOCK_CHECKSUMS = '04224d187040ad';
const ZSTD = '28b52ffd';
const ZEROS = '00000000';

function lz4Block(parts: Part[], flags = 0): Buffer {
  const block = join([ZEROS, ...parts]);
  block.writeUInt32LE(flags + block.length - 4);
  return block;
}

const stored = (bytes: Buffer): Buffer => lz4Block([bytes], 0x8000_0000);

/** The head as literals and one match, then the sequences in `tail`, which yield `tailBytes` zeros. */
function endingIn(body: Buffer, tail: string, tailBytes: number): Buffer {
  const rest = body.length - HEAD_BYTES - tailBytes - 19;
  return lz4Block([
    'ef',
    body.subarray(0, HEAD_BYTES),
    '0100',
    Buffer.alloc(Math.floor(rest / 255), 255),
    Buffer.of(rest % 255),
    tail,
  ]);
}

/** So many blocks that the frame is decompressed in chunks. */
const singleBytes = (body: Buffer): Buffer[] => [...body].map((byte) => stored(Buffer.of(byte)));

function zstdBlocks(body: Buffer, blockBytes = 100_000): Buffer {
  const parts: Part[] = [blockHeader(BlockType.raw, HEAD_BYTES), body.subarray(0, HEAD_BYTES)];
  for (let left = body.length - HEAD_BYTES; left > 0; left -= blockBytes)
    parts.push(blockHeader(BlockType.repeated, Math.min(left, blockBytes), left <= blockBytes), '00');
  return join(parts);
}

/** A frame with a window of 1 KiB. It ends in compressed blocks that yield these numbers of zeros, each below 4,096. */
export function smallWindowFrame(body: Buffer, sizes: readonly number[]): Buffer {
  const head = body.subarray(0, body.length - sizes.reduce((sum, size) => sum + size));
  const blocks = sizes.flatMap((size, index) => [
    blockHeader(BlockType.compressed, 4, index === sizes.length - 1),
    // Repeated literals, and no sequences.
    Buffer.of(((size & 15) << 4) | 5, size >> 4, 0, 0),
  ]);
  return join([ZSTD, '0000', blockHeader(BlockType.raw, head.length), head, ...blocks]);
}

function withChecksum(block: Buffer): Buffer {
  const result = join([block, ZEROS]);
  result.writeUInt32LE(xxh32(block.subarray(4)), block.length);
  return result;
}

const halves = (codec: CompressionName, body: Buffer): Buffer[] =>
  [body.subarray(0, 50), body.subarray(50)].map((half) => compress(codec, half, 2));

type Frame = readonly [codec: CompressionName, feature: string, valueBytes: number, encode: Encoder];

/** Our decoders read these frames, but Java's refuse them or are not certain to read them. */
export const REBUILT_FRAMES: readonly Frame[] = [
  ['lz4', 'linked blocks', 100, (body) => ['04224d184040c0', stored(body), ZEROS]],
  ['lz4', 'a block that ends in a match', 100, (body) => [LZ4, endingIn(body, '00', 0), ZEROS]],
  ['lz4', 'four last literals', 100, (body) => [LZ4, endingIn(body, `40${ZEROS}`, 4), ZEROS]],
  [
    'lz4',
    'a late match in a full block',
    FULL_LZ4_BLOCK,
    (body) => [LZ4, endingIn(body, `00010050${ZEROS}00`, 9), ZEROS],
  ],
  ['lz4', 'a block without output', 300, (body) => [LZ4, lz4Block(['00']), ...singleBytes(body), ZEROS]],
  [
    'lz4',
    'wrong block checksums',
    300,
    (body) => [LZ4_WITH_BLOCK_CHECKSUMS, ...singleBytes(body).flatMap((block) => [block, ZEROS]), ZEROS],
  ],
  [
    'lz4',
    'block checksums and four last literals',
    100,
    (body) => [LZ4_WITH_BLOCK_CHECKSUMS, withChecksum(endingIn(body, `40${ZEROS}`, 4)), ZEROS],
  ],
  ['lz4', 'a missing content checksum', 300, (body) => ['04224d186440a7', ...singleBytes(body), ZEROS]],
  ['snappy', 'version 0', 100, (body) => [compress('snappy', body, 2).fill(0, 8, 16)]],
  ['snappy', 'two streams', 100, (body) => halves('snappy', body)],
  ['gzip', 'empty members', 100, (body) => [gzipSync('').toString('hex').repeat(3), gzipSync(body)]],
  ['gzip', 'two members', 100, (body) => halves('gzip', body)],
  ['zstd', 'a window of 256 MiB', 1000, (body) => [ZSTD, '0090', zstdBlocks(body, 1)]],
  ['zstd', 'a dictionary id', 1000, (body) => [ZSTD, '015807', zstdBlocks(body, 1)]],
  ['zstd', 'blocks larger than the window', LARGE, (body) => [ZSTD, '0000', zstdBlocks(body, 5000)]],
  [
    'zstd',
    'one compressed block of many that exceeds the window',
    4100,
    (body) => [smallWindowFrame(body, [1025, ...Array(300).fill(10)])],
  ],
  ['zstd', 'two frames', 100, (body) => halves('zstd', body)],
  ['zstd', 'a skippable frame', 100, (body) => ['502a4d18', ZEROS, compress('zstd', body, 2)]],
];

/** Damaged frames that are large enough to be decompressed in chunks. Release 6 stored them. */
export const REFUSED_FRAMES: readonly Frame[] = [
  [
    'gzip',
    'a wrong header checksum',
    200_000,
    (body) => ['1f8b08020000000000ff0000', gzipSync(body, { level: 0 }).subarray(10)],
  ],
  [
    'gzip',
    'a wrong header checksum after an extra field, a name and a comment',
    200_000,
    (body) => [
      '1f8b081e0000000000ff',
      '040041700000',
      '6100',
      '6200',
      '0000',
      gzipSync(body, { level: 0 }).subarray(10),
    ],
  ],
  ['zstd', 'a wrong checksum', LARGE, (body) => [ZSTD, '0458', zstdBlocks(body), ZEROS]],
];

/** Java reads these frames. */
export const KEPT_FRAMES: readonly Frame[] = [
  ['lz4', 'five last literals', 100, (body) => [LZ4, endingIn(body, `50${ZEROS}00`, 5), ZEROS]],
  [
    'lz4',
    'a match 12 bytes before the end of a full block',
    FULL_LZ4_BLOCK,
    (body) => [LZ4, endingIn(body, `03010050${ZEROS}00`, 12), ZEROS],
  ],
  ['lz4', 'bytes after the frame', 100, (body) => [LZ4, stored(body), ZEROS, LZ4]],
  [
    'lz4',
    'many block checksums',
    300,
    (body) => [LZ4_WITH_BLOCK_CHECKSUMS, ...singleBytes(body).map(withChecksum), ZEROS],
  ],
  [
    'zstd',
    'two compressed blocks that fill the window',
    2100,
    (body) => [smallWindowFrame(body, [1024, 1024])],
  ],
  [
    'zstd',
    'many compressed blocks that fill the window',
    307_300,
    (body) => [smallWindowFrame(body, Array(300).fill(1024))],
  ],
  ['snappy', 'no framing', 100, (body) => [compress('snappy', body, 2).subarray(20)]],
  ['zstd', 'a window of 128 MiB', 100, (body) => [ZSTD, '0088', zstdBlocks(body)]],
  ...(['gzip', 'snappy', 'lz4', 'zstd'] as const).flatMap((codec) =>
    [1, 100_000, LARGE, 2 * LARGE].map(
      (size): Frame => [
        codec,
        `an ordinary value of size ${size}`,
        size,
        (body) => [compress(codec, body, 2)],
      ],
    ),
  ),
];
