import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import fc from 'fast-check';
import {
  DecompressionError,
  DecompressionLimitError,
} from '../../../../../src/wire/kafka/compression/errors.ts';
import { lz4Addon } from '../../../../../src/wire/kafka/compression/lz4-block.ts';
import { lz4Block, lz4FrameHeader } from '../../../../../src/wire/kafka/compression/lz4-frame.ts';
import { compressSnappyBlock } from '../../../../../src/wire/kafka/compression/snappy-block.ts';
import { zlibHasZstd } from '../../../../../src/wire/kafka/compression/zstd.ts';
import { compress, decompress } from '../../../../../src/wire/kafka/records/compression.ts';
import { decompressBorrowed } from '../../../../../src/wire/kafka/records/decompress-borrowed.ts';

const CODECS = ['gzip', 'snappy', 'lz4', 'zstd'] as const;
type Codec = (typeof CODECS)[number];
const LIMIT = 2 ** 22;

const noise = (length: number) => createHash('shake128', { outputLength: length }).update('seed').digest();
const records = Buffer.from(
  Array.from({ length: 4000 }, (_, id) => `{"id":${id},"state":"paid","amount":${id % 97}}`).join(),
);
/** Runs of short patterns, which give literals and overlapping matches of many lengths. */
const runs = fc
  .array(
    fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 40, size: 'max' }), fc.integer({ min: 1, max: 200 })),
    {
      minLength: 1,
      maxLength: 20,
    },
  )
  .map((parts) => Buffer.concat(parts.map(([pattern, length]) => Buffer.alloc(length, pattern))));

/** LZ4 is written in blocks of 64 KiB, like a Java client's. */
function compressed(codec: Codec, bytes: Buffer): Buffer {
  if (codec !== 'lz4') return compress(codec, bytes, 2);
  const parts = [lz4FrameHeader(false)];
  for (let at = 0; at < bytes.length; at += 65_536) parts.push(lz4Block(bytes.subarray(at, at + 65_536)));
  return Buffer.concat([...parts, Buffer.alloc(4)]);
}

function borrowed(
  codec: Codec,
  bytes: Buffer,
  limit = LIMIT,
  expected: new (...args: never[]) => Error = DecompressionError,
): Buffer | undefined {
  try {
    return decompressBorrowed(codec, bytes, limit);
  } catch (error) {
    assert.ok(error instanceof expected, String(error));
    return undefined;
  }
}

for (const codec of CODECS) {
  test(`${codec}: typical batches are decompressed into the same memory`, () => {
    const memory = decompressBorrowed(codec, compressed(codec, noise(300_000)), LIMIT)?.buffer;
    const examples = [
      records,
      noise(70_000),
      Buffer.alloc(200_000),
      ...fc.sample(runs, { seed: 1, numRuns: 100 }),
    ];
    for (const bytes of examples) {
      const body = decompressBorrowed(codec, compressed(codec, bytes), LIMIT);
      assert.ok(body?.equals(bytes), `${bytes.length} bytes`);
      assert.ok(body?.buffer === memory);
    }
  });

  test(`${codec}: shared memory accepts only what the library accepts, and a damaged batch does not affect the next`, () => {
    const bytes = Buffer.concat([records.subarray(0, 300), noise(70), Buffer.alloc(300)]);
    const valid = compressed(codec, bytes);
    for (let at = 0; at < valid.length; at++) {
      const changed = [0, 0x03, 0xf0, 0xff].map((byte) => Buffer.from(valid).fill(byte, at, at + 1));
      for (const damaged of [
        valid.subarray(0, at),
        Buffer.concat([valid, valid.subarray(0, at)]),
        ...changed,
      ]) {
        const body = borrowed(codec, damaged)?.toString('latin1');
        if (body !== undefined)
          assert.equal(body, decompress(codec, damaged, 2).toString('latin1'), `byte ${at}`);
        assert.ok(borrowed(codec, valid)?.equals(bytes), `after byte ${at}`);
      }
    }
  });

  test(`${codec}: output above the limit or above the shared memory is not returned`, () => {
    const valid = compressed(codec, records);
    for (const [bytes, limit] of [
      [valid, records.length - 1],
      [compressed(codec, Buffer.alloc(2 ** 21 + 1)), LIMIT],
    ] as const) {
      assert.equal(borrowed(codec, bytes, limit, DecompressionLimitError), undefined);
      assert.ok(decompressBorrowed(codec, valid, records.length)?.equals(records));
    }
  });
}

