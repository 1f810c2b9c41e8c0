import type { TimeSlicer } from '../../base/time-slicer.ts';
import type { UnifiedLog } from './unified-log.ts';

/**
 * Estimated microseconds. A file call can take milliseconds on a network file system, so a roll takes a whole
 * time slice, and the deletion of a segment a fifth.
 */
const ROLL_US = 3000;
const DELETION_US = 600;

/** Applies retention to a log, and charges a roll to the time slice. */
export function expireSegments(log: UnifiedLog, pace: TimeSlicer): void {
  const { segmentCount } = log;
  log.applyRetention();
  if (log.segmentCount > segmentCount) pace.spend(ROLL_US);
}

/** Deletes the segments below the log start in time slices, while `isWanted` returns true. */
export async function deleteExpiredSegments(
  log: UnifiedLog,
  pace: TimeSlicer,
  isWanted: () => boolean,
): Promise<void> {
  const mayDelete = (): boolean => !log.isClosed && isWanted();
  while (mayDelete()) {
    // The log start may have risen since the last segment.
    const prepared = log.prepareDeletion();
    if (prepared !== undefined) await prepared;
    const count = mayDelete() ? log.deleteOldSegments(1) : 0;
    if (count === 0) return;
    pace.spend(count * DELETION_US);
    if (pace.isSpent) await pace.nextTurn();
  }
}
