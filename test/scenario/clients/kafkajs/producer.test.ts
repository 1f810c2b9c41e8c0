import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Producer, ProducerConfig } from '../../../../src/clients/kafkajs/types/producer.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { ProduceRequest } from '../../../../src/wire/kafka/messages/00-produce.ts';
import { MetadataRequest } from '../../../../src/wire/kafka/messages/03-metadata.ts';
import { InitProducerIdRequest } from '../../../../src/wire/kafka/messages/22-init-producer-id.ts';
import { EndTxnRequest } from '../../../../src/wire/kafka/messages/26-end-txn.ts';
import { batchesIn } from '../../../../src/wire/kafka/records/batch.ts';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

const GZIP = 1;
const LZ4 = 3;
const FENCED = { type: 'INVALID_PRODUCER_EPOCH', code: 47 };

describe('the producer and admin client of the kafkajs facade', () => {
  const world = new KafkaJSWorld(1);
  before(() => world.run(() => world.cluster.start(1)));
  after(() => world.cluster.end());

  let trials = 0;
  function scenario(name: string, story: (t: Trial) => Promise<void>): void {
    it(name, async () => {
      const trial = new Trial(world, `trial-${++trials}`);
      await world.run(async () => {
        await trial.topic(1);
        await story(trial).finally(() => trial.end());
      });
    });
  }

  const one = (t: Trial, value: string) => t.record({ messages: [{ value }] });
  const transactional = (t: Trial) => t.producer({ transactionalId: t.name, idempotent: true });

  async function committedValues(t: Trial): Promise<string[]> {
    await t.consume({ groupId: `${t.name}-reader` });
    return t.seen.map(({ value }) => String(value));
  }

  async function committedOffset(t: Trial): Promise<string | undefined> {
    const [found] = await t.admin().fetchOffsets({ groupId: t.name, topics: [t.name] });
    return found?.partitions[0]?.offset;
  }

  /** The loop of kafkajs's documentation. */
  async function write(t: Trial, producer: Producer, value: string): Promise<void> {
    const transaction = await producer.transaction();
    try {
      await transaction.send(one(t, value));
      await transaction.commit();
    } catch (error) {
      await transaction.abort().catch(() => undefined);
      throw error;
    }
  }

  scenario('a deleted topic fails no call on another topic, and is not recreated', async (t) => {
    const topic = `${t.name}-old`;
    const strict = await t.producer({ allowAutoTopicCreation: false, metadataMaxAge: 1000 });
    const creating = await t.producer({ metadataMaxAge: 1000 });
    const admin = t.admin();
    for (const producer of [creating, strict]) await producer.send(t.record({ topic }));
    await admin.fetchTopicOffsets(topic);
    await t.admin().deleteTopics({ topics: [topic] });
    await world.sim.advance(2000);
    for (const producer of [creating, strict]) await producer.send(t.record());
    assert.equal(await admin.createTopics({ topics: [{ topic: `${t.name}-new` }] }), true);
    assert.equal((await admin.fetchTopicOffsets(t.name))[0]?.high, '2');
    assert.ok(!(await admin.listTopics()).includes(topic));
    await assert.rejects(strict.send(t.record({ topic })), /does not host/);
  });

  /** A producer that knows the topic with six partitions, although it has been recreated with two. */
  async function behindRecreation(t: Trial, config: ProducerConfig = {}) {
    const topic = `${t.name}-recreated`;
    const [admin, producer] = [t.admin(), await t.producer(config)];
    await admin.createTopics({ topics: [{ topic, numPartitions: 6 }] });
    await producer.send({
      topic,
      messages: [0, 1, 2, 3, 4, 5].map((partition) => ({ partition, value: 'x' })),
    });
    await admin.deleteTopics({ topics: [topic] });
    await world.sim.advance(1000);
    await admin.createTopics({ topics: [{ topic, numPartitions: 2 }] });
    const ends = async () => (await admin.fetchTopicOffsets(topic)).map(({ high }) => Number(high));
    return { topic, producer, ends };
  }

  const byKey: NonNullable<ProducerConfig['createPartitioner']> =
    () =>
    ({ message, partitionMetadata }) =>
      message.partition ?? Number(message.key) % partitionMetadata.length;

  for (const idempotent of [false, true]) {
    scenario(
      `messages of deleted partitions are partitioned again, and written once (idempotent: ${idempotent})`,
      async (t) => {
        const { topic, producer, ends } = await behindRecreation(t, {
          idempotent,
          createPartitioner: byKey,
        });
        const messages = ['0', '2', '3', '4', '5'].map((key) => ({ key, value: 'x' }));
        const reports = await producer.send({ topic, messages });
        assert.deepEqual(
          reports.map(({ partition, baseOffset }) => `${partition}@${baseOffset}`),
          ['0@0', '1@0'],
        );
        assert.deepEqual(await ends(), [3, 2]);
      },
    );
  }

  scenario('disconnect waits for messages of deleted partitions, or for their own error', async (t) => {
    const { topic, producer, ends } = await behindRecreation(t, { createPartitioner: byKey });
    await Promise.all([
      producer.send({ topic, messages: [{ key: '5', value: 'x' }] }),
      assert.rejects(
        producer.send({ topic, messages: [{ partition: 4, value: 'x' }] }),
        /deleted and recreated without this partition/,
      ),
      producer.disconnect(),
    ]);
    assert.deepEqual(await ends(), [0, 1]);
  });

  scenario(
    'messages of one key stay in call order while their partition turns out to be deleted',
    async (t) => {
      const { topic, producer } = await behindRecreation(t, {
        createPartitioner: byKey,
      });
      const sends = [];
      for (let count = 0; count < 200; count++) {
        sends.push(producer.send({ topic, messages: [{ key: '5', value: 'x' }] }));
        await world.sim.advance(0.2);
      }
      const places = (await Promise.all(sends)).flat().map((one) => `${one.partition}@${one.baseOffset}`);
      assert.deepEqual(
        places,
        sends.map((_, offset) => `1@${offset}`),
      );
    },
  );

  scenario('a message that names a deleted partition fails at once, and goes to no other', async (t) => {
    const { topic, producer, ends } = await behindRecreation(t);
    const startMs = world.sim.nowMs;
    await assert.rejects(
      producer.send({ topic, messages: [{ partition: 5, value: 'x' }] }),
      (error: Error) => {
        assert.equal((error.cause as { type?: string }).type, 'UNKNOWN_TOPIC_OR_PARTITION');
        return true;
      },
    );
    assert.ok(world.sim.nowMs - startMs < 2000);
    assert.deepEqual(await ends(), [0, 0]);
  });

  scenario('a partition without a leader fails no call on another partition', async (t) => {
    const topic = `${t.name}-leaderless`;
    await world.cluster.createTopic(topic, [[1], [1]]);
    const hideLeader: (typeof world.cluster.interceptors)[number] = async (_, { apiKey, clientId }, next) => {
      const response = (await next()) as { topics: { name: string; partitions: object[] }[] };
      if (apiKey !== MetadataRequest.key || clientId !== t.name) return response;
      const topics = response.topics.map((each) => ({
        ...each,
        partitions: each.partitions.map((partition, index) =>
          index === 1 ? { ...partition, leaderId: -1, errorCode: ErrorCode.LEADER_NOT_AVAILABLE } : partition,
        ),
      }));
      return { ...response, topics };
    };
    world.cluster.interceptors.push(hideLeader);
    try {
      await t.send({ topic, messages: [{ value: 'a' }, { value: 'b' }] });
      await t.admin().setOffsets({ groupId: t.name, topic, partitions: [{ partition: 0, offset: '-1' }] });
      const [found] = await t.admin().fetchOffsets({ groupId: t.name, topics: [topic] });
      assert.equal(found?.partitions[0]?.offset, '2');
    } finally {
      world.cluster.interceptors.pop();
    }
  });

  scenario('the admin client sees partitions that were added after its first call', async (t) => {
    const admin = t.admin();
    await admin.fetchTopicOffsets(t.name);
    await t.admin().createPartitions({ topicPartitions: [{ topic: t.name, count: 2 }] });
    await world.sim.advance(500);
    assert.equal((await admin.fetchTopicOffsets(t.name)).length, 2);
  });

  scenario('a fenced producer stays fenced after failed aborts and a reconnect', async (t) => {
    const zombie = await transactional(t);
    await write(t, zombie, 'old');
    const successor = await transactional(t);
    await write(t, successor, 'new 1');
    for (let round = 0; round < 3; round++) await assert.rejects(write(t, zombie, 'zombie'), FENCED);
    await zombie.disconnect();
    await zombie.connect();
    await assert.rejects(write(t, zombie, 'zombie'), FENCED);
    await write(t, successor, 'new 2');
    assert.deepEqual(await committedValues(t), ['old', 'new 1', 'new 2']);
  });

  scenario(
    "a producer that was fenced while disconnected leaves its successor's transaction alone",
    async (t) => {
      const zombie = await transactional(t);
      for (const value of ['old 1', 'old 2']) {
        await zombie.connect();
        await write(t, zombie, value);
        await zombie.disconnect();
      }
      const transaction = await (await transactional(t)).transaction();
      await transaction.send(one(t, 'new'));
      await zombie.connect();
      await assert.rejects(write(t, zombie, 'zombie'), FENCED);
      await transaction.commit();
      assert.deepEqual(await committedValues(t), ['old 1', 'old 2', 'new']);
    },
  );

  for (const hasSuccessor of [false, true]) {
    scenario(
      `a transaction timeout ${hasSuccessor ? 'does not undo fencing' : 'does not fence for good'}`,
      async (t) => {
        const producer = await t.producer({ transactionalId: t.name, transactionTimeout: 1000 });
        const slow = await producer.transaction();
        await slow.send(one(t, 'slow'));
        await world.sim.advance(15_000);
        if (hasSuccessor) await write(t, await transactional(t), 'next');
        await assert.rejects(slow.commit(), { ...FENCED, message: /longer than transactionTimeoutMs/ });
        await assert.rejects(slow.abort(), FENCED);
        if (hasSuccessor) await assert.rejects(write(t, producer, 'zombie'), FENCED);
        else await write(t, producer, 'next');
        assert.deepEqual(await committedValues(t), ['next']);
      },
    );
  }

  scenario('an outage that outlasts the transaction timeout does not fence for good', async (t) => {
    const producer = await t.producer({ transactionalId: t.name, transactionTimeout: 1000 });
    const interrupted = await producer.transaction();
    await interrupted.send(one(t, 'interrupted'));
    await world.cluster.stop(1);
    await world.sim.advance(100);
    const commit = assert.rejects(interrupted.commit(), FENCED);
    await world.sim.advance(5000);
    await world.cluster.startBroker(1);
    await commit;
    await assert.rejects(interrupted.abort(), FENCED);
    await write(t, producer, 'next');
    assert.deepEqual(await committedValues(t), ['next']);
  });

  scenario('a producer goes on after a fatal error that is not fencing', async (t) => {
    const producer = await transactional(t);
    const errorCode = ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    t.answer(EndTxnRequest, () => ({ throttleTimeMs: 0, errorCode, producerId: -1n, producerEpoch: -1 }));
    await assert.rejects(write(t, producer, 'denied'), { type: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED' });
    world.answer = undefined;
    await write(t, producer, 'allowed');
    assert.deepEqual(await committedValues(t), ['allowed']);
  });

  scenario('a transactional producer may have no retries', async (t) => {
    await write(t, await t.producer({ transactionalId: t.name, retry: { retries: 0 } }), 'once');
    assert.deepEqual(await committedValues(t), ['once']);
  });

  scenario('concurrent calls with different codecs share one transaction and one epoch', async (t) => {
    const transaction = await (await transactional(t)).transaction();
    const topics = [{ topic: t.name, partitions: [{ partition: 0, offset: '7' }] }];
    const [a, b] = ['a'.repeat(500), 'b'.repeat(500)];
    await Promise.all([
      transaction.sendOffsets({ consumerGroupId: t.name, topics }),
      transaction.send({ ...one(t, a), compression: GZIP }),
      transaction.send({ ...one(t, b), compression: LZ4 }),
    ]);
    await transaction.commit();
    const codecs = t
      .asked(ProduceRequest)
      .flatMap(({ topicData }) => [...batchesIn(topicData[0]?.partitionData[0]?.records ?? Buffer.alloc(0))])
      .map(({ compression }) => compression);
    assert.deepEqual(codecs, ['gzip', 'lz4']);
    assert.deepEqual(await committedValues(t), [a, b]);
    assert.equal(await committedOffset(t), '7');
    assert.equal(t.asked(InitProducerIdRequest).length, 1);
  });

  scenario('a send that is not awaited belongs to the transaction that it was called on', async (t) => {
    const producer = await transactional(t);
    const aborted = await producer.transaction();
    const late = assert.rejects(aborted.send(one(t, 'aborted')), /once ended/);
    await aborted.abort();
    const committed = await producer.transaction();
    const calls = [committed.send(one(t, 'committed')), committed.commit()];
    assert.equal(committed.isActive(), false);
    await Promise.all([late, ...calls]);
    assert.deepEqual(await committedValues(t), ['committed']);
  });

  scenario('a commit fails if a send fails that was not awaited', async (t) => {
    const transaction = await (await transactional(t)).transaction();
    await transaction.send(one(t, 'half'));
    const failed = assert.rejects(transaction.send(t.record({ topic: 'a/b' })));
    await assert.rejects(transaction.commit());
    await Promise.all([failed, transaction.abort()]);
    assert.deepEqual(await committedValues(t), []);
  });

  scenario('disconnect writes an earlier send that still waits for metadata', async (t) => {
    const producer = await t.producer();
    await Promise.all([producer.send(one(t, 'last')), producer.disconnect()]);
    assert.deepEqual(await committedValues(t), ['last']);
  });

  scenario('the last of connect and disconnect decides, awaited or not', async (t) => {
    const producer = await t.producer();
    await producer.send(t.record());
    await Promise.all([producer.disconnect(), producer.connect()]);
    await producer.send(t.record());
    await producer.disconnect();
    await Promise.all([producer.connect(), producer.disconnect()]);
    await assert.rejects(producer.send(t.record()), /is disconnected/);
    const admin = t.admin();
    await admin.connect();
    const [, topics] = await Promise.all([admin.disconnect(), admin.listTopics()]);
    assert.ok(topics.includes(t.name));
  });

  scenario('resetOffsets and setOffsets commit real offsets for the start and the end', async (t) => {
    await t.send({ messages: [{ value: 'a' }, { value: 'b' }, { value: 'c' }] });
    const admin = t.admin();
    const where = { groupId: t.name, topic: t.name };
    await admin.deleteTopicRecords({ topic: t.name, partitions: [{ partition: 0, offset: '1' }] });
    for (const [earliest, offset, expected] of [
      [true, '-2', '1'],
      [false, '-1', '3'],
    ] as const) {
      await admin.resetOffsets({ ...where, earliest });
      assert.equal(await committedOffset(t), expected);
      await admin.setOffsets({ ...where, partitions: [{ partition: 0, offset: '2' }] });
      await admin.setOffsets({ ...where, partitions: [{ partition: 0, offset }] });
      assert.equal(await committedOffset(t), expected);
    }
  });

  scenario('resetOffsets to the end does not skip the start of an open transaction', async (t) => {
    await t.send({ messages: [{ value: 'old' }] });
    const transaction = await (await transactional(t)).transaction();
    await transaction.send(one(t, 'first half'));
    await t.admin().resetOffsets({ groupId: t.name, topic: t.name, earliest: false });
    assert.equal(await committedOffset(t), '1');
  });

  scenario('a send takes more messages than a function takes arguments', async (t) => {
    const messages = new Array(150_000).fill({ value: null, partition: 0 });
    await t.send({ messages });
    assert.equal((await t.admin().fetchTopicOffsets(t.name))[0]?.high, '150000');
  });

  scenario(
    'an idempotent producer backs off and gives up on a missing topic, whatever retry says',
    async (t) => {
      const config = { idempotent: true, allowAutoTopicCreation: false, retry: { initialRetryTime: 0 } };
      const producer = await t.producer(config);
      const afterMs = await t.failsAfterMs(() => producer.send(t.record({ topic: 'missing' })));
      assert.equal(afterMs, 120_000);
      assert.ok(t.asked(MetadataRequest).length < 1250);
    },
  );
});
