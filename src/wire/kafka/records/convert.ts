import type { Steps } from '../../../base/steps.ts';
import { NO_TIMESTAMP, type RecordBatch } from './batch.ts';
import { RECOMPRESSED_BYTES_PER_US } from './compression-steps.ts';
import { UnsupportedCompressionError } from './errors.ts';
import { type LegacyMagic, LegacySetBuilder } from './legacy.ts';
import { readInSteps } from './read-in-steps.ts';

/** Fixed cost per batch, in microseconds. */
const BATCH_US = 20;

/**
 * Down-converts batches for old Fetch versions. Control batches and headers are dropped. Records below
 * `firstOffset` are dropped from uncompressed batches, because old librdkafka would deliver them twice;
 * compressed batches stay whole. Batches already in an old enough format pass through by reference. Batches
 * beyond `limitBytes`, except the first, are left for the next fetch. Throws
 * {@link UnsupportedCompressionError} for zstd.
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

/** Returns undefined if no records remain. */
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
