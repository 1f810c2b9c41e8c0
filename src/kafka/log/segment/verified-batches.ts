import { crc32, crc32c } from '../../../base/checksums.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { BATCH_OVERHEAD, BatchField, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { CorruptBatchError } from '../../../wire/kafka/records/errors.ts';
import { type BufferLender, type FileComputation, peekAt } from '../common/file-io.ts';
import type { BatchEnd, VerifiedRange } from '../common/verified-range.ts';
import { headerAt } from './batch-scan.ts';
import { incompleteBatch, unlessDamaged } from './segment-damage.ts';

const NOTHING = Buffer.alloc(0);

/**
 * Returns the end of the batches that can be served, which is before the first damaged one. Throws CorruptBatchError if
 * the range starts with that one. `source` has the bytes of the range, or lends the buffers to read them into.
 *
 * Most clients verify no checksum, and no checksum covers a base offset. A raised one looks like the gap that compaction
 * leaves, so a batch after a gap is served only if it ends before the next one begins.
 */
export function* verifyBatches(
  range: VerifiedRange,
  source: Buffer | BufferLender,
): FileComputation<BatchEnd> {
  const { records, sizeBytes, from, to, limitOffset } = range;
  const lender = Buffer.isBuffer(source) ? undefined : source;
  let bytes = Buffer.isBuffer(source) ? source : NOTHING;
  let bytesFrom = from;
  let position = from;
  let offset = range.afterPrevious;
  /** Where the last batch starts, while no other batch confirms its base offset. */
  let unconfirmed: { readonly position: number; readonly offset: number | undefined } | undefined;
  let problem: string | undefined;

  function* readFrom(start: number): FileComputation<void> {
    bytesFrom = start;
    bytes =
      lender === undefined ? NOTHING : yield { file: records, position: start, length: to - start, lender };
  }

  function checkOrder(baseOffset: number): void {
    if (offset === undefined || baseOffset >= offset) return;
    problem = `offset ${baseOffset} follows offset ${offset - 1}`;
    if (unconfirmed !== undefined) ({ position, offset } = unconfirmed);
    unconfirmed = undefined;
  }

  try {
    while (position < to) {
      if (lender !== undefined && bytesFrom + bytes.length < Math.min(position + BATCH_OVERHEAD, to))
        yield* readFrom(position);
      const batch = headerAt(bytes, position - bytesFrom, to - position);
      if (batch === undefined) break;
      // Read all fields now: the next read overwrites a lent buffer.
      const { magic, crc, nextOffset, sizeInBytes } = batch;
      const baseOffset = orderedOffsetOf(batch);
      checkOrder(baseOffset);
      if (problem !== undefined || nextOffset > limitOffset) break;
      const checksum = magic === 2 ? crc32c : crc32;
      const end = position + sizeInBytes;
      const covered = batch.start + (magic === 2 ? BatchField.attributes : BatchField.magic);
      let sum = checksum(bytes.subarray(covered, end - bytesFrom));
      while (bytesFrom + bytes.length < end) {
        yield* readFrom(bytesFrom + bytes.length);
        if (bytes.length === 0) throw new CorruptBatchError(incompleteBatch(position));
        sum = checksum(bytes.subarray(0, end - bytesFrom), sum);
      }
      if (sum !== crc) throw new CorruptBatchError(`the batch at byte ${position} has a wrong checksum`);
      unconfirmed = magic === 2 && baseOffset !== offset ? { position, offset } : undefined;
      position = end;
      offset = nextOffset;
    }
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    problem = error.message;
  }
  if (unconfirmed !== undefined) {
    const next =
      position < sizeBytes ? yield* unlessDamaged(offsetAt(range, position)) : range.afterSegment();
    if (next !== undefined) checkOrder(next);
  }
  if (position === from || offset === undefined)
    throw new CorruptBatchError(problem ?? incompleteBatch(from));
  return { position, offset };
}

/** The headers of magic 0 and 1 have no base offset, and old brokers could store their offsets out of order. */
function orderedOffsetOf(batch: RecordBatch): number {
  return batch.magic === 2 ? batch.baseOffset : Number.POSITIVE_INFINITY;
}

function* offsetAt(
  { records, sizeBytes }: VerifiedRange,
  position: number,
): FileComputation<number | undefined> {
  const restBytes = sizeBytes - position;
  const batch = headerAt(yield* peekAt(records, position, Math.min(BATCH_OVERHEAD, restBytes)), 0, restBytes);
  return batch && orderedOffsetOf(batch);
}