test('lz4: an independent block may not refer to the block before it', () => {
  // A match of four bytes, six back, and then five literals.
  const second = Buffer.of(9, 0, 0, 0, 0x00, 6, 0, 0x50, 1, 2, 3, 4, 5);
  const frame = Buffer.concat([
    lz4FrameHeader(false),
    lz4Block(records.subarray(0, 500)),
    second,
    Buffer.alloc(4),
  ]);
  assert.equal(borrowed('lz4', frame), undefined);
});

test('lz4: a frame with a block without output is left to the addon', () => {
  const block = lz4Block(records.subarray(0, 500));
  for (const empty of [Buffer.of(1, 0, 0, 0, 0), Buffer.of(0, 0, 0, 0x80)])
    assert.equal(
      borrowed('lz4', Buffer.concat([lz4FrameHeader(false), block, empty, block, Buffer.alloc(4)])),
      undefined,
    );
});

test('lz4: a frame with block checksums is left to the addon, which verifies them', () => {
  const frame = lz4Addon.get()?.compressFrameSync(records.subarray(0, 500), { blockChecksums: true });
  assert.ok(frame !== undefined);
  assert.equal(borrowed('lz4', frame), undefined);
});

test('snappy: a block without framing is read, and a block may not refer to the block before it', () => {
  assert.ok(borrowed('snappy', compressSnappyBlock(records))?.equals(records));
  // A copy of four bytes, six back.
  const second = Buffer.of(0, 0, 0, 3, 4, 0x01, 6);
  assert.equal(borrowed('snappy', Buffer.concat([compressed('snappy', records), second])), undefined);
});

test('snappy: lengths and distances of four bytes are read whole', () => {
  const text = (...bytes: number[]) => borrowed('snappy', Buffer.from(bytes))?.toString();
  assert.equal(text(3, 0xfc, 0, 0, 0, 0, 0x21, 0x07, 1, 0, 0, 0), '!!!');
  assert.equal(text(3, 0x00, 0x21, 0x07, 1, 0, 0, 0x80), undefined);
  // In 32 bits, this length would be 0.
  assert.equal(text(1, 0xfc, 0xff, 0xff, 0xff, 0xff, 0x00, 0x21), undefined);
});

test('zstd: node:zlib does not keep a window above 8 MiB', { skip: !zlibHasZstd }, () => {
  // One raw block of one byte, in a frame without a content size.
  const frame = (windowLog: number) =>
    Buffer.of(0x28, 0xb5, 0x2f, 0xfd, 0, (windowLog - 10) << 3, 9, 0, 0, 0x21);
  assert.equal(String(borrowed('zstd', frame(23))), '!');
  assert.equal(borrowed('zstd', frame(24)), undefined);
});

test('lz4: the content size and checksum are verified in shared memory', () => {
  // From liblz4.
  const frame = Buffer.from(
    '04224d186c403700000000000000de0f0000005f766965772005001a50766965772000000000943d1a81',
    'hex',
  );
  assert.equal(decompressBorrowed('lz4', frame, LIMIT)?.toString(), 'view '.repeat(11));
  assert.equal(decompressBorrowed('lz4', frame.subarray(0, -1), LIMIT), undefined);
  assert.equal(decompressBorrowed('lz4', Buffer.from(frame).fill(0, frame.length - 4), LIMIT), undefined);
  const otherSize = Buffer.concat([Buffer.from('04224d186c403c0000000000000038', 'hex'), frame.subarray(15)]);
  assert.equal(decompressBorrowed('lz4', otherSize, LIMIT), undefined);
});
