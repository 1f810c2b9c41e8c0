/** Keyed, compressible JSON from Java's producer. */
import assert from 'node:assert/strict';
import { type Throughput, throughputFigures } from '../java-loads.ts';
import { javaCommand, Tool } from '../program.ts';
import { compared, type Section } from '../section.ts';
import { medianCell } from '../table.ts';
import { createTopic, deleteTopic } from '../topics.ts';
import { sized, THOROUGH } from '../turns.ts';
import { cpuMeter } from '../usage.ts';
import { brokersBed, withBothApaches } from './sides.ts';

const producer = new Tool(async (job) =>
  javaCommand(job, 'applications/ApplicationTurns', await job.toolbox.apache()),
);

export function produceJson(
  name: string,
  partitions: number,
  records: number,
  settings: readonly string[] = [],
  topicConfig: Readonly<Record<string, string>> = {},
): Throughput {
  return {
    figures: throughputFigures(name),
    plan: THOROUGH,
    async prepare(brokers, job) {
      const program = await producer.get(job);
      const topic = await createTopic(brokers, partitions, topicConfig);
      const words = [topic, sized(job, records), `bootstrap.servers=${brokers.bootstrap}`, ...settings];
      assert.equal(await program.turn<number>('await', ...words), partitions);
      return {
        async turn() {
          const cpuSeconds = cpuMeter(brokers.pids);
          const [bytes, seconds] = await program.turn<[number, number]>('produce', ...words);
          return [bytes / 1e6 / seconds, cpuSeconds() / (bytes / 1e9)];
        },
        end: () => deleteTopic(brokers, topic),
      };
    },
  };
}

const manyPartitions = produceJson('keyed JSON, 200 partitions, default settings', 200, 60_000);

const table = compared({
  marker: 'applications',
  ...withBothApaches,
  steps: brokersBed(1).steps(
    ...['none', 'lz4', 'snappy', 'zstd', 'gzip'].map((codec) =>
      produceJson(
        `keyed JSON, 12 partitions, ${codec === 'none' ? 'uncompressed' : codec}`,
        12,
        codec === 'gzip' ? 30_000 : 80_000,
        [`compression.type=${codec}`, 'linger.ms=5'],
      ),
    ),
    manyPartitions,
  ),
});

export const applications: Section = {
  ...table,
  async measure(job) {
    const report = await table.measure(job);
    const rates = withBothApaches.columns.sides.map(
      (side) => `${side} ${medianCell(job.samples.of(manyPartitions.figures[0], side))} MB/s`,
    );
    return {
      ...report,
      readme: `Producing keyed JSON to 200 partitions, in a separate run: ${rates.join(', ')}.`,
    };
  },
};
