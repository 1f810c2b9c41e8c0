import { MalformedError } from '../../../base/malformed-error.ts';
import { BATCH_OVERHEAD, BatchField, batchAt, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { type FileComputation, type ReadableFile, readAt } from '../common/file-io.ts';
import { batchSizeAt, type ScanRange } from './batch-scan.ts';

const SEARCH_CHUNK_BYTES = 1024 * 1024;

/**
 * Searches byte by byte for a batch of magic 2 with a valid checksum, and a base offset above `after` and at most `upTo`.
 * Returns its position.
 */
export function* findIntactBatch(
  file: ReadableFile,
  { from, to }: ScanRange,
  { after, upTo }: { readonly after: number; readonly upTo: number },
): FileComputation<number | undefined> {
  for (let start = from; start < to; start += SEARCH_CHUNK_BYTES) {
    const bytes = yield* readAt(file, start, Math.min(SEARCH_CHUNK_BYTES + BATCH_OVERHEAD, to - start));
    for (let at = 0; at < SEARCH_CHUNK_BYTES && at + BATCH_OVERHEAD <= bytes.length; at++) {
      if (bytes[at + BatchField.magic] !== 2) continue;
      const offset = bytes.readBigInt64BE(at);
      const size = batchSizeAt(bytes, at);
      if (offset <= after || offset > upTo || size < BATCH_OVERHEAD || start + at + size > to) continue;
      if (intactAt(yield* readAt(file, start + at, size), 0) !== undefined) return start + at;
    }
  }
  return undefined;
}

/** Whether a batch follows a gap, and the next one in its buffer goes back into that gap. */
export function hasRaisedOffset(batch: RecordBatch, afterPrevious: number): boolean {
  if (batch.magic < 2 || batch.baseOffset <= afterPrevious) return false;
  const next = intactAt(batch.buffer, batch.end);
  return next?.magic === 2 && next.baseOffset > afterPrevious && next.baseOffset < batch.nextOffset;
}

function intactAt(buffer: Buffer, at: number): RecordBatch | undefined {
  try {
    const batch = batchAt(buffer, at);
    return batch?.isValid() === true ? batch : undefined;
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    return undefined;
  }
}
