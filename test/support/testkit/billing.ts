/** An application that bills each order exactly once. It knows nothing of the test kit. */
import { readFileSync } from 'node:fs';
import kafkajs from 'kafkajs';
import { jsonSerde } from '../../../src/clients/kafka/index.ts';
import { createSchemaRegistry } from '../../../src/clients/schema-registry/index.ts';

interface Settings {
  readonly producerServers: string;
  readonly consumerServers: string;
  readonly registryUrl: string;
  readonly password: string;
  readonly tlsFiles: { readonly ca: string; readonly certificate: string; readonly key: string };
}

const SCHEMA = { type: 'JSON', schema: { type: 'object', required: ['order', 'cents'] } } as const;
const orders = jsonSerde<{ id: bigint | number; apples: number }>({ bigints: true });

/** Resolves to a function that stops the application. */
export async function startBilling(settings: Settings): Promise<() => Promise<void>> {
  const { ca, certificate, key } = settings.tlsFiles;
  const connect = (servers: string): kafkajs.Kafka =>
    new kafkajs.Kafka({
      brokers: servers.split(','),
      ssl: { ca: readFileSync(ca), cert: readFileSync(certificate), key: readFileSync(key) },
      sasl: { mechanism: 'scram-sha-256', username: 'billing', password: settings.password },
      logLevel: kafkajs.logLevel.NOTHING,
    });
  const producer = connect(settings.producerServers).producer({ transactionalId: 'billing' });
  const consumer = connect(settings.consumerServers).consumer({ groupId: 'billing' });
  const registry = createSchemaRegistry({ url: settings.registryUrl, retries: 0 });

  async function resultOf(value: Buffer): Promise<kafkajs.ProducerRecord> {
    const { id, apples } = orders.deserialize(value, { topic: 'orders', part: 'value' });
    let schema: string;
    try {
      schema = String(await registry.register('bills-value', SCHEMA));
    } catch (error) {
      return { topic: 'postponed', messages: [{ value, headers: { reason: String(error) } }] };
    }
    const key = Buffer.alloc(8);
    key.writeBigInt64BE(BigInt(id));
    return {
      topic: 'bills',
      messages: [{ key, value: `{"order":${id},"cents":${50 * apples}}`, headers: { schema } }],
    };
  }

  await Promise.all([producer.connect(), consumer.connect()]);
  await consumer.subscribe({ topics: ['orders'] });
  await consumer.run({
    autoCommit: false,
    async eachMessage({ topic, partition, message }) {
      const transaction = await producer.transaction();
      if (message.value !== null) await transaction.send(await resultOf(message.value));
      const partitions = [{ partition, offset: String(BigInt(message.offset) + 1n) }];
      await transaction.sendOffsets({ consumerGroupId: 'billing', topics: [{ topic, partitions }] });
      await transaction.commit();
    },
  });
  return async () => {
    await consumer.disconnect();
    await producer.disconnect();
    registry.close();
  };
}
