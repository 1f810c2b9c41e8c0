import type { Steps } from '../../../base/steps.ts';
import { NO_TIMESTAMP, type RecordBatch } from './batch.ts';
import { RECOMPRESSED_BYTES_PER_US } from './compression-steps.ts';
import { UnsupportedCompressionError } from './errors.ts';
import { type LegacyMagic, LegacySetBuilder } from './legacy.ts';
import { readInSteps } from './read-in-steps.ts';

/** What a batch takes beside its bytes. */
const BATCH_US = 20;

/**
 * Rewrites batches for clients that know only older formats (what old Fetch versions get). Control batches
 * vanish, headers are lost. Of an uncompressed batch the records below `firstOffset` are dropped, because old
 * librdkafka would deliver them twice; a compressed batch stays whole. Batches that are old enough already
 * pass through by reference. What would come to more than `limitBytes` is left for the next fetch, but for the first
 * batch. Throws {@link UnsupportedCompressionError} for zstd.
 */
export function* downConvert(
  batches: Iterable<RecordBatch>,
  toMagic: LegacyMagic,
  firstOffset: number,
  limitBytes = Number.POSITIVE_INFINITY,
): Steps<Buffer[]> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for (const batch of batches) {
    const part = yield* convertOne(batch, toMagic, firstOffset);
    if (part === undefined) continue;
    if (parts.length > 0 && bytes + part.length > limitBytes) break;
    parts.push(part);
    bytes += part.length;
  }
  return parts;
}

/** Undefined for a batch of which nothing is left. */
function* convertOne(
  batch: RecordBatch,
  toMagic: LegacyMagic,
  firstOffset: number,
): Steps<Buffer | undefined> {
  if (batch.isControl) return undefined;
  if (batch.compression === 'zstd') {
    throw new UnsupportedCompressionError('zstd batches cannot be converted to magic 0 or 1');
  }
  if (batch.magic <= toMagic) return batch.bytes();
  const appendTime = batch.timestampType === 'LogAppendTime';
  const builder = new LegacySetBuilder({
    magic: toMagic,
    compression: batch.compression,
    timestampType: appendTime ? 'LogAppendTime' : 'CreateTime',
    logAppendTimeMs: appendTime ? batch.maxTimestamp : NO_TIMESTAMP,
  });
  for (const read of readInSteps(batch)) {
    if (typeof read === 'number') yield read;
    else if (batch.isCompressed || read.offset >= firstOffset) yield* builder.append(read);
  }
  const converted = yield* builder.build();
  yield BATCH_US + builder.uncompressedBytes / RECOMPRESSED_BYTES_PER_US;
  return converted.length === 0 ? undefined : converted;
}
