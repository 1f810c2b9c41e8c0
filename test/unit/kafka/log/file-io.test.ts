import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runAsync } from '../../../../src/kafka/log/common/file-io.ts';
import { scanHeaders } from '../../../../src/kafka/log/segment/batch-scan.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';

const record = { timestamp: 0, key: null, value: Buffer.alloc(10_000) };

describe('walks over headers off the main thread', () => {
  it('use their memory again, and see nothing of each other', async () => {
    const memories = new Set<ArrayBufferLike>();
    const walk = async (offsets: readonly number[]): Promise<void> => {
      const bytes = Buffer.concat(offsets.map((baseOffset) => buildBatch([record], { baseOffset })));
      const read = (target: Uint8Array, position: number): number => {
        memories.add(target.buffer);
        return bytes.copy(target, 0, position);
      };
      const file = {
        read,
        readAsync: async (target: Uint8Array, position: number) => read(target, position),
      };
      const seen: number[] = [];
      await runAsync(
        scanHeaders(file, { from: 0, to: bytes.length }, (batch) => seen.push(batch.baseOffset) > 0),
      );
      assert.deepEqual(seen, offsets);
    };
    await Promise.all([walk([0, 1, 2]), walk([10, 11, 12])]);
    assert.equal(memories.size, 2);
  });
});
