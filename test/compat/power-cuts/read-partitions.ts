import { createConsumer, stringSerde } from '../../../src/clients/index.ts';
import { readUntil } from '../../../src/clients/kafka/consumer/read-until.ts';

export interface StoredRecord {
  readonly offset: number;
  readonly value: string;
}

/** The records of each partition up to its high watermark. With `read_committed`, it waits for open transactions. */
export async function readPartitions(
  bootstrapServers: string,
  topic: string,
  count: number,
  isolationLevel: 'read_committed' | 'read_uncommitted' = 'read_committed',
): Promise<StoredRecord[][]> {
  await using consumer = createConsumer({
    bootstrapServers,
    fetchMaxWaitMs: 20,
    isolationLevel,
    valueDeserializer: stringSerde,
  });
  // A reader of committed records would get the last stable offset, which is behind while markers are being written.
  await using uncommitted = createConsumer({ bootstrapServers, isolationLevel: 'read_uncommitted' });
  const partitions = Array.from({ length: count }, (_, partition) => ({ topic, partition }));
  const ends = await uncommitted.endOffsets(partitions);
  consumer.assign(partitions);
  const stored = partitions.map((): StoredRecord[] => []);
  for await (const { records } of readUntil(consumer, ends, { stallTimeoutMs: 60_000 }))
    for (const { partition, offset, value } of records)
      stored[partition]?.push({ offset, value: `${value}` });
  return stored;
}
