/** Our clients as a worker of movers.ts, which says what one does. usage: our-mover.js BOOTSTRAP NAME NUMBER */
import { setTimeout as delay } from 'node:timers/promises';
import { KafkaError } from '../../../src/clients/kafka/common/kafka-error.ts';
import { createConsumer, createProducer } from '../../../src/clients/kafka/index.ts';

const [bootstrapServers = '', name = '', number = ''] = process.argv.slice(2);

async function live(): Promise<never> {
  const transactionalId = `${name}-${number}`;
  await using consumer = createConsumer({
    bootstrapServers,
    groupId: name,
    autoOffsetReset: 'earliest',
    enableAutoCommit: false,
    isolationLevel: 'read_committed',
    sessionTimeoutMs: 4000,
    heartbeatIntervalMs: 500,
  });
  await using producer = createProducer({ bootstrapServers, transactionalId, transactionTimeoutMs: 15_000 });
  await producer.initTransactions();
  consumer.subscribe(`${name}-in`);
  for (let round = 1; ; ) {
    const records = await consumer.poll({ timeoutMs: 1000 });
    if (records.length === 0) continue;
    const membership = consumer.groupMetadata();
    const write = (instead?: string) =>
      producer.sendMany(
        records.map(({ value }) => ({ topic: `${name}-out`, key: value, value: instead ?? value })),
      );
    if (round++ % 5 === 0) {
      producer.beginTransaction();
      await write('aborted');
      await producer.abortTransaction();
    }
    await producer.transaction(async () => {
      await write();
      const ends = new Map(records.map(({ partition, offset }) => [partition, offset + 1]));
      const offsets = Array.from(ends, ([partition, offset]) => ({ topic: `${name}-in`, partition, offset }));
      await producer.sendOffsetsToTransaction(offsets, membership);
      await delay(200);
    });
  }
}

for (;;) {
  await live().catch((error: unknown) => {
    if (!(error instanceof KafkaError)) throw error;
    console.log('begins anew after', error.message);
  });
}
