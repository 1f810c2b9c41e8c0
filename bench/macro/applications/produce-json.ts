/** Keyed, compressible JSON from Java's producer. */
import assert from 'node:assert/strict';
import { type Throughput, throughputFigures } from '../java-loads.ts';
import { javaCommand, Tool } from '../program.ts';
import { createTopic, deleteTopic } from '../topics.ts';
import { sized, THOROUGH } from '../turns.ts';
import { cpuMeter } from '../usage.ts';

const producer = new Tool(async (job) =>
  javaCommand(job, 'applications/ApplicationTurns', await job.toolbox.apache()),
);

export function produceJson(
  name: string,
  partitions: number,
  records: number,
  settings: readonly string[] = [],
  topicConfig: Readonly<Record<string, string>> = {},
  command: 'produce' | 'deliver' = 'produce',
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
          const [bytes, seconds] = await program.turn<[number, number]>(command, ...words);
          return [bytes / 1e6 / seconds, cpuSeconds() / (bytes / 1e9)];
        },
        end: () => deleteTopic(brokers, topic),
      };
    },
  };
}
