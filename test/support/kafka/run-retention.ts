import type { UnifiedLog } from '../../../src/kafka/log/unified-log.ts';

/** Applies retention and deletes the expired segments in the same turn. Returns how many. */
export function runRetention(log: UnifiedLog): number {
  log.applyRetention();
  return log.deleteOldSegments();
}
