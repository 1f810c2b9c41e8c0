import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { inSteps } from '../../../../src/base/steps.ts';
import { summarizeBatches, summaryAt } from '../../../../src/kafka/replica/batch-summaries.ts';
import { type ValidationOptions, validateRecords } from '../../../../src/kafka/replica/validate-records.ts';
import { BATCH_OVERHEAD, BatchField, RecordBatch } from '../../../../src/wire/kafka/records/batch.ts';
import { compress } from '../../../../src/wire/kafka/records/compression.ts';
import { isJavaReadable } from '../../../../src/wire/kafka/records/java-readable.ts';
import { readInSteps } from '../../../../src/wire/kafka/records/read-in-steps.ts';
import { readAll } from '../../../../src/wire/kafka/records/records.ts';
import { scanRecords } from '../../../../src/wire/kafka/records/scan-records.ts';
import { atOnce } from '../../../support/at-once.ts';
import { GOLDEN_ROOT } from '../../../support/golden-checks/tree.ts';
import { TOPIC_SETTINGS } from '../../../support/kafka/replicas.ts';
import {
  framedBatch,
  KEPT_FRAMES,
  REBUILT_FRAMES,
  REFUSED_FRAMES,
  smallWindowFrame,
} from '../../../support/kafka/unusual-frames.ts';

const RECORDED_BATCHES: Record<string, string> = JSON.parse(
  gunzipSync(readFileSync(join(GOLDEN_ROOT, 'kafka/producer-batches.json.gz'))).toString(),
);

function validated(records: Buffer, changes: Partial<ValidationOptions> = {}): Buffer {
  const options: ValidationOptions = {
    settings: TOPIC_SETTINGS,
    maxMessageBytes: 1_000_000,
    compact: false,
    magic: 2,
    nextOffset: 0,
    nowMs: 1000,
    uncompressedLimitBytes: 100_000_000,
    ...changes,
  };
  return atOnce(inSteps(() => validateRecords(records, options))).records;
}

/** The codec, offsets, timestamps, producer and record count. */
const headerOf = (batch: Buffer): Buffer => batch.subarray(BatchField.attributes, BATCH_OVERHEAD);

describe("validation for Java's consumer", () => {
  for (const [codec, feature, valueBytes, encode] of REBUILT_FRAMES) {
    it(`rebuilds ${codec} with ${feature}`, () => {
      const sent = framedBatch(codec, valueBytes, encode);
      const stored = validated(sent, { summary: summaryAt(summarizeBatches(sent), 0) });
      assert.ok(!stored.equals(sent));
      assert.deepEqual(headerOf(stored), headerOf(sent));
      assert.deepEqual(
        [...readAll(stored)].map(({ value }) => value),
        [Buffer.alloc(valueBytes)],
      );
      assert.ok(validated(stored) === stored);
    });
  }

  for (const [codec, feature, valueBytes, encode] of KEPT_FRAMES) {
    it(`keeps ${codec} with ${feature}`, () => {
      const sent = framedBatch(codec, valueBytes, encode);
      assert.ok(validated(sent) === sent);
    });
  }

  for (const [name, hex] of Object.entries(RECORDED_BATCHES)) {
    it(`keeps ${name}`, () => {
      const sent = Buffer.from(hex, 'hex');
      assert.ok(validated(sent) === sent);
    });
  }

  it('accepts the block checksums that `lz4 -BX` writes', () => {
    const frame = Buffer.from('04224d187440bd0b0000001f0001004b50000000000050d3fe3b000000003c41f685', 'hex');
    assert.ok(isJavaReadable('lz4', frame, Buffer.alloc(100)));
  });

  it('finds zstd blocks whose mean exceeds the window, after decompression in one step', () => {
    const body = Buffer.alloc(2100);
    assert.ok(isJavaReadable('zstd', smallWindowFrame(body, [1024, 1024]), body));
    assert.ok(!isJavaReadable('zstd', smallWindowFrame(body, [1024, 1025]), body));
  });

  for (const [codec, feature, valueBytes, encode] of REFUSED_FRAMES) {
    it(`refuses ${codec} with ${feature}`, () => {
      assert.throws(() => validated(framedBatch(codec, valueBytes, encode)), { error: 'CORRUPT_MESSAGE' });
    });

    it(`does not keep the cleaner or a search by time from reading stored ${codec} with ${feature}`, (t) => {
      const bytes = framedBatch(codec, valueBytes, encode);
      const batch = new RecordBatch(bytes, 0, bytes.length, 2);
      const values = [...readInSteps(batch)].flatMap((read) =>
        typeof read === 'number' ? [] : [read.value],
      );
      assert.deepEqual(values, [Buffer.alloc(valueBytes)]);
      const visit = t.mock.fn();
      atOnce(inSteps(() => scanRecords(batch, Number.POSITIVE_INFINITY, { visit })));
      assert.equal(visit.mock.callCount(), 1);
    });
  }

  it('lets a rebuilt batch grow to twice max.message.bytes, and no further', () => {
    const padded = (size: number): Buffer =>
      framedBatch('gzip', size, (body) => [compress('gzip', body, 2), '00']);
    const sent = padded(50);
    const limits = {
      maxMessageBytes: sent.length + 10,
      settings: { ...TOPIC_SETTINGS, compressionLevel: 0 },
    };
    assert.ok(validated(sent, limits).length > limits.maxMessageBytes);
    assert.throws(() => validated(padded(200), limits), {
      error: 'MESSAGE_TOO_LARGE',
      message: /after conversion/,
    });
  });
});
