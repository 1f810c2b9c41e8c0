import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { constants, gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { ByteWriter } from '../../../../../src/base/byte-writer.ts';
import { inSteps } from '../../../../../src/base/steps.ts';
import { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import {
  DecompressionError,
  DecompressionLimitError,
} from '../../../../../src/wire/kafka/compression/errors.ts';
import { reusedGzip } from '../../../../../src/wire/kafka/compression/gzip.ts';
import { isStoredLz4 } from '../../../../../src/wire/kafka/compression/lz4-frame.ts';
import { Xxh64 } from '../../../../../src/wire/kafka/compression/xxh64.ts';
import {
  BATCH_OVERHEAD,
  BatchField,
  batchAt,
  COMPRESSION_NAMES,
  type CompressionName,
  LOG_OVERHEAD,
} from '../../../../../src/wire/kafka/records/batch.ts';
import { buildBatch } from '../../../../../src/wire/kafka/records/builder.ts';
import {
  compress,
  decompress,
  decompressInChunks,
} from '../../../../../src/wire/kafka/records/compression.ts';
import { InvalidRecordError } from '../../../../../src/wire/kafka/records/errors.ts';
import { writeRecord } from '../../../../../src/wire/kafka/records/record.ts';
import { RecordScanner, type ScannedRecord } from '../../../../../src/wire/kafka/records/record-scanner.ts';
import { RecordWalk } from '../../../../../src/wire/kafka/records/record-walk.ts';
import { scanRecords } from '../../../../../src/wire/kafka/records/scan-records.ts';
import { sweepSize } from '../../../../support/seeds.ts';

const random = new SimRandom(1);
const WORDS = ['offset', 'broker', '{"id":', ' ', '\n', 'ABCDEFGHIJKLMNOPQRSTUVWXYZABCDEFGHIJKLMNOP'];
const words = Array.from(
  { length: 120_000 },
  () => `${WORDS[random.below(WORDS.length)]}${random.below(999)}`,
);
const noise = Buffer.from(Array.from({ length: 300_000 }, () => random.below(256)));
const CONTENTS = {
  text: Buffer.from(words.join('')),
  zeros: Buffer.alloc(3_000_000),
  noise,
  'few letters': noise.map((byte) => (byte < 200 ? 65 : 65 + (byte % 16))),
  'a long way back': Buffer.concat([noise, noise.subarray(0, 200_000), Buffer.alloc(99, 'xy')]),
};

/** A chunk is valid only until the next one is read. */
function joined(pieces: Iterable<Buffer>): Buffer {
  return Buffer.concat(Array.from(pieces, (piece) => Buffer.from(piece)));
}

describe('decompressing in chunks', () => {
  for (const codec of COMPRESSION_NAMES) {
    it(`${codec}: gives what decompressing at once gives`, () => {
      for (const [name, content] of Object.entries(CONTENTS)) {
        for (const size of [0, 1, 100, 70_000, content.length]) {
          const bytes = Buffer.from(content.subarray(0, size));
          const packed = compress(codec, bytes, 2);
          const pieces = joined(decompressInChunks(codec, packed, 2, content.length));
          assert.ok(pieces.equals(bytes), `${size} bytes of ${name}`);
        }
      }
    });

    if (codec === 'none') continue;
    it(`${codec}: has the limit of decompressing at once`, () => {
      const packed = compress(codec, CONTENTS.text, 2);
      const limited = () => joined(decompressInChunks(codec, packed, 2, CONTENTS.text.length - 1));
      assert.throws(limited, DecompressionLimitError);
    });

    it(`${codec}: damage is a typed error, or nothing that grows`, () => {
      const packed = compress(codec, CONTENTS.text.subarray(0, 30_000), 2);
      for (let round = 0; round < sweepSize(400, 80); round++) {
        const damaged = Buffer.from(
          packed.subarray(0, packed.length - (round % 2) * random.below(packed.length)),
        );
        if (damaged.length > 0) damaged[random.below(damaged.length)] = random.below(256);
        try {
          assert.ok(joined(decompressInChunks(codec, damaged, 2, 10_000_000)).length <= 10_000_000);
        } catch (error) {
          assert.ok(error instanceof DecompressionError, String(error));
        }
      }
    });
  }

  it('gzip: every kind of block, names in headers, members after each other, zeros behind them', () => {
    const { text } = CONTENTS;
    const options = [
      { level: 0 },
      { strategy: constants.Z_FIXED },
      { strategy: constants.Z_HUFFMAN_ONLY },
      { level: 9 },
    ];
    const named = gzipSync('named');
    named[3] = 8;
    const members = [
      ...options.map((how) => gzipSync(text, how)),
      named.subarray(0, 10),
      Buffer.from('name\0'),
      named.subarray(10),
      Buffer.alloc(5),
    ];
    const pieces = joined(decompressInChunks('gzip', Buffer.concat(members), 2, 4 * text.length + 5));
    assert.ok(pieces.equals(Buffer.concat([text, text, text, text, Buffer.from('named')])));
  });

  it('gzip: a member may end, or be truncated, anywhere near the end of a step', () => {
    const read = (...parts: Buffer[]) => joined(decompressInChunks('gzip', Buffer.concat(parts), 2, 1e6));
    const stored = Array.from({ length: 30 }, (_, less) =>
      gzipSync(noise.subarray(0, 16_375 - less), { level: 0 }),
    );
    const expanding = [-1, 0, 1].map((more) => gzipSync(Buffer.alloc(128 * 1024 + more)));
    for (const member of [...stored, ...expanding]) {
      const content = decompress('gzip', member, 2);
      assert.ok(read(member).equals(content));
      assert.ok(read(member, Buffer.alloc(20_000)).equals(content));
      assert.ok(read(member, member).equals(Buffer.concat([content, content])));
      assert.throws(() => read(member.subarray(0, -1)), DecompressionError);
      assert.throws(() => read(member, Buffer.from('more')), DecompressionError);
    }
    assert.throws(() => read(), DecompressionError);
  });

  it('gzip: two batches can be decompressed in alternating steps', () => {
    const other = gzipSync('other');
    const parts = Array.from(decompressInChunks('gzip', gzipSync(noise), 2, 1e6), (chunk) => {
      assert.equal(String(joined(decompressInChunks('gzip', other, 2, 5))), 'other');
      return Buffer.from(chunk);
    });
    assert.ok(Buffer.concat(parts).equals(noise));
  });

  it("gzip: without zlib's handle, the limit applies before the first chunk", (t) => {
    t.mock.method(reusedGzip, 'get', () => undefined);
    const packed = gzipSync(noise);
    assert.ok(joined(decompressInChunks('gzip', packed, 2, noise.length)).equals(noise));
    assert.throws(
      () => decompressInChunks('gzip', packed, 2, noise.length - 1).next(),
      DecompressionLimitError,
    );
  });

  it('zstd: accepts and refuses the same content checksums as the library', () => {
    for (const size of [...Array(70).keys(), 1023, 1024, 1025, noise.length]) {
      const content = noise.subarray(0, size);
      const hash = new Xxh64();
      for (let at = 0; at < size; at += 777) hash.update(content.subarray(at, at + 777));
      const frame = Buffer.concat([compress('zstd', content, 2), Buffer.alloc(4)]);
      frame.writeUInt8(frame.readUInt8(4) | 0x04, 4);
      const atOnce = () => decompress('zstd', frame, 2);
      const inChunks = () => joined(decompressInChunks('zstd', frame, 2, size, true));
      for (const read of [atOnce, inChunks]) assert.throws(read, DecompressionError);
      frame.writeUInt32LE(hash.low32(), frame.length - 4);
      for (const read of [atOnce, inChunks]) assert.ok(read().equals(content), `${size} bytes`);
    }
  });

  it('gzip: refuses what consumers could not decompress, truncated or changed', () => {
    const stored = gzipSync('stored', { level: 0 });
    const changed = (at: number) => stored.map((byte, index) => (index === at ? byte ^ 1 : byte));
    const wrong = {
      'a magic number': changed(0),
      'a flag nobody knows': changed(3).fill(0xe0, 3, 4),
      'a length that is not said twice': changed(13),
      'a checksum': changed(stored.length - 8),
      'a length': changed(stored.length - 4),
      'a header checksum that is missing': Buffer.from('1f8b08060000000000ff00', 'hex'),
      'a name without an end': Buffer.from('1f8b080a0000000000ff616263', 'hex'),
      'no length': stored.subarray(0, -4),
      'bytes behind it': Buffer.concat([stored, Buffer.from('more')]),
    };
    for (const [name, bytes] of Object.entries(wrong)) {
      const packed = Buffer.from(bytes);
      assert.throws(() => joined(decompressInChunks('gzip', packed, 2, 1000)), DecompressionError, name);
      assert.throws(() => decompress('gzip', packed, 2), DecompressionError, name);
    }
  });

  it('lz4: the wrong checksum of magic 0 is right there alone', () => {
    const packed = compress('lz4', CONTENTS.text, 0);
    assert.ok(joined(decompressInChunks('lz4', packed, 0, 10_000_000)).equals(CONTENTS.text));
    assert.throws(() => joined(decompressInChunks('lz4', packed, 1, 10_000_000)), DecompressionError);
  });

  it('lz4: blocks that refer to the ones before them', () => {
    const first = Buffer.from('0123456789abcdefghijklmnop');
    const sequence = Buffer.concat([Buffer.from([0x04, 26, 0, 0xc0]), Buffer.from('QRSTUVWXYZ!!')]);
    const size = (length: number, raw: number) => Buffer.from([length, 0, 0, raw]);
    const header = Buffer.from([4, 0x22, 0x4d, 0x18, 0x40, 0x40, 0]);
    const frame = Buffer.concat([
      header,
      size(26, 0x80),
      first,
      size(sequence.length, 0),
      sequence,
      Buffer.alloc(4),
    ]);
    const pieces = joined(decompressInChunks('lz4', frame, 0, 1000));
    assert.equal(pieces.toString(), '0123456789abcdefghijklmnop01234567QRSTUVWXYZ!!');
    assert.equal(decompress('lz4', frame, 0).toString(), pieces.toString());
  });
});

const bytes = fc.option(fc.uint8Array({ maxLength: 200 }), { nil: null });
const record = fc.record({
  timestamp: fc.constantFrom(0, 1, -70_000, 2 ** 31, 2 ** 52, 2n ** 60n),
  offset: fc.nat(300),
  key: bytes,
  value: bytes,
  headers: fc.array(fc.record({ key: fc.string({ maxLength: 3 }), value: bytes }), { maxLength: 2 }),
});

describe('walking over records in chunks', () => {
  const telling = ({ timestampDelta, offsetDelta, hasKey }: ScannedRecord) => [
    timestampDelta,
    offsetDelta,
    hasKey,
  ];

  function scan(body: Buffer, count: number): unknown[] {
    const seen: unknown[] = [];
    const scanner = new RecordScanner(body, count);
    while (scanner.next()) seen.push(telling(scanner));
    return seen;
  }

  function walk(body: Buffer, count: number, pieceBytes: number): unknown[] {
    const seen: unknown[] = [];
    const records = new RecordWalk(count);
    for (let at = 0; at < body.length; at += pieceBytes) {
      records.give(body.subarray(at, at + pieceBytes));
      while (records.next()) seen.push(telling(records));
    }
    records.finish();
    return seen;
  }

  function outcome(action: () => unknown[]): unknown {
    try {
      return action();
    } catch (error) {
      assert.ok(error instanceof InvalidRecordError, String(error));
      return 'invalid';
    }
  }

  it('sees the same as scanning them whole, and refuses the same', () => {
    const change = fc.option(fc.record({ at: fc.nat(), to: fc.nat(255) }), { nil: undefined });
    const options = fc.record({
      pieceBytes: fc.integer({ min: 1, max: 90 }),
      extra: fc.constantFrom(0, 0, 0, 1, -1),
    });
    fc.assert(
      fc.property(
        fc.array(record, { minLength: 1, maxLength: 8 }),
        change,
        options,
        (records, damage, how) => {
          const writer = new ByteWriter();
          for (const draft of records) writeRecord(writer, draft.timestamp, draft.offset, draft);
          const body = Buffer.from(writer.toBuffer());
          if (damage !== undefined) body[damage.at % body.length] = damage.to;
          const count = records.length + how.extra;
          if (count === 0) return;
          assert.deepEqual(
            outcome(() => walk(body, count, how.pieceBytes)),
            outcome(() => scan(body, count)),
          );
        },
      ),
      { numRuns: 1000 },
    );
  });

  it('takes a step for every block, however little it decompresses to', () => {
    const plain = buildBatch([{ timestamp: 0, key: null, value: Buffer.from('x') }]);
    const whole = (codec: CompressionName) => compress(codec, plain.subarray(BATCH_OVERHEAD), 2);
    const nothing = (codec: CompressionName) => compress(codec, Buffer.alloc(0), 2);
    const lz4 = whole('lz4');
    const endMark = lz4.lastIndexOf(Buffer.alloc(4));
    const bodies: Record<string, (times: number) => Buffer> = {
      gzip: (times) => Buffer.concat([whole('gzip'), Buffer.alloc(20 * times, nothing('gzip'))]),
      snappy: (times) =>
        Buffer.concat([whole('snappy'), Buffer.alloc(5 * times, Buffer.from([0, 0, 0, 1, 0]))]),
      lz4: (times) =>
        Buffer.concat([
          lz4.subarray(0, endMark),
          Buffer.alloc(5 * times, Buffer.from([1, 0, 0, 0, 0])),
          lz4.subarray(endMark),
        ]),
      zstd: (times) => {
        const frame = nothing('zstd');
        return Buffer.concat([whole('zstd'), Buffer.alloc(frame.length * times, frame)]);
      },
    };
    for (const [codec, bodyOf] of Object.entries(bodies)) {
      const bytes = Buffer.concat([plain.subarray(0, BATCH_OVERHEAD), bodyOf(14_000)]);
      bytes.writeInt32BE(bytes.length - LOG_OVERHEAD, BatchField.length);
      bytes.writeInt16BE(COMPRESSION_NAMES.indexOf(codec as CompressionName), BatchField.attributes);
      const batch = batchAt(bytes, 0);
      assert.ok(batch !== undefined);
      const steps = [...inSteps(() => scanRecords(batch, 1000, { visit: () => undefined }))];
      assert.ok(steps.length > 14_000, `${codec}: ${steps.length}`);
      assert.ok(Math.min(...steps) > 0, codec);
    }
  });

  it('validates a small batch that LZ4 could not compress like any other, in one step', () => {
    const drafts = [0, 1, 2].map((at) => ({
      timestamp: 0,
      key: null,
      value: noise.subarray(at * 1e5, (at + 1) * 1e5),
    }));
    const bytes = buildBatch(drafts, { compression: 'lz4' });
    assert.ok(isStoredLz4(bytes.subarray(BATCH_OVERHEAD)));
    const scan = (limitBytes: number): number[] => {
      const batch = batchAt(bytes, 0);
      assert.ok(batch !== undefined);
      const seen: number[] = [];
      assert.ok(
        inSteps(() =>
          scanRecords(batch, limitBytes, { visit: ({ offsetDelta }) => seen.push(offsetDelta) }),
        ).next().done,
      );
      return seen;
    };
    assert.deepEqual(scan(1e6), [0, 1, 2]);
    assert.throws(() => scan(1000), DecompressionLimitError);
    bytes.writeInt32BE(4, BATCH_OVERHEAD - 4);
    assert.throws(() => scan(1e6), InvalidRecordError);
  });

  it('takes no more of an LZ4 frame than consumers can read', () => {
    const frame = compress('lz4', noise.subarray(0, 100), 2);
    // Magic 0 does not verify the header checksum.
    const read = (bytes: Buffer) => joined(decompressInChunks('lz4', bytes, 0, 1000));
    assert.equal(read(frame).length, 100);
    for (const [at, reserved] of [
      [4, 0x02],
      [5, 0x01],
      [5, 0x80],
    ] as const) {
      const marked = Buffer.from(frame);
      marked.writeUInt8(frame.readUInt8(at) | reserved, at);
      assert.throws(() => read(marked), DecompressionError);
    }
    const emptyBlock = Buffer.from('00000080', 'hex');
    assert.equal(read(Buffer.concat([frame.subarray(0, 7), emptyBlock, frame.subarray(7)])).length, 0);
  });

  it('takes one step for a small batch, and many for one that is large or decompresses to a large size', () => {
    const steps = (value: Buffer, compression: (typeof COMPRESSION_NAMES)[number]) => {
      const batch = batchAt(buildBatch([{ timestamp: 0, key: null, value }], { compression }), 0);
      assert.ok(batch !== undefined);
      let records = 0;
      const count = [...inSteps(() => scanRecords(batch, 10_000_000, { visit: () => records++ }))].length;
      assert.equal(records, 1);
      return count;
    };
    for (const codec of COMPRESSION_NAMES) {
      assert.equal(steps(Buffer.alloc(1_000_000), codec), 0, codec);
      assert.ok(steps(Buffer.alloc(9_000_000), codec) >= 60, codec);
    }
  });
});
