/** Loads from librdkafka, which sends many requests without waiting for their responses. */
import type { Brokers } from '../brokers.ts';
import { type Throughput, throughputFigures } from '../java-loads.ts';
import { compileWithLibrdkafka } from '../librdkafka.ts';
import { Tool } from '../program.ts';
import { createTopic, deleteTopic } from '../topics.ts';
import { type Job, sized } from '../turns.ts';
import { cpuMeter } from '../usage.ts';

const clients = new Tool(async (job) => [await compileWithLibrdkafka(job, 'durability/librdkafka-turns.c')]);

/** Resolves to the rate, and the servers' seconds of CPU time for 1,000 of what it counts. */
async function turn(
  job: Job,
  { bootstrap, pids }: Brokers,
  [command, topic]: readonly ['produce' | 'commit', string],
  records: number,
  perSecond = 0,
): Promise<number[]> {
  const program = await clients.get(job);
  const words = [command, bootstrap, topic, sized(job, Math.ceil(records)), perSecond];
  const cpuSeconds = cpuMeter(pids);
  const [amount, seconds] = await program.turn<[number, number]>(...words);
  return [amount / seconds, (cpuSeconds() * 1000) / amount];
}

/** Sends keyed records of 200 B to 100 partitions; as fast as it can, unless `perSecond` is given. */
export function produceWithLibrdkafka(name: string, records: number, perSecond?: number): Throughput {
  return {
    figures: throughputFigures(name),
    async prepare(brokers, job) {
      const topic = await createTopic(brokers, 100);
      return {
        turn: (share = 1) => turn(job, brokers, ['produce', topic], records * share, perSecond),
        end: () => deleteTopic(brokers, topic),
      };
    },
  };
}

/** A failed commit or a lost session fails the turn. */
export function commitEachRecord(name: string, records: number): Throughput {
  return {
    figures: [
      { name, unit: 'commits/s' },
      { name: `${name}, server CPU`, unit: 'ms' },
    ],
    async prepare(brokers, job) {
      const topic = await createTopic(brokers, 1);
      await turn(job, brokers, ['produce', topic], records);
      return {
        turn: (share = 1) => turn(job, brokers, ['commit', topic], records * share),
        end: () => deleteTopic(brokers, topic),
      };
    },
  };
}
