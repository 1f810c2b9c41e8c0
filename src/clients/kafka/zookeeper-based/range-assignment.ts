/**
 * Assigns a topic's sorted partitions to the sorted threads in contiguous ranges; the first threads take the
 * remainder. Every member computes the same result from the same znodes (`kafka.consumer.RangeAssignor` in
 * 0.8).
 */
export function assignRange(
  partitions: readonly number[],
  threads: readonly string[],
): ReadonlyMap<number, string> {
  const sorted = partitions.toSorted((a, b) => a - b);
  const consumers = threads.toSorted();
  const share = Math.floor(sorted.length / consumers.length);
  const extra = sorted.length % consumers.length;
  const owners = new Map<number, string>();
  for (const [position, consumer] of consumers.entries()) {
    const start = share * position + Math.min(position, extra);
    const end = start + share + (position < extra ? 1 : 0);
    for (const partition of sorted.slice(start, end)) owners.set(partition, consumer);
  }
  return owners;
}
