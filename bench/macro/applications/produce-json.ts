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

interface JsonLoad {
  /** Of ApplicationTurns.java. */
  readonly command: string;
  readonly partitions: number;
  /** Of records or transactions in a turn. */
  readonly count: number;
  readonly settings?: readonly string[];
  readonly topicConfig?: Readonly<Record<string, string>>;
}

/** The second figure is the servers' seconds of CPU time for 1,000 of what the first counts per second. */
function jsonLoad(figures: Throughput['figures'], load: JsonLoad): Throughput {
  const { command, partitions, count, settings = [], topicConfig } = load;
  return {
    figures,
    plan: THOROUGH,
    async prepare(brokers, job) {
      const program = await producer.get(job);
      const topic = await createTopic(brokers, partitions, topicConfig);
      const words = [`bootstrap.servers=${brokers.bootstrap}`, ...settings];
      assert.equal(await program.turn<number>('await', topic, 0, ...words), partitions);
      return {
        async turn(share = 1) {
          const size = sized(job, Math.ceil(count * share));
          const cpuSeconds = cpuMeter(brokers.pids);
          const [amount, seconds] = await program.turn<[number, number]>(command, topic, size, ...words);
          return [amount / seconds, (cpuSeconds() * 1000) / amount];
        },
        end: () => deleteTopic(brokers, topic),
      };
    },
  };
}

export function produceJson(
  name: string,
  partitions: number,
  records: number,
  settings: readonly string[] = [],
  topicConfig: Readonly<Record<string, string>> = {},
  command: 'produce' | 'deliver' = 'produce',
): Throughput {
  return jsonLoad(throughputFigures(name), { command, partitions, count: records, settings, topicConfig });
}

/** Each record or transaction waits until the previous one is acknowledged. */
export function oneAtATime(
  name: string,
  command: 'send' | 'transact',
  partitions: number,
  count: number,
): Throughput {
  const rate = { name, unit: command === 'send' ? 'records/s' : 'transactions/s' };
  return jsonLoad([rate, { name: `${name}, server CPU`, unit: 'ms' }], { command, partitions, count });
}
