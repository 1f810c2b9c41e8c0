import { ByteReader } from '../../../../base/byte-reader.ts';
import { MalformedError } from '../../../../base/malformed-error.ts';

/**
 * Parses the topics in a subscription of protocol type `consumer`. Reads only the version 0 fields, which
 * start every version, so the coordinator does not depend on what assignors add. Returns undefined for
 * malformed bytes.
 */
export function subscribedTopics(metadata: Buffer): Set<string> | undefined {
  const reader = new ByteReader(metadata);
  try {
    reader.int16();
    const topics = new Set<string>();
    for (let left = reader.checkCount(reader.int32(), 2); left > 0; left--) {
      topics.add(reader.utf8(reader.int16()));
    }
    const userDataBytes = reader.int32();
    if (userDataBytes >= 0) reader.skip(userDataBytes);
    return topics;
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}

/** Like {@link subscribedTopics}, for the partitions in an assignment. An empty assignment has none. */
export function assignedPartitions(
  assignment: Buffer,
): readonly { readonly topic: string; readonly partitions: readonly number[] }[] | undefined {
  if (assignment.length === 0) return [];
  const reader = new ByteReader(assignment);
  try {
    reader.int16();
    return Array.from({ length: reader.checkCount(reader.int32(), 6) }, () => ({
      topic: reader.utf8(reader.int16()),
      partitions: Array.from({ length: reader.checkCount(reader.int32(), 4) }, () => reader.int32()),
    }));
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}
