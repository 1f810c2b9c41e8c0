import { javaStringHash } from '../../base/java-string-hash.ts';

/**
 * Returns items in the iteration order of a `java.util.HashMap` or `HashSet` filled in the given order.
 * Apache's tools print several tables in that order, and scripts may depend on it. `expected` is the map's
 * initial capacity, which defaults to 16 in Java.
 */
export function hashOrder<T>(items: readonly T[], hashOf: (item: T) => number, expected = 16): T[] {
  let size = 1;
  while (size < expected) size *= 2;
  while (items.length > size * 0.75) size *= 2;
  const bins = items.map((item, put) => {
    const hash = hashOf(item);
    return { item, put, bin: (hash ^ (hash >>> 16)) & (size - 1) };
  });
  return bins.sort((a, b) => a.bin - b.bin || a.put - b.put).map(({ item }) => item);
}

/** {@link hashOrder} for strings. */
export function stringHashOrder(texts: readonly string[], expected?: number): string[] {
  return hashOrder(texts, javaStringHash, expected);
}

/** `TopicPartition.hashCode`. */
export function partitionHash({ topic, partition }: { topic: string; partition: number }): number {
  return (Math.imul(31, 31 + partition) + javaStringHash(topic)) | 0;
}
