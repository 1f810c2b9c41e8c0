import { batchAt } from '../../../wire/kafka/records/batch.ts';
import { type FileComputation, type ReadableFile, readAt } from '../common/file-io.ts';
import { scanHeaders } from './batch-scan.ts';
import type { LogSegment } from './segment.ts';
import { unlessDamaged } from './segment-damage.ts';

/** An entry this close to the last write of its segment is not checked, which saves most segments a read. */
const PLAUSIBLE_MS = 60_000;

/**
 * Compares the last entry of the time index with the segment's last batches. Retention deletes the segment by that entry,
 * which has no checksum. Returns the problem, or undefined.
 */
export function* timeIndexDamage(segment: LogSegment): FileComputation<string | undefined> {
  const { timeIndex, records } = segment;
  const { timestamp } = timeIndex.lastEntry;
  // Without an entry, retention uses the file's modification time.
  if (timeIndex.entries === 0 || timestamp >= segment.modifiedMs - PLAUSIBLE_MS) return undefined;
  // Without `readError`, an unreadable block only ends this check, and does not fail the load.
  const file: ReadableFile = {
    read: (...read) => records.read(...read),
    readAsync: (...read) => records.readAsync(...read),
  };
  let laterBytes = 0;
  const position = yield* unlessDamaged(
    scanHeaders(file, { from: segment.lastEntry.position, to: segment.sizeBytes }, (batch) => {
      if (batch.maxTimestamp > timestamp) laterBytes = batch.sizeInBytes;
      return laterBytes === 0;
    }),
  );
  if (position === undefined || laterBytes === 0) return undefined;
  // If the batch is what is damaged, the indexes are better than rebuilt ones.
  if (batchAt(yield* readAt(file, position, laterBytes), 0)?.isValid() !== true) return undefined;
  return 'the time index is damaged, a batch is later than its last timestamp';
}
