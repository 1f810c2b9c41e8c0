import { resolve } from 'node:path';
import { Producer } from '../../clients/kafka/producer/producer.ts';
import type { Sendable } from '../../clients/kafka/producer/producer-options.ts';
import type { Env } from '../../env/env.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { textOfFile } from '../../storage/text-file.ts';
import type { ArgValues } from '../argparse/parse-args.ts';
import { illegalArgument, JavaError } from '../java/java-error.ts';
import { asRecordsError } from '../java/kafka-failure.ts';
import { loadProperties, producerOptionsFor } from '../tool/client-settings.ts';
import { withNetworkWarnings } from '../tool/network-warnings.ts';
import { LatencyStats } from './latency-stats.ts';
import { printProducerMetrics } from './print-metrics.ts';
import { ThroughputThrottler } from './throughput-throttler.ts';

/** Yield to the event loop after this many records, so that responses are processed. */
const RECORDS_PER_TURN = 100;
const NEVER = new AbortController().signal;

/** Sends records and prints the throughput and latency, like `ProducerPerformance`. */
export async function measureProducer(values: ArgValues): Promise<number> {
  const env = withNetworkWarnings(
    createNodeEnv({ logLevel: 'silent' }),
    'Producer clientId=perf-producer-client',
  );
  const payloadOf = payloads(env, values);
  const properties = producerProperties(env, values);
  const durationMs = values.number('transaction-duration-ms') ?? 0;
  const producer = new Producer<Sendable, Sendable>(env, await producerOptionsFor(properties));
  const numRecords = values.number('num-records') ?? 0;
  if (durationMs > 0) await producer.initTransactions();
  const stats = new LatencyStats(numRecords, env.clock.nowMs(), (line) => console.log(line));
  await sendAll(env, producer, stats, {
    topic: values.required('topic'),
    numRecords,
    throughput: values.number('throughput') ?? -1,
    transactionDurationMs: durationMs,
    payloadOf,
  });
  if (values.has('print-metrics')) {
    await producer.flush();
    stats.printTotal(env.clock.nowMs());
    printProducerMetrics(properties.get('client.id') ?? '', producer.metrics());
    await producer.close();
  } else {
    await producer.close();
    stats.printTotal(env.clock.nowMs());
  }
  return 0;
}

interface Load {
  readonly topic: string;
  readonly numRecords: number;
  readonly throughput: number;
  /** 0 disables transactions. */
  readonly transactionDurationMs: number;
  readonly payloadOf: (index: number) => Sendable;
}

async function sendAll(
  env: Env,
  producer: Producer<Sendable, Sendable>,
  stats: LatencyStats,
  load: Load,
): Promise<void> {
  const { topic, numRecords, transactionDurationMs } = load;
  const { clock } = env;
  const throttler = new ThroughputThrottler(env, load.throughput);
  let inTransaction = false;
  let begunMs = 0;
  for (let index = 0; index < numRecords; index++) {
    const value = load.payloadOf(index);
    if (transactionDurationMs > 0 && !inTransaction) {
      producer.beginTransaction();
      inTransaction = true;
      begunMs = clock.nowMs();
    }
    const sentMs = clock.nowMs();
    producer.send({ topic, value }).then(
      () => {
        const nowMs = clock.nowMs();
        stats.record(nowMs - sentMs, value.length, nowMs);
      },
      (error: unknown) => {
        const known = asRecordsError(error);
        console.error(known instanceof JavaError ? known.toTrace() : known);
      },
    );
    if (inTransaction && transactionDurationMs <= sentMs - begunMs) {
      await producer.commitTransaction();
      inTransaction = false;
    }
    if (throttler.shouldThrottle(index, sentMs)) await throttler.throttle(NEVER);
    else if (index % RECORDS_PER_TURN === 0) await new Promise<void>((resolve) => env.timers.soon(resolve));
    if (!producer.hasRoom) await producer.room();
  }
  if (inTransaction) await producer.commitTransaction();
}

/** Returns the payload generator that the options select. */
function payloads(env: Env, values: ArgValues): (index: number) => Sendable {
  const file = values.text('payload-file');
  if (file !== undefined) {
    const list = readPayloads(env, file, values.required('payload-delimiter'));
    return () => list[env.random.below(list.length)] ?? '';
  }
  const size = values.number('record-size');
  if (size === undefined) return (index) => String(index);
  // Each record is a random slice of one buffer of random letters.
  const letters = Buffer.from(env.random.bytes(size + 65_536).map((byte) => 65 + (byte % 26)));
  return () => {
    const at = env.random.below(65_536);
    return letters.subarray(at, at + size);
  };
}

function readPayloads(env: Env, path: string, delimiter: string): string[] {
  console.log(`Reading payloads from: ${resolve(path)}`);
  const stat = env.disk.stat(path);
  if (stat === undefined || stat.size === 0) {
    throw illegalArgument('--payload-file is missing or empty: name a file with at least one payload.');
  }
  const text = textOfFile(env.disk.readFile(path));
  const list = text.split(delimiter === '\\n' ? /\r?\n/ : delimiter);
  while (list.length > 1 && list.at(-1) === '') list.pop();
  console.log(`Number of messages read: ${list.length}`);
  return list;
}

function producerProperties(env: Env, values: ArgValues): Map<string, string> {
  const properties = loadProperties(env, values.text('producer.config'));
  for (const text of values.all('producer-props')) {
    const [key = '', value, ...more] = text.split('=');
    if (value === undefined || value === '' || more.length > 0) {
      throw illegalArgument(`Invalid property: ${text}`);
    }
    properties.set(key, value);
  }
  if ((values.number('transaction-duration-ms') ?? 0) > 0) {
    properties.set('transactional.id', values.required('transactional-id'));
  }
  if (!properties.has('client.id')) properties.set('client.id', 'perf-producer-client');
  return properties;
}
