import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { inSteps } from '../../../../src/base/steps.ts';
import {
  RecordsRejectedError,
  type ValidatedRecords,
  type ValidationOptions,
  validateRecords as validationOf,
} from '../../../../src/kafka/replica/validate-records.ts';
import {
  BATCH_OVERHEAD,
  BatchField,
  batchesIn,
  type CompressionName,
  type Magic,
} from '../../../../src/wire/kafka/records/batch.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { readAll } from '../../../../src/wire/kafka/records/records.ts';
import { atOnce } from '../../../support/at-once.ts';
import { buildLegacySet } from '../../../support/kafka/legacy-set.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, logConfig, logEnv } from '../../../support/kafka/log-env.ts';
import { TOPIC_SETTINGS } from '../../../support/kafka/replicas.ts';

const NOW_MS = 5000;

function options(magic: Magic, changes: object = {}, nextOffset = 0) {
  return {
    settings: { ...TOPIC_SETTINGS, ...changes },
    maxMessageBytes: 100_000,
    compact: false,
    magic,
    nextOffset,
    nowMs: NOW_MS,
    uncompressedLimitBytes: 1_000_000,
  };
}

function validateRecords(records: Buffer, how: ValidationOptions): ValidatedRecords {
  return atOnce(inSteps(() => validationOf(records, how)));
}

function rejectedAs(error: string, action: () => unknown): void {
  assert.throws(action, (thrown) => thrown instanceof RecordsRejectedError && thrown.error === error);
}

const record = (index: number) => ({
  timestamp: 1000 + index,
  key: Buffer.from(`key-${index}`),
  value: Buffer.from('value'),
});

describe('appending to a log of an old format', () => {
  for (const magic of [0, 1] as const) {
    for (const compression of ['none', 'gzip', 'snappy', 'lz4'] satisfies CompressionName[]) {
      it(`converts to magic ${magic}, ${compression}, under the offsets of the log`, async () => {
        const env = logEnv();
        const configFor = () => logConfig({ messageFormatMagic: magic });
        const manager = await loadedManager(env, { configFor, hotTailBytes: 0 });
        const log = manager.getOrCreate({ topic: 't', partition: 0 }, { isNew: true, topicId: undefined });
        const drafts = [0, 1, 2].map((index) => ({ ...record(index), offset: index }));
        const produced = [
          buildBatch([0, 1, 2].map(record), { compression }),
          buildLegacySet(drafts, { magic: 0, compression }),
          buildLegacySet(drafts, { magic: 1, compression }),
        ];
        for (const records of produced) {
          const validated = validateRecords(records, options(magic, {}, log.logEndOffset));
          const { firstOffset } = log.appendAsLeader(validated.records, 0);
          assert.equal(firstOffset, log.logEndOffset - 3);
        }
        log.updateHighWatermark(log.logEnd);
        const isolation = 'high-watermark';
        const read = log.read({ startOffset: 0, maxBytes: 99_999, isolation, minOneMessage: true });
        const chunk = Buffer.concat(read.chunks);
        assert.ok([...batchesIn(chunk)].every((batch) => batch.magic === magic && batch.isValid()));
        assert.deepEqual(
          [...readAll(chunk)].map(({ offset, key, timestamp }) => [offset, String(key), timestamp]),
          Array.from({ length: 9 }, (_, index) => {
            const hasTime = magic === 1 && Math.floor(index / 3) !== 1;
            return [index, `key-${index % 3}`, hasTime ? 1000 + (index % 3) : -1];
          }),
        );
      });
    }
  }

  it('gives append time where the format has any', () => {
    const { records, logAppendTimeMs } = validateRecords(
      testBatch(),
      options(1, { timestampType: 'LogAppendTime' }),
    );
    assert.deepEqual([[...readAll(records)][0]?.timestamp, logAppendTimeMs], [NOW_MS, NOW_MS]);
    assert.equal(
      validateRecords(testBatch(), options(0, { timestampType: 'LogAppendTime' })).logAppendTimeMs,
      -1,
    );
  });

  it('refuses what the format does not know', () => {
    rejectedAs('UNSUPPORTED_FOR_MESSAGE_FORMAT', () =>
      validateRecords(testBatch({ producerId: 1n, baseSequence: 0 }), options(1)),
    );
    const headers = [{ key: 'h', value: null }];
    rejectedAs('UNKNOWN_SERVER_ERROR', () =>
      validateRecords(buildBatch([{ ...record(0), headers }]), options(1)),
    );
    rejectedAs('UNSUPPORTED_COMPRESSION_TYPE', () =>
      validateRecords(buildBatch([record(0)], { compression: 'zstd' }), options(1)),
    );
  });
});

describe('records that may not be appended', () => {
  it('are reported up to a limit, however many a small batch decompresses to', () => {
    const records = Array.from({ length: 30_000 }, () => ({ timestamp: 0, key: null, value: null }));
    const batch = buildBatch(records, { compression: 'gzip' });
    const isTold = (thrown: unknown) =>
      thrown instanceof RecordsRejectedError && thrown.recordErrors.length === 10_000;
    assert.throws(() => validateRecords(batch, { ...options(2), compact: true }), isTold);
  });
});

