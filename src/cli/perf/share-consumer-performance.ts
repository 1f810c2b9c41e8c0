import { dateFormatter } from '../../base/date-format.ts';
import { ShareConsumer } from '../../clients/kafka/share/share-consumer.ts';
import type { Env } from '../../env/env.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { keyValueArgs } from '../common/overrides.ts';
import { shareConsumerOptionsFor } from '../console/share-consumer-options.ts';
import { illegalArgument } from '../java/java-error.ts';
import type { ShareConsumerPerfOptions } from '../options/kafka-share-consumer-perf-test.ts';
import { loadProperties } from '../tool/client-settings.ts';
import { withNetworkWarnings } from '../tool/network-warnings.ts';
import { type Amount, fixed, MEGABYTE, perSecond } from './latency-stats.ts';

const POLL_MS = 100;

/** One of the consumers that share the load. */
interface Reader {
  readonly consumer: ShareConsumer;
  readonly clientId: string;
  readonly amount: Amount;
}

interface Limits {
  readonly numRecords: number;
  readonly timeoutMs: number;
}

/** Runs several share consumers and prints their throughput, like `ShareConsumerPerformance` in 4.3. */
export async function measureShareConsumers(options: ShareConsumerPerfOptions): Promise<number> {
  const env = withNetworkWarnings(
    createNodeEnv({ logLevel: 'silent' }),
    'ShareConsumer clientId=perf-share-consumer-client',
  );
  const formatDate = dateFormatter(options.required('date-format'), 'local');
  const format = (timeMs: number) => formatDate(new Date(timeMs));
  if (!options.has('hide-header')) {
    console.log(
      'start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms',
    );
  }
  const readers = await createReaders(env, options);
  const limits: Limits = {
    numRecords: Number(options.bigint(options.has('messages') ? 'messages' : 'num-records') ?? 0n),
    timeoutMs: Number(options.bigint('timeout') ?? 0n),
  };
  const total: Amount = { records: 0, bytes: 0 };
  const startMs = env.clock.nowMs();
  for (const { consumer } of readers) consumer.subscribe(options.required('topic'));
  const reports = new Reports(env, options, format);
  await Promise.all(
    readers.map((reader, index) => read(env, reader, total, limits, reports.of(index + 1, reader))),
  );
  const endMs = env.clock.nowMs();
  const stats = (amount: Amount) =>
    statsText(amount, endMs - startMs, `${format(startMs)}, ${format(endMs)}`);
  if (options.has('show-consumer-stats')) {
    for (const [index, { clientId, amount }] of readers.entries()) {
      const who = `Share consumer ${index + 1} having client id ${clientId}`;
      console.log(`${who} consumption metrics- ${stats(amount)}`);
    }
  }
  if (total.records < limits.numRecords) {
    console.log(
      `WARNING: Exiting before consuming the expected number of records: none arrived for ${limits.timeoutMs} ms. Produce more, or raise --timeout.`,
    );
  }
  for (const { consumer } of readers) await consumer.commit();
  console.log(stats(total));
  for (const { consumer } of readers) await consumer.close({ timeoutMs: 500 });
  return 0;
}

function statsText({ records, bytes }: Amount, elapsedMs: number, dates: string): string {
  const megabytes = bytes / MEGABYTE;
  const rates = `${perSecond(megabytes, elapsedMs)}, ${perSecond(records, elapsedMs)}`;
  return `${dates}, ${fixed(megabytes, 4)}, ${rates}, ${records}, ${elapsedMs}`;
}

async function read(
  env: Env,
  { consumer, amount }: Reader,
  total: Amount,
  { numRecords, timeoutMs }: Limits,
  report: (nowMs: number) => void,
): Promise<void> {
  let nowMs = env.clock.nowMs();
  let lastConsumedMs = nowMs;
  while (total.records < numRecords && nowMs - lastConsumedMs <= timeoutMs) {
    const records = await consumer.poll({ timeoutMs: POLL_MS });
    nowMs = env.clock.nowMs();
    if (records.length === 0) continue;
    lastConsumedMs = nowMs;
    for (const { key, value } of records) {
      const bytes = (key?.length ?? 0) + (value?.length ?? 0);
      for (const counted of [amount, total]) {
        counted.records++;
        counted.bytes += bytes;
      }
    }
    report(nowMs);
  }
}

/** Prints a line per interval and consumer with `--show-detailed-stats`. */
class Reports {
  private readonly env: Env;
  private readonly isWanted: boolean;
  private readonly intervalMs: number;
  private readonly format: (timeMs: number) => string;

  constructor(env: Env, options: ShareConsumerPerfOptions, format: (timeMs: number) => string) {
    this.env = env;
    this.format = format;
    this.isWanted = options.has('show-detailed-stats');
    this.intervalMs = Number(options.bigint('reporting-interval') ?? 0n);
    if (this.intervalMs <= 0) throw illegalArgument('--reporting-interval is too low: write 1 or more.');
  }

  of(number: number, { amount }: Reader): (nowMs: number) => void {
    let lastMs = this.env.clock.nowMs();
    let last = { ...amount };
    return (nowMs) => {
      const elapsedMs = nowMs - lastMs;
      if (elapsedMs < this.intervalMs) return;
      if (this.isWanted) {
        const megabytes = ((amount.bytes - last.bytes) / MEGABYTE / elapsedMs) * 1000;
        const records = ((amount.records - last.records) / elapsedMs) * 1000;
        const rates = `${fixed(amount.bytes / MEGABYTE, 4)}, ${fixed(megabytes, 4)}, ${fixed(records, 4)}`;
        const dates = `${this.format(lastMs)}, ${this.format(nowMs)}`;
        console.log(`${dates}, ${rates}, ${amount.records}, ${elapsedMs} for share consumer ${number}`);
      }
      lastMs = nowMs;
      last = { ...amount };
    };
  }
}

async function createReaders(env: Env, options: ShareConsumerPerfOptions): Promise<Reader[]> {
  const properties = consumerProperties(env, options);
  const threads = options.number('threads') ?? 1;
  const base = properties.get('client.id') ?? '';
  const readers: Reader[] = [];
  for (let number = 1; number <= threads; number++) {
    const clientId = threads === 1 ? base : `${base}-${number}`;
    const settings = await shareConsumerOptionsFor(new Map([...properties, ['client.id', clientId]]));
    readers.push({ consumer: new ShareConsumer(env, settings), clientId, amount: { records: 0, bytes: 0 } });
  }
  return readers;
}

function consumerProperties(env: Env, options: ShareConsumerPerfOptions): Map<string, string> {
  const file = options.text('consumer.config') ?? options.text('command-config');
  const properties = loadProperties(env, file);
  for (const [key, value] of keyValueArgs(options.all('command-property'))) properties.set(key, value);
  properties.set('bootstrap.servers', options.required('bootstrap-server'));
  properties.set('group.id', options.required('group'));
  properties.set('receive.buffer.bytes', String(options.bigint('socket-buffer-size')));
  properties.set('fetch.max.bytes', String(options.bigint('fetch-size')));
  properties.set('check.crcs', 'false');
  if (!properties.has('client.id')) properties.set('client.id', 'perf-share-consumer-client');
  return properties;
}
