import assert from 'node:assert/strict';
import { tracingChannel } from 'node:diagnostics_channel';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../src/clients/kafka/cluster/cluster.ts';
import { isKafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { jsonSerde } from '../../../../src/clients/kafka/common/serde.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { ProducerOptions } from '../../../../src/clients/kafka/producer/producer-options.ts';
import { SEND_CHANNEL, type SendTrace } from '../../../../src/clients/kafka/producer/send-trace.ts';
import type { Env } from '../../../../src/env/env.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { ProduceRequest, ProduceResponse } from '../../../../src/wire/kafka/messages/00-produce.ts';
import {
  InitProducerIdRequest,
  InitProducerIdResponse,
} from '../../../../src/wire/kafka/messages/22-init-producer-id.ts';
import { batchesIn } from '../../../../src/wire/kafka/records/batch.ts';
import type { LogRecord } from '../../../../src/wire/kafka/records/record.ts';
import { BrokerSimulation } from '../../../support/kafka/broker-simulation.ts';
import { Fetch } from '../../../support/kafka/pairs.ts';
import { readPartition } from '../../../support/kafka/read-partition.ts';
import { ScriptedBrokers } from '../../../support/kafka/scripted-brokers.ts';
import { sweep } from '../../../support/seeds.ts';

const SETTINGS = { 'offsets.topic.replication.factor': '1', 'offsets.topic.num.partitions': '2' };
const SERVERS = { bootstrapServers: 'broker:9092' };

interface Stage {
  readonly env: Env;
  readonly servers: BrokerSimulation;
  readonly cluster: Cluster;
  read(topic: string, partition?: number): Promise<LogRecord[]>;
}

/** A cluster of one broker, and a client on another host. */
async function tell(
  story: (stage: Stage) => Promise<void>,
  settings: Readonly<Record<string, string>> = {},
): Promise<void> {
  const servers = new BrokerSimulation(5, { ...SETTINGS, ...settings });
  const { sim } = servers;
  await servers.run(async () => {
    const { env } = sim.host('client');
    const cluster = new Cluster(env, SERVERS);
    const read = (topic: string, partition = 0) => readPartition({ cluster, topic, partition });
    await story({ env, servers, cluster, read });
    cluster.close();
  });
}

async function withProducer<K, V>(
  env: Env,
  options: Omit<ProducerOptions<K, V>, 'bootstrapServers'>,
  story: (producer: Producer<K, V>) => Promise<void>,
): Promise<void> {
  await using producer = new Producer<K, V>(env, { ...SERVERS, ...options });
  await story(producer);
}

const texts = (records: readonly LogRecord[]) => records.map(({ value }) => String(value));

describe('a producer', () => {
  it('with acks 0 does not reuse a buffer that the connection has yet to send', async () => {
    await tell(async ({ env, read }) => {
      const values = [...'abcdefghijklmnopqrst'].map((letter) => letter.repeat(16_000));
      await withProducer(env, { acks: 0, bufferBytes: 40_000 }, async (producer) => {
        await producer.sendMany(values.map((value) => ({ topic: 'orders', value })));
        await new Promise<void>((resolve) => env.timers.after(1000, resolve));
      });
      assert.ok(texts(await read('orders')).join() === values.join());
    });
  });

  it('sends to an auto-created topic, and returns the position', async () => {
    await tell(async ({ env, read }) => {
      await withProducer(env, {}, async (producer) => {
        const sent = await producer.send({
          topic: 'orders',
          key: 'k',
          value: 'v',
          headers: { trace: 'abc', none: null },
          timestamp: 1_700_000_000_123,
        });
        assert.deepEqual(sent, { topic: 'orders', partition: 0, offset: 0, timestamp: 1_700_000_000_123 });
      });
      const [record] = await read('orders');
      assert.ok(record !== undefined);
      assert.equal(String(record.key), 'k');
      assert.equal(String(record.value), 'v');
      assert.equal(record.timestamp, 1_700_000_000_123);
      assert.deepEqual(
        record.headers.map(({ key, value }) => [key, value === null ? null : String(value)]),
        [
          ['trace', 'abc'],
          ['none', null],
        ],
      );
      assert.equal(record.sequence, 0);
    });
  });

  for (const compression of sweep(['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const, 2)) {
    it(`keeps the order of calls over many batches (${compression})`, async () => {
      await tell(async ({ env, read }) => {
        const count = 2000;
        await withProducer(env, { compression, batchBytes: 1000 }, async (producer) => {
          const sent = await Promise.all(
            Array.from({ length: count }, (_, i) => producer.send({ topic: 'orders', value: `value ${i}` })),
          );
          assert.deepEqual(
            sent.map(({ offset }) => offset),
            Array.from({ length: count }, (_, i) => i),
          );
          assert.ok(producer.metrics().batchesSent > 5);
          assert.equal(producer.metrics().bufferedBytes, 0);
        });
        assert.deepEqual(
          texts(await read('orders')),
          Array.from({ length: count }, (_, i) => `value ${i}`),
        );
      });
    });
  }

  it('rejects a compression level that gzip does not have', () => {
    const { env } = new BrokerSimulation(5, {}).sim.host('client');
    const options = { ...SERVERS, compression: 'gzip', compressionLevel: 12 } as const;
    assert.throws(() => new Producer(env, options), /compressionLevel is 12/);
  });

  it('starts a new batch when a send chooses another codec, and keeps the order', async () => {
    await tell(async ({ env, cluster, read }) => {
      const codecs = [undefined, 'lz4', 'gzip', 'gzip', 'none', 'zstd', undefined] as const;
      await withProducer(env, { compression: 'lz4', lingerMs: 100 }, async (producer) => {
        const send = (compression: (typeof codecs)[number], i: number) =>
          producer.sendMany([{ topic: 'orders', value: `${i}` }], compression && { compression });
        await Promise.all(codecs.map(send));
      });
      assert.deepEqual(texts(await read('orders')), ['0', '1', '2', '3', '4', '5', '6']);
      const topics = [
        { topic: 'orders', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 9999 }] },
      ];
      const body = { maxWaitMs: 0, minBytes: 0, maxBytes: 9999, topics };
      const { responses } = await cluster.request('any', Fetch, body, { versions: { min: 10, max: 11 } });
      const batches = batchesIn(responses[0]?.partitions[0]?.records ?? Buffer.alloc(0));
      assert.deepEqual(
        Array.from(batches, ({ compression }) => compression),
        ['lz4', 'gzip', 'none', 'zstd', 'lz4'],
      );
    });
  });

  for (const acks of [0, 1, 'all'] as const) {
    it(`sends with acks ${acks}, and flushes the rest when it is closed`, async () => {
      await tell(async ({ env, read, servers }) => {
        const producer = new Producer(env, { ...SERVERS, acks, lingerMs: 1000 });
        const sent = Array.from({ length: 10 }, (_, i) => producer.send({ topic: 'orders', value: `${i}` }));
        await producer.close();
        const offsets = (await Promise.all(sent)).map(({ offset }) => offset);
        assert.deepEqual(offsets, acks === 0 ? Array(10).fill(-1) : [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
        await servers.sim.advance(1000);
        assert.equal((await read('orders')).length, 10);
      });
    });
  }

  it('sends a single record immediately, and lingers when configured to', async () => {
    await tell(async ({ env }) => {
      for (const [options, atLeastMs, atMostMs] of [
        [{}, 0, 4.9],
        [{ lingerMs: 50 }, 50, 60],
      ] as const) {
        await withProducer(env, options, async (producer) => {
          await producer.send({ topic: 'orders', value: 'first' });
          const startMs = env.clock.monotonicMs();
          await producer.send({ topic: 'orders', value: 'second' });
          const tookMs = env.clock.monotonicMs() - startMs;
          assert.ok(tookMs >= atLeastMs && tookMs <= atMostMs, `${tookMs} ms`);
        });
      }
    });
  });

  it("returns the broker's timestamp for a topic with log append time", async () => {
    await tell(
      async ({ env }) => {
        await withProducer(env, {}, async (producer) => {
          const { timestamp } = await producer.send({ topic: 'orders', value: 'x', timestamp: 5 });
          assert.ok(timestamp > Date.UTC(2020, 0, 1));
        });
      },
      { 'log.message.timestamp.type': 'LogAppendTime' },
    );
  });

  it('splits a batch that the broker rejects as too large', async () => {
    await tell(
      async ({ env, read }) => {
        await withProducer(env, { batchBytes: 50_000, lingerMs: 5 }, async (producer) => {
          const values = Array.from({ length: 100 }, (_, i) => `${i} ${'x'.repeat(900)}`);
          const sent = await producer.sendMany(values.map((value) => ({ topic: 'orders', value })));
          assert.deepEqual(
            sent.map(({ offset }) => offset),
            values.map((_, i) => i),
          );
          assert.ok(producer.metrics().batchesSplit > 0);
          assert.deepEqual(texts(await read('orders')), values);
          await assert.rejects(producer.send({ topic: 'orders', value: 'x'.repeat(11_000) }), (error) =>
            isKafkaError(error, 'MESSAGE_TOO_LARGE'),
          );
          // The rejected record does not block the next one.
          assert.equal((await producer.send({ topic: 'orders', value: 'after' })).offset, 100);
        });
      },
      { 'message.max.bytes': '10000' },
    );
  });

  it('keeps the order when its very first batch is too large and the next is not', async () => {
    await tell(
      async ({ env, read, servers }) => {
        servers.sim.network.setLink('client', 'broker', { minDelayMs: 5, maxDelayMs: 6 });
        await withProducer(env, { batchBytes: 50_000, lingerMs: 0 }, async (producer) => {
          // Gets the producer id first, so that the two batches are in flight together.
          await producer.send({ topic: 'others', value: 'first' });
          await producer.partitionsFor('orders');
          const values = Array.from({ length: 50 }, (_, i) => `${i} ${'x'.repeat(900)}`);
          const large = producer.sendMany(values.map((value) => ({ topic: 'orders', value })));
          await servers.sim.advance(2);
          await Promise.all([large, producer.send({ topic: 'orders', value: 'last' })]);
          assert.deepEqual(texts(await read('orders')), [...values, 'last']);
        });
      },
      { 'message.max.bytes': '10000' },
    );
  });

  it('holds records back while the buffer is full, and loses none', async () => {
    await tell(async ({ env, read }) => {
      await withProducer(env, { bufferBytes: 4000, batchBytes: 1000 }, async (producer) => {
        const values = Array.from({ length: 200 }, (_, i) => `${i} ${'x'.repeat(100)}`);
        const sent = values.map((value) => producer.send({ topic: 'orders', value }));
        assert.equal(producer.hasRoom, false);
        await producer.room();
        await Promise.all(sent);
        assert.deepEqual(texts(await read('orders')), values);
      });
    });
  });

  it('takes no more memory than it may for batches that compress well', async () => {
    await tell(async ({ env, servers }) => {
      servers.sim.network.setLink('client', 'broker', { minDelayMs: 5, maxDelayMs: 6 });
      // Memory for five batches, some of which grow beyond their initial size.
      const bufferBytes = 20_500;
      await withProducer(env, { bufferBytes, batchBytes: 4000, compression: 'gzip' }, async (producer) => {
        let most = 0;
        for (let i = 0; i < 5000; i++) {
          producer.send({ topic: 'orders', value: 'x'.repeat(100) }).catch(assert.ifError);
          if (!producer.hasRoom) await producer.room();
          most = Math.max(most, producer.metrics().bufferedBytes);
        }
        assert.ok(most <= bufferBytes, `${most} bytes`);
      });
    });
  });

  it('holds short records back long before their bytes fill the buffer: each takes memory besides', async () => {
    await tell(async ({ env, servers }) => {
      await withProducer(env, { bufferBytes: 100_000, batchBytes: 1000 }, async (producer) => {
        await producer.send({ topic: 'orders', value: 'first' });
        servers.sim.network.isolate('broker');
        const sent = Array.from({ length: 1000 }, () => producer.send({ topic: 'orders', value: 'x' }));
        assert.equal(producer.hasRoom, false);
        servers.sim.network.heal();
        await Promise.all(sent);
        assert.equal(producer.hasRoom, true);
      });
    });
  });

  it('fails records that get no buffer space in time', async () => {
    await tell(async ({ env, servers }) => {
      await withProducer(
        env,
        { bufferBytes: 2000, batchBytes: 1000, maxBlockMs: 500, deliveryTimeoutMs: 40_000 },
        async (producer) => {
          await producer.send({ topic: 'orders', value: 'first' });
          servers.sim.network.isolate('broker');
          const sent = Array.from({ length: 30 }, () =>
            producer.send({ topic: 'orders', value: 'x'.repeat(500) }).then(
              () => 'sent',
              (error: unknown) => (isKafkaError(error, 'TIMED_OUT') ? 'timed out' : error),
            ),
          );
          await servers.sim.advance(1000);
          servers.sim.network.heal();
          const outcomes = await Promise.all(sent);
          assert.deepEqual([outcomes[0], outcomes[29]], ['sent', 'timed out']);
        },
      );
    });
  });

  it('does not send a record that is aborted while it waits', async () => {
    await tell(async ({ env, servers, read }) => {
      await withProducer(env, {}, async (producer) => {
        const controller = new AbortController();
        const sent = producer.send({ topic: 'orders', value: 'aborted' }, { signal: controller.signal });
        controller.abort(new Error('no longer'));
        await assert.rejects(sent, /no longer/);
        await producer.send({ topic: 'orders', value: 'kept' });
        await servers.sim.advance(1000);
        assert.deepEqual(texts(await read('orders')), ['kept']);
      });
    });
  });

  it('rejects invalid records by name', async () => {
    await tell(async ({ env }) => {
      await withProducer(env, { maxRequestBytes: 1000, maxBlockMs: 2000 }, async (producer) => {
        const wrong = [
          [{ topic: '', value: 'x' }, 'INVALID_ARGUMENT'],
          [{ topic: 'orders', messages: [{ value: 'x' }] }, 'INVALID_ARGUMENT'],
          [{ topic: 'orders', partition: -3, value: 'x' }, 'INVALID_ARGUMENT'],
          [{ topic: 'orders', partition: 7, value: 'x' }, 'INVALID_ARGUMENT'],
          [{ topic: 'orders', timestamp: -5, value: 'x' }, 'INVALID_ARGUMENT'],
          [{ topic: 'orders', value: 5 as unknown as string }, 'SERIALIZATION'],
          [{ topic: 'orders', value: 'x'.repeat(1000) }, 'MESSAGE_TOO_LARGE'],
          [{ topic: 'no such name!', value: 'x' }, 'INVALID_TOPIC_EXCEPTION'],
        ] as const;
        for (const [record, code] of wrong) {
          await assert.rejects(producer.send(record as never), (error) => isKafkaError(error, code), code);
        }
        await assert.rejects(producer.send({ topic: 'orders', value: 'x'.repeat(1000) }), /for topic orders/);
        const ofKafkajs = { topic: 'orders', messages: [{ value: 'x' }] } as unknown as [];
        await assert.rejects(producer.sendMany(ofKafkajs), /sendMany takes a list of records/);
        assert.equal((await producer.send({ topic: 'orders', value: 'x' })).offset, 0);
      });
      for (const bootstrapServers of [undefined, 9092] as unknown as string[]) {
        assert.throws(
          () => new Producer(env, { bootstrapServers }),
          /^KafkaError: bootstrapServers is (undefined|9092): name at least one host:port$/,
        );
      }
      const closed = new Producer(env, SERVERS);
      await closed.close();
      await assert.rejects(closed.send({ topic: 'orders', value: 'x' }), (error) =>
        isKafkaError(error, 'CLOSED'),
      );
    });
  });

  it('serializes by type, and shows records and outcomes to interceptors', async () => {
    await tell(async ({ env, read }) => {
      const seen: string[] = [];
      await withProducer<string, { readonly n: number }>(
        env,
        {
          valueSerializer: jsonSerde(),
          interceptors: [
            { onSend: (record) => ({ ...record, value: { n: (record.value?.n ?? 0) + 1 } }) },
            {
              onAcknowledgement: (record, metadata, error) =>
                void seen.push(`${record.value?.n} ${metadata?.offset} ${error?.name}`),
            },
            {
              onSend: (record) => {
                if (record.key === 'secret') throw new Error('cannot mask');
                return record;
              },
            },
          ],
        },
        async (producer) => {
          await producer.send({ topic: 'orders', key: 'a', value: { n: 1 } });
          await assert.rejects(producer.send({ topic: 'orders', partition: 9, value: { n: 2 } }));
          await assert.rejects(
            producer.send({ topic: 'orders', key: 'secret', value: { n: 3 } }),
            /cannot mask/,
          );
        },
      );
      assert.deepEqual(seen, ['2 0 undefined', '3 undefined KafkaError']);
      assert.deepEqual(texts(await read('orders')), ['{"n":2}']);
    });
  });

  it('notifies subscribers of every call, and sends the headers that they add', async () => {
    await tell(async ({ env, read }) => {
      const channel = tracingChannel<unknown, SendTrace>(SEND_CHANNEL);
      const seen: unknown[] = [];
      const subscriber = {
        start: ({ headers }: SendTrace) => void headers.push({ key: 'traceparent', value: '00-1-2-01' }),
        end: () => undefined,
        asyncStart: () => undefined,
        asyncEnd: ({ attributes }: SendTrace) => void seen.push({ ...attributes }),
        error: () => undefined,
      };
      channel.subscribe(subscriber);
      try {
        await withProducer(env, { clientId: 'me' }, async (producer) => {
          await producer.send({ topic: 'orders', key: 'k', value: null, headers: { own: 'x' } });
          await producer.sendMany([
            { topic: 'orders', value: 'a' },
            { topic: 'orders', value: null },
          ]);
          await assert.rejects(producer.send({ topic: 'orders', partition: 9, value: 'x' }));
        });
      } finally {
        channel.unsubscribe(subscriber);
      }
      const common = {
        'messaging.system': 'kafka',
        'messaging.operation.name': 'send',
        'messaging.operation.type': 'send',
        'messaging.client.id': 'me',
        'messaging.destination.name': 'orders',
      };
      assert.deepEqual(seen, [
        {
          ...common,
          'messaging.kafka.message.key': 'k',
          'messaging.kafka.message.tombstone': true,
          'messaging.destination.partition.id': '0',
          'messaging.kafka.offset': 0,
        },
        { ...common, 'messaging.batch.message_count': 2 },
        { ...common, 'error.type': 'INVALID_ARGUMENT' },
      ]);
      assert.deepEqual(
        (await read('orders')).map(({ headers }) => headers.map(({ key }) => key)),
        [['own', 'traceparent'], ['traceparent'], ['traceparent']],
      );
    });
  });

  it('does not let one partition hold up the others', async () => {
    await tell(
      async ({ env }) => {
        const options = { batchBytes: 500, maxRequestBytes: 600, maxInFlightRequests: 1 };
        await withProducer(env, options, async (producer) => {
          const order: number[] = [];
          const send = async (partition: number) => {
            await producer.send({ topic: 'orders', partition, value: 'x'.repeat(400) });
            order.push(partition);
          };
          await Promise.all([...Array<number>(50).fill(0), 1].map(send));
          assert.ok(order.indexOf(1) < 5, `${order}`);
        });
      },
      { 'num.partitions': '2' },
    );
  });

  it('continues after a throttle whose timer comes before the clock says so', async () => {
    const brokers = new ScriptedBrokers();
    const partitionResponses = [{ index: 0, errorCode: 0, baseOffset: 8 }];
    brokers.on(ProduceRequest, ProduceResponse, () => ({
      responses: [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitionResponses }],
      throttleTimeMs: 500,
    }));
    await brokers.sim.run(async () => {
      await brokers.listen();
      const { env } = brokers.sim.host('client');
      const after: Env['timers']['after'] = (delayMs, ...rest) => env.timers.after(delayMs * 0.999, ...rest);
      await using producer = new Producer(
        { ...env, timers: { ...env.timers, after } },
        { bootstrapServers: brokers.bootstrapServers, idempotence: false },
      );
      await producer.send({ topic: 'orders', value: 'v' });
      const startMs = env.clock.monotonicMs();
      await producer.send({ topic: 'orders', value: 'v' });
      const tookMs = env.clock.monotonicMs() - startMs;
      assert.ok(tookMs > 490 && tookMs < 600, `${tookMs} ms`);
    });
  });

  it('keeps a long throttle that a short one follows, and does not keep the process for it', async (test) => {
    const brokers = new ScriptedBrokers();
    const throttles = [777, 10];
    const partitionResponses = [{ index: 0, errorCode: 0, baseOffset: 8 }];
    brokers.on(ProduceRequest, ProduceResponse, () => ({
      responses: [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitionResponses }],
      throttleTimeMs: throttles.shift() ?? 0,
    }));
    await brokers.sim.run(async () => {
      await brokers.listen();
      const { env } = brokers.sim.host('client');
      const after = test.mock.method(env.timers, 'after');
      const { bootstrapServers } = brokers;
      await using producer = new Producer(env, { bootstrapServers, idempotence: false, batchBytes: 1 });
      const send = () => producer.send({ topic: 'orders', value: 'v' });
      await Promise.all([send(), send()]);
      const startMs = env.clock.monotonicMs();
      await send();
      assert.ok(env.clock.monotonicMs() - startMs > 700);
      const long = after.mock.calls.find((call) => call.arguments[0] === 777);
      assert.deepEqual(long?.arguments[2], { inBackground: true });
    });
  });

  it('waits for a leader without any back-off, by a clock that continues within a turn', async () => {
    const brokers = new ScriptedBrokers();
    brokers.leaders = [-1];
    const partitionResponses = [{ index: 0, errorCode: 0, baseOffset: 8 }];
    brokers.on(ProduceRequest, ProduceResponse, () => ({
      responses: [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitionResponses }],
    }));
    await brokers.sim.run(async () => {
      await brokers.listen();
      const { env } = brokers.sim.host('client');
      let readings = 0;
      const clock = { ...env.clock, monotonicMs: () => env.clock.monotonicMs() + readings++ / 1000 };
      await using producer = new Producer(
        { ...env, clock },
        { bootstrapServers: brokers.bootstrapServers, idempotence: false, retryBackoffMs: 0 },
      );
      env.timers.after(100, () => {
        brokers.leaders = [1];
      });
      assert.equal((await producer.send({ topic: 'orders', value: 'v' })).offset, 8);
    });
  });

  it('goes to the leader that the former one names, before others know of it', async () => {
    const brokers = new ScriptedBrokers();
    const topicId = 'AAAAAAAAAAAAAAAAAAAAAQ';
    const nodeEndpoints = [{ nodeId: 2, host: 'broker-2', port: 9092, rack: null }];
    brokers.on(InitProducerIdRequest, InitProducerIdResponse, () => ({
      throttleTimeMs: 0,
      errorCode: 0,
      producerId: 5n,
      producerEpoch: 0,
    }));
    brokers.on(ProduceRequest, ProduceResponse, (_, brokerId) => {
      const isLeader = brokerId === 2;
      const answer = {
        index: 0,
        errorCode: isLeader ? 0 : ErrorCode.NOT_LEADER_OR_FOLLOWER,
        baseOffset: isLeader ? 8 : -1,
        ...(isLeader ? {} : { currentLeader: { leaderId: 2, leaderEpoch: 1 } }),
      };
      return { responses: [{ topicId, partitionResponses: [answer] }], throttleTimeMs: 0, nodeEndpoints };
    });
    await brokers.sim.run(async () => {
      await brokers.listen();
      const { env } = brokers.sim.host('client');
      await using producer = new Producer(env, { bootstrapServers: brokers.bootstrapServers });
      const startMs = env.clock.monotonicMs();
      assert.equal((await producer.send({ topic: 'orders', value: 'v' })).offset, 8);
      assert.ok(env.clock.monotonicMs() - startMs < 50);
      assert.equal((await producer.send({ topic: 'orders', value: 'v' })).offset, 8);
      const sent = brokers.asked.filter((line) => line.endsWith('ProduceRequest'));
      assert.deepEqual(sent, ['1 ProduceRequest', '2 ProduceRequest', '2 ProduceRequest']);
    });
  });
});

