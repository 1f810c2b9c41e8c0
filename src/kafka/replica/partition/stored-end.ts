import { type LogOffsetMetadata, offsetOnly } from '../../log/common/log-types.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';
import type { ReplicationGuards } from './safety-checks.ts';

/**
 * Up to where a replica's own records count, for answers and high watermarks: in the page cache, and flushed where
 * `flush.messages` asks for it. Apache's append returns when both have happened.
 */
export function storedEnd(log: UnifiedLog, guards: ReplicationGuards): LogOffsetMetadata {
  if (log.isFlushDue) return offsetOnly(log.recoveryPoint);
  return guards.countsWhatIsWritten ? log.writes.end : log.logEnd;
}
