import { partitionKey } from '../clients/kafka/admin/item-results.ts';
import type { TopicPartition } from '../clients/kafka/cluster/cluster-metadata.ts';
import { Consumer } from '../clients/kafka/consumer/consumer.ts';
import type { IsolationLevel } from '../clients/kafka/consumer/consumer-options.ts';
import type { ConsumerRecord } from '../clients/kafka/consumer/consumer-record.ts';
import type { Inspector } from './inspector.ts';

/** Only a partition that ends with what is not handed over, such as the marker of a transaction, takes so long. */
const POLL_MS = 2;

/** Where to begin in a partition; without an offset, at its earliest. */
export type ReadFrom = TopicPartition & { readonly offset?: number | undefined };

/** All that these partitions have now, by partition and offset. */
export async function readToEnd(
  { env, admin, clientOptions }: Inspector,
  starts: readonly ReadFrom[],
  isolationLevel: IsolationLevel,
  signal?: AbortSignal,
): Promise<ConsumerRecord[]> {
  const call = signal === undefined ? {} : { signal };
  const queries = starts.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }));
  const ends = await admin.listOffsets(queries, { isolationLevel, ...call });
  const endOf = (partition: TopicPartition) => ends.get(partitionKey(partition))?.offset ?? 0;
  let unread = starts.filter((start) => (start.offset ?? 0) < endOf(start));
  if (unread.length === 0) return [];
  const consumer = new Consumer(env, {
    isolationLevel,
    autoOffsetReset: 'earliest',
    allowAutoCreateTopics: false,
    ...clientOptions,
  });
  try {
    consumer.assign(unread.map(({ topic, partition }) => ({ topic, partition })));
    for (const start of unread) if (start.offset !== undefined) consumer.seek(start, start.offset);
    const records: ConsumerRecord[] = [];
    while (unread.length > 0) {
      for (const record of await consumer.poll({ timeoutMs: POLL_MS, ...call })) records.push(record);
      const positions = await Promise.all(unread.map((start) => consumer.position(start, call)));
      unread = unread.filter((start, index) => (positions[index] ?? 0) < endOf(start));
    }
    return records.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
  } finally {
    await consumer.close({ timeoutMs: 0 });
  }
}
