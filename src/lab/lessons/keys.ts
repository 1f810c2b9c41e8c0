import { pause } from '../../base/pause.ts';
import type { ConsumerRecord } from '../../clients/kafka/consumer/state/consumer-record.ts';
import { Producer } from '../../clients/kafka/producer/producer.ts';
import { type Findings, LESSON_TOPIC } from '../../console/api/lessons.ts';
import { excerpt, readRecords, withAdmin, withProcess } from './clients.ts';
import type { Lesson } from './lesson.ts';

const FIRST_PARTITIONS = 3;
const KEYS = ['ana', 'bo', 'chen', 'dara', 'ana', 'bo', 'chen', 'dara'];
const MAX_SHOWN_PARTITIONS = 30;
const MAX_SHOWN_RECORDS = 24;
const MAX_TEXT_LENGTH = 40;
const METADATA_POLL_MS = 10;

export const keys: Lesson<'keys'> = async (cluster) => {
  await cluster.start();
  const counts = () => cluster.nodes.images().map((image) => image.topic(LESSON_TOPIC)?.partitions.size ?? 0);
  /** The next producer may ask any broker for the number of partitions. */
  const untilKnown = (count: number) =>
    withProcess(cluster, async ({ env }) => {
      while (Math.min(...counts()) < count) await pause(env.timers, METADATA_POLL_MS);
    });
  await withAdmin(cluster, (admin) =>
    admin.createTopics([{ name: LESSON_TOPIC, partitions: FIRST_PARTITIONS }]),
  );
  await untilKnown(FIRST_PARTITIONS);
  let sent = 0;
  return {
    actions: {
      send: () =>
        withProcess(cluster, async ({ env, bootstrapServers }) => {
          const producer = new Producer(env, { bootstrapServers });
          await Promise.all(
            KEYS.map((key) => producer.send({ topic: LESSON_TOPIC, key, value: `${++sent}` })),
          );
          return { action: 'send', count: KEYS.length };
        }),
      async addPartition() {
        const partitions = Math.max(...counts()) + 1;
        await withAdmin(cluster, (admin) =>
          admin.createPartitions([{ topic: LESSON_TOPIC, totalCount: partitions }]),
        );
        await untilKnown(partitions);
        return { action: 'addPartition', partitions };
      },
    },
    async check() {
      const logs = await readRecords(cluster, Math.min(Math.max(0, ...counts()), MAX_SHOWN_PARTITIONS));
      if (logs.every((records) => records.length === 0)) return { missing: 'records' };
      if (logs.length === FIRST_PARTITIONS) return { missing: 'partition' };
      const moved = firstMovedKey(logs.flat());
      if (moved === undefined) return { missing: 'movedKey' };
      const partitions = logs.map((records) =>
        records
          .slice(0, MAX_SHOWN_RECORDS)
          .map(({ key, value }) => excerpt(`${key}:${value}`, MAX_TEXT_LENGTH)),
      );
      return { findings: { partitions, moved } };
    },
  };
};

/** Considers only the lesson's records, whose values count up. */
function firstMovedKey(records: readonly ConsumerRecord[]): Findings['keys']['moved'] | undefined {
  for (const key of KEYS) {
    const own = records.filter((record) => `${record.key}` === key);
    const [first, ...later] = own.sort((a, b) => Number(`${a.value}`) - Number(`${b.value}`));
    const moved = later.find(({ partition }) => partition !== first?.partition);
    if (first !== undefined && moved !== undefined)
      return { key, from: first.partition, to: moved.partition };
  }
  return undefined;
}
