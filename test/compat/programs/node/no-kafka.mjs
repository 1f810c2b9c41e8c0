// usage: no-kafka.mjs BOOTSTRAP, in a directory where no-kafka is installed
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { until } from '../../node/until.mjs';

const Kafka = createRequire(`${process.cwd()}/`)('no-kafka');
const connection = { connectionString: process.argv[2], connectionTimeout: 60_000, logger: { logLevel: 1 } };
const topic = `no-kafka-${randomUUID()}`;
const values = Array.from({ length: 200 }, (_, number) => `${number}`);

// It cannot create topics: it tries again until the broker has made this one.
const retries = { attempts: 200, delay: { min: 100, max: 500 } };
const producer = new Kafka.Producer({ ...connection, requiredAcks: -1, retries });
await producer.init();
// Its retries reorder a batch, so the first record goes alone.
for (const [first, end, codec] of [
  [0, 1, Kafka.COMPRESSION_NONE],
  [1, 100, Kafka.COMPRESSION_NONE],
  [100, 200, Kafka.COMPRESSION_GZIP],
]) {
  const records = values.slice(first, end).map((value) => ({ topic, partition: 0, message: { value } }));
  const [{ error, offset }] = await producer.send(records, { codec });
  assert.ifError(error);
  assert.equal(offset, first);
}
await producer.end();

const read = [];
const member = new Kafka.GroupConsumer({
  ...connection,
  groupId: topic,
  sessionTimeout: 60_000,
  startingOffset: Kafka.EARLIEST_OFFSET,
});
await member.init({
  subscriptions: [topic],
  handler: async (records) => read.push(...records.map(({ message }) => String(message.value))),
});
await until('all records are read', 120, () => read.length >= values.length);
assert.deepEqual(read, values);
await member.commitOffset({ topic, partition: 0, offset: read.length - 1 });
const [committed] = await member.fetchOffset([{ topic, partition: 0 }]);
assert.equal(committed.offset, values.length);
await member.end();
// It never clears the timers of connectionTimeout.
process.stdout.write(`${read.length} records, plain and gzip, read and committed by a group\n`, () =>
  process.exit(),
);
