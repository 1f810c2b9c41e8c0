import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { DecompressionLimitError } from '../../../../../src/wire/kafka/compression/errors.ts';
import { compressZstd, decompressZstd } from '../../../../../src/wire/kafka/compression/zstd.ts';
import { MAX_REUSED_INPUT_BYTES } from '../../../../../src/wire/kafka/compression/zstd-contexts.ts';
import { measureFrame } from '../../../../../src/wire/kafka/compression/zstd-frame.ts';
import { plainZstdDecompress } from '../../../../../src/wire/kafka/compression/zstd-plain.ts';
import { programContexts, useZstd } from '../../../../../src/wire/kafka/compression/zstd-program.ts';
import { systemZstd } from '../../../../../src/wire/kafka/compression/zstd-system.ts';
import { reusedZstd } from '../../../../../src/wire/kafka/compression/zstd-zlib.ts';

const noise = createHash('shake128', { outputLength: MAX_REUSED_INPUT_BYTES }).update('seed').digest();
const records = Buffer.from(Array.from({ length: 500 }, (_, id) => `{"id":${id},"cents":${id % 97}}`).join());

const system = reusedZstd === undefined ? systemZstd.get() : undefined;

for (const [name, contexts, skip] of [
  ['WebAssembly', programContexts, false],
  ['node:zlib', reusedZstd?.get(), reusedZstd === undefined],
  ["the system's compressor", { ...programContexts, ...system }, system === undefined],
] as const) {
  describe(`reused zstd contexts, ${name}`, { skip }, () => {
    const compress = (bytes: Buffer, level = 3) =>
      Buffer.from(contexts?.compress(bytes, level) ?? assert.fail());

    it('each frame declares its size and can be read alone', () => {
      for (const bytes of [records, Buffer.alloc(0), noise, Buffer.of(1), records.subarray(7), records]) {
        const frame = compress(bytes);
        assert.equal(measureFrame(frame, 0).contentBytes, bytes.length);
        assert.ok(plainZstdDecompress(frame, bytes.length).equals(bytes));
        assert.ok(contexts?.decompress(frame, bytes.length)?.equals(bytes));
      }
    });

    it('a frame depends on its level and not on earlier calls', () => {
      const frames = () => [-50, 3, 12].map((level) => compress(records, level).toString('hex'));
      const first = frames();
      assert.equal(new Set(first).size, 3);
      contexts?.compress(Buffer.alloc(MAX_REUSED_INPUT_BYTES), 12);
      for (let length = 0; length < 300; length++) compress(records.subarray(0, length));
      assert.deepEqual(frames(), first);
    });

    it('output above the capacity is refused', () => {
      assert.throws(
        () => contexts?.decompress(compress(records), records.length - 1),
        DecompressionLimitError,
      );
    });

    it('a damaged frame is accepted only if a new context accepts it, and does not affect the next', () => {
      const bytes = records.subarray(0, 900);
      const valid = compress(bytes);
      for (let at = measureFrame(valid, 0).blocksAt + 3; at < valid.length; at++) {
        for (const byte of [0, 0x03, 0xf0, 0xff]) {
          const damaged = Buffer.from(valid).fill(byte, at, at + 1);
          let body: string | undefined;
          try {
            body = contexts?.decompress(damaged, 2 ** 20)?.toString('hex');
          } catch (error) {
            assert.ok(error instanceof DecompressionLimitError);
          }
          if (body !== undefined)
            assert.equal(body, useZstd((zstd) => zstd.decompress(damaged))?.toString('hex'));
          assert.ok(contexts?.decompress(valid, bytes.length)?.equals(bytes));
        }
      }
    });
  });
}

it('the results of compressZstd and decompressZstd stay valid after later calls', () => {
  const inputs = [records, noise.subarray(0, 9000)];
  const frames = inputs.map((bytes) => compressZstd(bytes));
  assert.deepEqual(
    frames.map((frame) => decompressZstd(frame, 2 ** 20)),
    inputs,
  );
});

it("compressZstd takes the levels and sizes that the system's compressor declines", () => {
  const large = Buffer.alloc(MAX_REUSED_INPUT_BYTES, records);
  for (const [bytes, level] of [
    [records, 13],
    [large, 12],
  ] as const) {
    assert.equal(system?.compress(bytes, level), undefined);
    assert.ok(decompressZstd(compressZstd(bytes, level), bytes.length).equals(bytes));
  }
});
