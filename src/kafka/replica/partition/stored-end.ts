import type { LogOffsetMetadata } from '../../log/common/log-types.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';

/**
 * The offset up to which a replica's own records count for responses and the high watermark: they must be
 * durable, or in the page cache if `flush.messages` allows that.
 */
export function storedEnd(log: UnifiedLog): LogOffsetMetadata {
  const { durability, writes } = log;
  const written = writes.end;
  return durability.isDue && durability.end.messageOffset <= written.messageOffset ? durability.end : written;
}
