import { warnOnce } from '../../base/unknown-options.ts';
import { partitionOfKey } from '../../clients/kafka/producer/partitioners.ts';
import { partitionBytesAs } from '../core/key-partitions.ts';
import type { SourceNode } from '../core/model.ts';
import type { InputRecord } from '../core/record.ts';
import type { TaskOptions } from './options.ts';

const CHECKED_KEYS = 100;

/**
 * Warns if the first keys of an input are not where a co-partitioned repartition topic has them. Inputs that are only joined
 * with each other may share any partitioner.
 */
export function partitionerCheck(
  { applicationId, log, partitionCounts }: TaskOptions,
  { keys, internal, topic }: SourceNode,
): ((input: InputRecord, key: unknown) => void) | undefined {
  const count = partitionCounts?.get(topic) ?? 1;
  if (internal || keys === undefined || log === undefined || count <= 1) return undefined;
  if (!keys.group.topics.some((one) => one.internal && !one.hasPartitioner)) return undefined;
  const partitionBytes = partitionBytesAs(applicationId, keys.group.reference, keys.topic.key);
  let remaining = CHECKED_KEYS;
  return ({ key: bytes, partition }, key) => {
    if (remaining === 0 || bytes === null) return;
    remaining--;
    if (partitionOfKey(bytes, count) === partition) return;
    if (partitionBytes && partitionOfKey(partitionBytes(key, bytes), count) === partition) return;
    remaining = 0;
    warnOnce(
      log,
      `keys of ${topic} are not in the partitions that the default partitioner chooses, so joins and aggregations with repartitioned records miss them: write the topic with that partitioner (murmur2_random in librdkafka), or repartition() its stream. For a table, use stream().repartition().toTable(). To follow the topic's partitioner instead, pass it to the other side's rekey() or repartition()`,
    );
  };
}
