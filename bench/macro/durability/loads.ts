/** The loads of the table, each with a name that begins with a prefix. */
import { oneAtATime, produceJson } from '../applications/produce-json.ts';
import { produce, type Throughput } from '../java-loads.ts';
import { commitEachRecord, produceWithLibrdkafka } from './librdkafka-loads.ts';

/** A side that needs longer for a load's records gets fewer of them. */
const TURN_MS = 250;
const LONG_TURN_MS = 1000;

/**
 * A side's turns grow with its best rate so far. They begin with `leastShare` of the load's records, which must
 * fill several batches for each partition.
 */
export function sizedByTime(load: Throughput, leastShare: number, turnMs = TURN_MS): Throughput {
  return {
    ...load,
    async prepare(brokers, job) {
      const run = await load.prepare(brokers, job);
      if (run === undefined) return undefined;
      let share = leastShare;
      return {
        ...run,
        async turn() {
          const fromMs = performance.now();
          const values = await run.turn(share);
          const fitting = (share * turnMs) / (performance.now() - fromMs);
          share = Math.min(1, Math.max(share, fitting));
          return values;
        },
      };
    },
  };
}

const lingering = (codec: string): string[] => [`compression.type=${codec}`, 'linger.ms=5'];

const manyPartitions = (prefix: string): Throughput =>
  produceJson(`${prefix}: 200 partitions with default settings`, 200, 48_000);

export function producerLoads(prefix: string): Throughput[] {
  const compacted = { 'cleanup.policy': 'compact' };
  const loads: [Throughput, leastShare: number][] = [
    [produce(`${prefix}: 1 KB records`, { records: 60_000 }), 0.02],
    [produce(`${prefix}: 100 B records`, { records: 400_000, recordBytes: 100 }), 0.02],
    [produceJson(`${prefix}: JSON with lz4`, 12, 100_000, lingering('lz4')), 0.1],
    [
      produceJson(
        `${prefix}: JSON with snappy to a compacted topic`,
        12,
        100_000,
        lingering('snappy'),
        compacted,
      ),
      0.1,
    ],
    [produce(`${prefix}: 500 KB records`, { records: 100, recordBytes: 500_000, partitions: 6 }), 0.2],
    [produceJson(`${prefix}: live consumers of 60 partitions`, 60, 30_000, [], {}, 'deliver'), 0.33],
    [manyPartitions(prefix), 0.5],
    [produceJson(`${prefix}: 200 partitions with 1 KB batches`, 200, 20_000, ['batch.size=1024']), 0.06],
  ];
  return loads.map(([load, leastShare]) => sizedByTime(load, leastShare));
}

export function awaitedSender(prefix: string): Throughput {
  return sizedByTime(oneAtATime(`${prefix}: a sender that awaits each record`, 'send', 1, 1000), 0.05);
}

export function transactions(prefix: string): Throughput {
  return sizedByTime(oneAtATime(`${prefix}: transactions of 20 records`, 'transact', 12, 100), 0.1);
}

/** Its batches are small at first, so it needs longer turns. */
export function librdkafkaProducer(prefix: string): Throughput {
  return sizedByTime(
    produceWithLibrdkafka(`${prefix}: librdkafka to 100 partitions`, 200_000),
    0.15,
    LONG_TURN_MS,
  );
}

export function asynchronousCommits(prefix: string, leastShare: number): Throughput {
  return sizedByTime(
    commitEachRecord(`${prefix}: librdkafka commits after each record`, 5000),
    leastShare,
    LONG_TURN_MS,
  );
}

/**
 * For a disk on which a sync for each batch takes seconds in even the smallest turn. A producer that sends as fast
 * as it can would hide that cost in large batches, so librdkafka's keeps a steady rate.
 */
export function serialDiskProducers(prefix: string): Throughput[] {
  const steady = produceWithLibrdkafka(`${prefix}: librdkafka offers 0.2 MB/s to 100 partitions`, 1000, 1000);
  return [
    sizedByTime(manyPartitions(prefix), 0.33, LONG_TURN_MS),
    sizedByTime(steady, 0.15, 2 * LONG_TURN_MS),
  ];
}
