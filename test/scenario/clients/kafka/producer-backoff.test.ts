import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { ProducerOptions } from '../../../../src/clients/kafka/producer/producer-options.ts';
import { closeConnection } from '../../../../src/kafka/api/common/handler.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { ProduceRequest } from '../../../../src/wire/kafka/messages/00-produce.ts';
import { MetadataRequest } from '../../../../src/wire/kafka/messages/03-metadata.ts';
import { InitProducerIdRequest } from '../../../../src/wire/kafka/messages/22-init-producer-id.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

const RECORD = { topic: 'orders', partition: 0, value: 'x' };
/** The broker responds normally after so many requests, so that a loop without backoff ends. */
const MAX_REQUESTS = 200;

function scenario(
  name: string,
  options: Partial<ProducerOptions>,
  play: (world: KafkaJSWorld, producer: Producer) => Promise<void>,
): void {
  it(name, async () => {
    const world = new KafkaJSWorld(1);
    await world.run(async () => {
      await world.cluster.start(1);
      await world.cluster.createTopic('orders', [[1]]);
      const all = { bootstrapServers: 'broker-1:9092', clientId: 'writer', ...options };
      await using producer = new Producer(world.sim.host('writer').env, all);
      await play(world, producer);
    });
    await world.cluster.end();
  });
}

const refusal = (errorCode: number) => ({
  responses: [{ name: 'orders', partitionResponses: [{ index: 0, errorCode, baseOffset: -1 }] }],
});

describe('a producer', () => {
  scenario(
    'backs off while the leader is missing from the brokers of the metadata',
    {},
    async (world, producer) => {
      const count = () => world.asked('writer', MetadataRequest).length;
      const partitions = [{ errorCode: 0, partitionIndex: 0, leaderId: 2, replicaNodes: [2], isrNodes: [2] }];
      const metadata = {
        brokers: [{ nodeId: 1, host: 'broker-1', port: 9092 }],
        topics: [{ errorCode: 0, name: 'orders', partitions }],
      };
      world.answer = ({ apiKey, clientId }) =>
        clientId === 'writer' && apiKey === MetadataRequest.key && count() < MAX_REQUESTS
          ? metadata
          : undefined;
      const sent = producer.send(RECORD);
      await world.sim.advance(3000);
      world.answer = undefined;
      assert.ok(count() < 20, `${count()} requests`);
      await sent;
    },
  );

  scenario('backs off after a refused InitProducerId', {}, async (world, producer) => {
    const count = () => world.asked('writer', InitProducerIdRequest).length;
    world.answer = ({ apiKey }) => {
      if (apiKey === ProduceRequest.key) return refusal(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
      if (apiKey !== InitProducerIdRequest.key || count() >= MAX_REQUESTS) return undefined;
      // The maximum epoch cannot be bumped, so the retry of the batch needs a new id.
      if (count() === 1)
        return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, producerId: 1000n, producerEpoch: 0x7fff };
      return { throttleTimeMs: 0, errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, producerEpoch: -1 };
    };
    const sent = producer.send(RECORD);
    await world.sim.advance(3000);
    world.answer = undefined;
    assert.ok(count() > 2 && count() < 10, `${count()} requests`);
    await sent;
  });

  scenario('refreshes the metadata after a disconnect with acks 0', { acks: 0 }, async (world, producer) => {
    world.answer = ({ apiKey }) => (apiKey === ProduceRequest.key ? closeConnection : undefined);
    await producer.send(RECORD);
    await world.sim.advance(1000);
    world.answer = undefined;
    const before = world.asked('writer', MetadataRequest).length;
    await producer.send(RECORD);
    assert.equal(world.asked('writer', MetadataRequest).length, before + 1);
  });

  const timeouts = {
    deliveryTimeoutMs: 3000,
    requestTimeoutMs: 1000,
    retryBackoffMs: 5000,
    retryBackoffMaxMs: 5000,
  };
  scenario(
    'sends the next batch as soon as the one before it has expired',
    timeouts,
    async (world, producer) => {
      await producer.send(RECORD);
      world.answer = ({ apiKey }) =>
        apiKey === ProduceRequest.key ? refusal(ErrorCode.NOT_ENOUGH_REPLICAS) : undefined;
      const expired = assert.rejects(producer.send(RECORD), { code: 'TIMED_OUT' });
      await world.sim.advance(2000);
      world.answer = undefined;
      const sent = producer.send(RECORD);
      await expired;
      const expiredMs = world.sim.nowMs;
      await sent;
      assert.ok(world.sim.nowMs - expiredMs < 500, `${world.sim.nowMs - expiredMs} ms`);
    },
  );
});
