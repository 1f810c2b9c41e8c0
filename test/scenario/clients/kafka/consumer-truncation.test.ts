import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isKafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { stringSerde } from '../../../../src/clients/kafka/common/serde.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import type { OffsetReset } from '../../../../src/clients/kafka/consumer/state/consumer-options.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { CompatKafka } from '../../../../src/clients/kafkajs/kafka.ts';
import { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';

const TOPIC = 'ledger';
const SERVERS = { bootstrapServers: 'broker-1:9092,broker-2:9092,broker-3:9092' };

/**
 * A consumer has read 15 records, and only the leader had the last five. The leader dies. The other replica,
 * which has ten records, wins an unclean election and receives seven different ones.
 */
async function tell(
  autoOffsetReset: OffsetReset,
  story: (consumer: Consumer<Buffer, string>, servers: ClusterSimulation) => Promise<void>,
  beforeTruncation?: (servers: ClusterSimulation) => Promise<void>,
): Promise<void> {
  const servers = new ClusterSimulation(61, {
    'unclean.leader.election.enable': 'true',
    'offsets.topic.replication.factor': '1',
    'offsets.topic.num.partitions': '1',
  });
  const { sim } = servers;
  await servers.run(3, async () => {
    await servers.createTopic('__consumer_offsets', [[1]]);
    await servers.createTopic(TOPIC, [[2, 3]]);
    const producer = new Producer<string, string>(sim.host('producer').env, SERVERS);
    const send = async (kind: string, count: number): Promise<void> => {
      for (let index = 0; index < count; index++) {
        await producer.send({ topic: TOPIC, partition: 0, value: `${kind} ${index}` });
      }
    };
    await send('kept', 10);
    servers.kill(3);
    await servers.until('alone', async () => (await servers.partitions(TOPIC, 1))[0]?.isr.join() === '2');
    await send('lost', 5);
    const consumer = new Consumer<Buffer, string>(sim.host('client').env, {
      ...SERVERS,
      valueDeserializer: stringSerde,
      autoOffsetReset,
    });
    consumer.assign([{ topic: TOPIC, partition: 0 }]);
    if (autoOffsetReset === 'none') consumer.seek({ topic: TOPIC, partition: 0 }, 0);
    const before = await take(consumer, 15);
    assert.equal(before.at(-1), 'lost 4');
    await beforeTruncation?.(servers);
    servers.kill(2);
    await servers.startBroker(3);
    await servers.until(
      'led by the other',
      async () => (await servers.partitions(TOPIC, 1))[0]?.leader === 3,
    );
    await send('new', 7);
    await story(consumer, servers);
    await consumer.close();
    await producer.close();
  });
}

async function take(consumer: Consumer<Buffer, string>, count: number): Promise<string[]> {
  const values: string[] = [];
  while (values.length < count) {
    for (const { value } of await consumer.poll({ timeoutMs: 60_000 })) values.push(value ?? '');
  }
  return values;
}

describe('a log that was truncated below the position of a consumer', () => {
  it('is read again from the truncation point', async () => {
    await tell('earliest', async (consumer) => {
      assert.deepEqual(
        await take(consumer, 7),
        Array.from({ length: 7 }, (_, index) => `new ${index}`),
      );
    });
  });

  it('is read again after the crash of a single broker, which keeps its leader epoch only after a clean stop', async () => {
    await new ClusterSimulation(62).run(1, async (servers) => {
      await servers.createTopic(TOPIC, [[1]]);
      const { env } = servers.sim.host('client');
      const producer = new Producer<string, string>(env, {
        bootstrapServers: 'broker-1:9092',
        idempotence: false,
      });
      const send = async (values: readonly string[]): Promise<void> => {
        for (const value of values) await producer.send({ topic: TOPIC, partition: 0, value });
      };
      const segment = `/kafka/${TOPIC}-0/00000000000000000000.log`;
      await send(['kept']);
      await servers.stop(1);
      await servers.startBroker(1);
      const keptBytes = servers.host(1).env.disk.stat(segment)?.size ?? 0;
      await send(['lost 0', 'lost 1']);
      assert.equal((await servers.partitions(TOPIC))[0]?.leaderEpoch, 0);
      const consumer = new Consumer<Buffer, string>(env, {
        bootstrapServers: 'broker-1:9092',
        valueDeserializer: stringSerde,
        autoOffsetReset: 'earliest',
      });
      consumer.assign([{ topic: TOPIC, partition: 0 }]);
      await take(consumer, 3);

      servers.kill(1);
      servers.host(1).restart();
      const file = servers.host(1).env.disk.open(segment, 'write');
      file.truncate(keptBytes);
      file.close();
      await servers.startBroker(1);
      await send(['new 0', 'new 1', 'new 2']);
      assert.deepEqual((await take(consumer, 1))[0], 'new 0');
      await consumer.close();
      await producer.close();
    });
  });

  it('makes a consumer of the facade skip nothing of the batch in its handler', async () => {
    const values = new Set<string>();
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    const start = async (servers: ClusterSimulation): Promise<void> => {
      const kafka = new CompatKafka(servers.sim.host('facade').env, { brokers: ['broker-1:9092'] });
      const consumer = kafka.consumer({ groupId: 'group', metadataMaxAge: 500 });
      await consumer.subscribe({ topic: TOPIC, fromBeginning: true });
      await consumer.run({
        eachMessage: async ({ message }) => {
          values.add(String(message.value));
          await released;
          if (values.has('new 6')) void consumer.disconnect();
        },
      });
      await servers.until('the first message', async () => values.size > 0);
    };
    const check = async (_: unknown, servers: ClusterSimulation): Promise<void> => {
      await servers.sim.advance(3000);
      release();
      await servers.until('the last message', async () => values.has('new 6'));
      assert.equal([...values].filter((value) => value.startsWith('kept')).length, 10);
    };
    await tell('earliest', check, start);
  });

  it('is an error for a consumer without a reset policy, until it seeks', async () => {
    await tell('none', async (consumer) => {
      await assert.rejects(
        take(consumer, 1),
        (error) => isKafkaError(error, 'OFFSET_OUT_OF_RANGE') && /truncated to offset 10/.test(error.message),
      );
      consumer.seek({ topic: TOPIC, partition: 0 }, 12);
      assert.equal((await take(consumer, 1))[0], 'new 2');
    });
  });
});
