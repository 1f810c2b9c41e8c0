/** Loads from a tool that leaves the cores to the server. */
import { join } from 'node:path';
import type { Brokers } from './brokers.ts';
import { withIdleConnection } from './idle-connection.ts';
import type { Consumed } from './light/consume.ts';
import type { Produced, ProduceLoad } from './light/produce.ts';
import { Tool } from './program.ts';
import { createTopic, deleteTopic } from './topics.ts';
import { type Job, type Load, sized } from './turns.ts';

const lightTool = new Tool(async ({ toolbox }) => [
  process.execPath,
  join(toolbox.root, 'dist/bench/macro/light/main.js'),
]);

/** Records of 1 KB, in batches as Java's producer makes them. */
function recordsOf(records: number): ProduceLoad {
  return { recordBytes: 1000, batchBytes: 16_384, records };
}

async function light<T>(
  job: Job,
  { bootstrap, tls }: Brokers,
  [kind, topic]: readonly [string, string],
  load: object,
): Promise<T> {
  const program = await lightTool.get(job);
  return program.turn<T>(kind, tls?.bootstrap ?? bootstrap, topic, JSON.stringify({ ca: tls?.ca, ...load }));
}

/** Creates a topic of six partitions with at least so many records of 1 KB. */
export async function fillTopic(job: Job, brokers: Brokers, records: number): Promise<string> {
  const topic = await createTopic(brokers, 6);
  await light(job, brokers, ['produce', topic], recordsOf(records));
  return topic;
}

/** Produces records of 1 KB to one partition, or consumes them from six, as fast as the broker allows. */
export function lightLoad(kind: 'produce' | 'consume', full: number): Load<Brokers> {
  const name = `light: ${kind} 1 KB`;
  return {
    figures: [
      { name, unit: 'MB/s' },
      { name: `${name}, longest stall`, unit: 'ms' },
    ],
    async prepare(brokers, job) {
      const records = sized(job, full);
      const topic = await (kind === 'produce' ? createTopic(brokers, 1) : fillTopic(job, brokers, records));
      const load = kind === 'produce' ? recordsOf(records) : {};
      return {
        turn: () =>
          withIdleConnection(brokers.bootstrap, async () => {
            const { mbPerSecond } = await light<Produced | Consumed>(job, brokers, [kind, topic], load);
            return mbPerSecond;
          }),
        end: () => deleteTopic(brokers, topic),
      };
    },
  };
}
