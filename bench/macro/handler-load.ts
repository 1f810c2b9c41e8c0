/**
 * Prints how many records a second are handled, from the first one on, until all are done or the time is up.
 * usage: handler-load.js BOOTSTRAP loops|partition|key PARTITIONS WAIT_MS RECORDS WITHIN_MS
 */
import { setTimeout as delay } from 'node:timers/promises';
import { createConsumer } from '../../src/clients/kafka/index.ts';

const [bootstrapServers = '', way = '', ...numbers] = process.argv.slice(2);
const [partitions = 0, waitMs = 0, records = 0, withinMs = 0] = numbers.map(Number);
const all = Array.from({ length: partitions }, (_, partition) => ({ topic: 'jobs', partition }));
let startMs: number | undefined;
let done = 0;

function end(): never {
  console.log((done * 1000) / (performance.now() - (startMs ?? 0)));
  process.exit(0);
}

async function handle(): Promise<void> {
  if (startMs === undefined) {
    startMs = performance.now();
    setTimeout(end, withinMs);
  }
  if (waitMs > 0) await delay(waitMs);
  if (++done === records) end();
}

function consumerOf(assigned: typeof all) {
  const consumer = createConsumer({
    bootstrapServers,
    groupId: `bench-${process.pid}`,
    autoOffsetReset: 'earliest',
  });
  consumer.assign(assigned);
  return consumer;
}

if (way === 'key') await consumerOf(all).run(handle, { order: 'key', concurrency: 100 });
else if (way === 'partition') await consumerOf(all).run(handle, { concurrency: partitions });
else {
  await Promise.all(
    all.map(async (one) => {
      for await (const _record of consumerOf([one])) await handle();
    }),
  );
}