it('a producer finds a newly added partition, and does not block long on nonexistent ones', async () => {
  const brokers = new ScriptedBrokers();
  brokers.on(ProduceRequest, ProduceResponse, ({ topicData }) => ({
    responses: topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({ index, errorCode: 0, baseOffset: 0 })),
    })),
  }));
  const { sim, bootstrapServers } = brokers;
  await sim.run(async () => {
    await brokers.listen();
    const options = { bootstrapServers, idempotence: false, maxBlockMs: 2000 };
    await using producer = new Producer(sim.host('client').env, options);
    const send = (partition: number) =>
      producer.send({ topic: 'orders', partition, value: null }).then(
        ({ offset }) => offset,
        ({ code }) => code,
      );
    await send(0);
    const early = send(1);
    await sim.advance(200);
    brokers.leaders = [1, 1];
    assert.deepEqual(await Promise.all([early, send(1)]), [0, 1]);
    const startedMs = sim.nowMs;
    const outcomes = await Promise.all([5, 6, 7, 8, 9, 0].map(send));
    assert.deepEqual(outcomes, [...Array(5).fill('INVALID_ARGUMENT'), 0]);
    assert.ok(sim.nowMs - startedMs < 1000);
  });
});

it('a send that times out on a missing topic reports that the topic does not exist', async () => {
  await tell(async ({ env }) => {
    await withProducer(env, { maxBlockMs: 2000, allowAutoTopicCreation: false }, async (producer) => {
      const sent = ['a', 'b'].map((value) => producer.send({ topic: 'missing', value }));
      await Promise.all(
        sent.map((one) => assert.rejects(one, /within 2000 ms: .*UNKNOWN_TOPIC_OR_PARTITION/)),
      );
    });
  });
});