describe('the codec of a topic', () => {
  it('compresses at its level, with gzip and zstd', () => {
    // Words in random order, so that a longer search finds more repetitions.
    const words = ['alpha', 'beta', 'gamma', 'delta', 'epsilon', 'zeta', 'eta', 'theta', 'iota', 'kappa'];
    const text = Array.from({ length: 5000 }, (_, index) => words[((index * index * 7919) % 1009) % 10]);
    const value = Buffer.from(text.join(' '));
    const batch = () => buildBatch([{ ...record(0), value }]);
    for (const [compressionType, low, high] of [
      ['gzip', 1, 9],
      ['zstd', 1, 19],
    ] as const) {
      const size = (compressionLevel: number | undefined) => {
        const { records } = validateRecords(batch(), options(2, { compressionType, compressionLevel }));
        assert.deepEqual([...readAll(records)][0]?.value, value);
        return records.length;
      };
      assert.ok(size(high) < size(low), `${compressionType}: ${size(high)} and ${size(low)}`);
    }
  });
});

describe('a batch that decompresses to a large size and gets another codec', () => {
  const noise = createHash('shake256', { outputLength: 140_000 }).digest();
  const drafts = [Buffer.alloc(2_500_000, 'some words '), noise, null].map((value, index) => ({
    ...record(index),
    value,
  }));
  const producer = { producerId: 7n, producerEpoch: 1, baseSequence: 5, transactional: true };
  const roomy = (settings: object) => ({
    ...options(2, settings),
    maxMessageBytes: 3e6,
    uncompressedLimitBytes: 1e7,
  });

  for (const [compression, compressionType] of [
    ['zstd', 'gzip'],
    ['none', 'gzip'],
    ['lz4', 'snappy'],
    ['gzip', 'lz4'],
    ['gzip', 'zstd'],
  ] as const) {
    it(`goes from ${compression} to ${compressionType} in steps, and stays the same otherwise`, () => {
      const sent = buildBatch(drafts, { ...producer, compression });
      assert.ok([...inSteps(() => validationOf(sent, roomy({ compressionType })))].length > 20);
      for (const timestampType of ['CreateTime', 'LogAppendTime']) {
        const { records } = validateRecords(sent, roomy({ compressionType, timestampType }));
        const time = timestampType === 'CreateTime' ? {} : { logAppendTimeMs: NOW_MS };
        const atOnce = buildBatch(drafts, { ...producer, ...time, compression: compressionType });
        const header = (batch: Buffer) => batch.subarray(BatchField.attributes, BATCH_OVERHEAD);
        assert.deepEqual(
          [...batchesIn(records)].map((batch) => batch.isValid()),
          [true],
        );
        assert.deepEqual(header(records), header(atOnce));
        assert.deepEqual([...readAll(records)], [...readAll(atOnce)]);
      }
    });
  }

  it('is rejected when it is too large, decompressed or recompressed', () => {
    const sent = buildBatch(drafts, { compression: 'gzip' });
    for (const limit of [{ uncompressedLimitBytes: 2_400_000 }, { maxMessageBytes: sent.length }])
      rejectedAs('MESSAGE_TOO_LARGE', () =>
        validateRecords(sent, { ...roomy({ compressionType: 'snappy' }), ...limit }),
      );
  });

  it('comes from an old format in steps', () => {
    const sent = buildLegacySet(
      drafts.map((draft, offset) => ({ offset, ...draft })),
      { magic: 1, compression: 'gzip' },
    );
    const how = roomy({ compressionType: 'zstd' });
    assert.ok([...inSteps(() => validationOf(sent, how))].length > 20);
    assert.deepEqual([...readAll(validateRecords(sent, how).records)], [...readAll(sent)]);
  });
});

describe("changing the codec of a producer's batch", () => {
  const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const;
  const drafts = [1, 2, 0].map(record);

  it('gives the batch that the producer would have built with that codec', () => {
    const producer = { producerId: 7n, producerEpoch: 2, baseSequence: 5, transactional: true };
    for (const source of ['none', ...codecs] as const) {
      for (const compressionType of codecs) {
        const sent = buildBatch(drafts, { ...producer, compression: source });
        const { records } = validateRecords(sent, options(2, { compressionType }));
        assert.deepEqual(records, buildBatch(drafts, { ...producer, compression: compressionType }));
      }
    }
  });

  it("removes a delete horizon and keeps the records' timestamps", () => {
    const sent = buildBatch(drafts, { deleteHorizonMs: 1 });
    const { records } = validateRecords(sent, options(2, { compressionType: 'zstd' }));
    assert.deepEqual(
      Array.from(batchesIn(records), (batch) => batch.deleteHorizonMs),
      [undefined],
    );
    assert.deepEqual([...readAll(records)], [...readAll(sent)]);
  });
});
