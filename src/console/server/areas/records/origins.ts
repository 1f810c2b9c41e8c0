/** Translates between the origins and cursors of the console's calls, and the positions of a scan. */

import type { PartitionScan } from '../../../../clients/kafka/scan/scan.ts';
import type { TopicLog } from '../../../../clients/kafka/scan/topic-log.ts';
import type { Cursor, Origin } from '../../../api/records.ts';

export function goesBackwards(from: Origin): boolean {
  return from === 'newest' || (typeof from === 'object' && 'before' in from);
}

/** A partition that is missing from a cursor is assumed to have been created after the cursor. */
export async function partitionScansAt(log: TopicLog, from: Origin): Promise<PartitionScan[]> {
  const [starts, ends] = await Promise.all([log.starts(), log.ends()]);
  let wanted: (partition: number) => number;
  if (typeof from === 'string') wanted = () => (from === 'newest' ? Number.POSITIVE_INFINITY : 0);
  else if ('offset' in from) wanted = () => from.offset;
  else {
    const given =
      'timeMs' in from
        ? await log.offsetsAt(from.timeMs)
        : new Map('before' in from ? from.before : from.after);
    wanted = (partition) => {
      const offset = given.get(partition) ?? 0;
      return offset < 0 ? Number.POSITIVE_INFINITY : offset;
    };
  }
  return log.partitions.map((partition) => {
    const [start, end] = [starts.get(partition) ?? 0, ends.get(partition) ?? 0];
    return { partition, start, end, position: Math.max(start, Math.min(end, wanted(partition))) };
  });
}

/**
 * Returns the positions known from the origin alone. Without them, a leaderless partition would later look
 * new and all its records would be shown.
 */
export function givenCursor({ leaderless }: TopicLog, from: Origin): Cursor {
  const all = (offset: number): Cursor => leaderless.map((partition) => [partition, offset]);
  if (typeof from === 'string') return from === 'newest' ? all(Number.MAX_SAFE_INTEGER) : [];
  if ('offset' in from) return all(from.offset);
  return 'before' in from ? from.before : 'after' in from ? from.after : [];
}

/** Partitions that currently have no leader keep their position from `before`. */
export function cursorOf(lanes: readonly PartitionScan[], before: Cursor = []): Cursor {
  return [...new Map([...before, ...lanes.map(({ partition, position }) => [partition, position] as const)])];
}
