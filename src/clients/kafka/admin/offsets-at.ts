import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import type { Admin } from './admin.ts';
import { partitionKey } from './item-results.ts';
import type { OffsetSpec } from './list-offsets.ts';

/** A named position or timestamp, one offset for all partitions, or an offset per partition. */
export type ResetTarget = OffsetSpec | number | ((partition: TopicPartition) => number);

/**
 * Resolves `target` to an offset within each log, and returns it with the end offset, by
 * {@link partitionKey}.
 */
export async function offsetsAt(
  admin: Admin,
  partitions: readonly TopicPartition[],
  target: ResetTarget,
  signal: AbortSignal,
): Promise<Map<string, TopicPartition & { readonly offset: number; readonly end: number }>> {
  const query = (at: OffsetSpec) =>
    admin.listOffsets(
      partitions.map(({ topic, partition }) => ({ topic, partition, at })),
      { signal },
    );
  const given = typeof target === 'number' ? () => target : target;
  const ends = await query('latest');
  const found = await query(typeof given === 'function' ? 'earliest' : given);
  return new Map(
    partitions.map(({ topic, partition }) => {
      const key = partitionKey({ topic, partition });
      const end = ends.get(key)?.offset ?? 0;
      const at = found.get(key)?.offset ?? -1;
      // Clamp the offset to the log. A timestamp after the last record resolves to the end.
      const wanted = typeof given === 'function' ? Math.max(given({ topic, partition }), at, 0) : at;
      return [key, { topic, partition, offset: wanted < 0 ? end : Math.min(wanted, end), end }];
    }),
  );
}
