import { getOrPut } from '../../base/get-or-put.ts';

/** One partition of one topic. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Clients may name whatever they like: the keys that are remembered are bounded in count and length. */
const MAX_KEYS = 65_536;
const MAX_TOPIC_LENGTH = 249;

/** A request looks its partitions up a dozen times, and a text that is new has to be copied and hashed for each. */
const keys = new Map<string, Map<number, string>>();
let keyCount = 0;

/** `topic-partition`: unique, as topic names and partition numbers go; also the name of the log's directory. */
export function topicPartitionKey({ topic, partition }: TopicPartition): string {
  const known = keys.get(topic)?.get(partition);
  if (known !== undefined) return known;
  const key = `${topic}-${partition}`;
  if (topic.length > MAX_TOPIC_LENGTH) return key;
  if (keyCount++ % MAX_KEYS === 0) keys.clear();
  getOrPut(keys, topic, () => new Map<number, string>()).set(partition, key);
  return key;
}
