import assert from 'node:assert/strict';
import { AsyncResource } from 'node:async_hooks';
import { describe, it } from 'node:test';
import { pause } from '../../../../src/base/pause.ts';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { ProducerOptions } from '../../../../src/clients/kafka/producer/producer-options.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { ScriptedTransactions } from '../../../support/kafka/scripted-transactions.ts';

const GROUP = { groupId: 'g' };
const always = (errorCode: number) => Array<number>(10_000).fill(errorCode);

/** One broker with transaction protocol 1 and the topic `orders`. */
class Stage {
  readonly broker;
  readonly env;
  readonly servers;

  constructor(isOld: boolean) {
    this.broker = new ScriptedTransactions('off', isOld);
    this.env = this.broker.sim.host('client').env;
    this.servers = { bootstrapServers: this.broker.bootstrapServers };
  }

  async producer(options: Partial<ProducerOptions> = {}): Promise<Producer> {
    const producer = new Producer(this.env, { ...this.servers, transactionalId: 'id', ...options });
    await producer.initTransactions();
    return producer;
  }

  sleep(delayMs: number): Promise<void> {
    return pause(this.env.timers, delayMs);
  }

  async committed(): Promise<string[]> {
    const options = { isolationLevel: 'read_committed', autoOffsetReset: 'earliest' } as const;
    await using consumer = new Consumer(this.env, { ...this.servers, ...options });
    await this.sleep(500);
    consumer.assign([{ topic: 'orders', partition: 0 }]);
    return (await consumer.poll({ timeoutMs: 1000 })).map(({ value }) => String(value));
  }
}

function scenario(name: string, run: (stage: Stage) => Promise<void>, isOld = false): void {
  it(name, () => {
    const stage = new Stage(isOld);
    return stage.broker.run(() => run(stage));
  });
}

const send = (producer: Producer, value: string) => producer.send({ topic: 'orders', value });
const sendOffset = (producer: Producer, offset: number, topic = 'orders') =>
  producer.sendOffsetsToTransaction([{ topic, partition: 0, offset }], GROUP);

describe('the transaction after a failed request', () => {
  scenario('does not reuse the sequence number of a batch that failed during the commit', async (stage) => {
    await using producer = await stage.producer();
    stage.broker.script('produce', 'lose response', ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    const work = async () => void send(producer, 'a').catch(() => undefined);
    await assert.rejects(producer.transaction(work), { code: 'TRANSACTION_ABORTABLE' });
    await producer.transaction(work);
    assert.deepEqual(await stage.committed(), ['a']);
  });

  scenario('is not committed by a late EndTxn', async (stage) => {
    await using producer = await stage.producer();
    stage.broker.script('end', 'late');
    await producer.transaction(() => send(producer, 'committed'));
    producer.beginTransaction();
    await send(producer, 'aborted');
    await stage.broker.deliverLate();
    await producer.abortTransaction();
    assert.deepEqual(await stage.committed(), ['committed']);
  });

  scenario('does not commit the offsets of a late TxnOffsetCommit', async (stage) => {
    await using producer = await stage.producer();
    stage.broker.script('offset commit', 'late');
    producer.beginTransaction();
    await sendOffset(producer, 9);
    await producer.abortTransaction();
    await producer.transaction(async () => {
      await sendOffset(producer, 1);
      await stage.broker.deliverLate();
    });
    await using consumer = new Consumer(stage.env, { ...stage.servers, ...GROUP });
    assert.equal((await consumer.committed([{ topic: 'orders', partition: 0 }]))[0]?.offset, 1);
  });

  scenario('is not aborted by the late epoch bump of a fenced producer', async (stage) => {
    await using zombie = await stage.producer({ retryBackoffMs: 1000 });
    stage.broker.script('end', 'hang up');
    stage.broker.script('init', 'late');
    const committing = zombie.transaction(() => send(zombie, 'a'));
    while (!stage.broker.seen.includes('bump 0')) await stage.sleep(10);
    await using successor = await stage.producer();
    await successor.transaction(async () => {
      await send(successor, 'b');
      await stage.broker.deliverLate();
      await committing;
    });
    assert.throws(() => zombie.beginTransaction(), { code: 'PRODUCER_FENCED' });
    assert.deepEqual(await stage.committed(), ['a', 'b']);
  });
});

describe('an abort', () => {
  for (const [api, first] of [
    ['produce', 'lose response'],
    ['partitions', 'lose response'],
    ['partitions', 'hang up'],
    ['offsets', 'lose response'],
    ['offset commit', 'lose response'],
  ] as const) {
    scenario(`completes while "${api}" is retried after "${first}"`, async (stage) => {
      await using producer = await stage.producer({ maxBlockMs: 5000 });
      stage.broker.script(api, first, ...always(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
      producer.beginTransaction();
      const call = api.startsWith('offset') ? sendOffset(producer, 1) : send(producer, 'aborted');
      const rejected = assert.rejects(call, { code: 'TRANSACTION_ABORTED' });
      await stage.sleep(1000);
      await producer.abortTransaction();
      await rejected;
      stage.broker.script(api);
      await producer.transaction(() => send(producer, 'next'));
      assert.deepEqual(await stage.committed(), ['next']);
    });
  }

  for (const isOld of [false, true]) {
    scenario(
      `keeps a late batch out of the next transaction ${isOld ? 'without' : 'with'} partition verification`,
      async (stage) => {
        await using producer = await stage.producer({ retryBackoffMs: 1000 });
        stage.broker.script('produce', 'late');
        producer.beginTransaction();
        const outcome = Promise.allSettled([send(producer, 'aborted')]);
        await stage.sleep(300);
        await producer.abortTransaction();
        await outcome;
        await stage.broker.deliverLate();
        await producer.transaction(() => send(producer, 'next'));
        assert.deepEqual(await stage.committed(), ['next']);
      },
      isOld,
    );
  }

  scenario('is possible in time after offsets of a topic that does not exist', async (stage) => {
    await using producer = await stage.producer();
    const work = () => sendOffset(producer, 1, 'deleted');
    await assert.rejects(producer.transaction(work), { code: 'UNKNOWN_TOPIC_OR_PARTITION' });
    await producer.transaction(() => send(producer, 'next'));
  });
});

describe('the work of a transaction', () => {
  scenario(
    'can send from a callback of a connection, unless an earlier transaction opened it',
    async (stage) => {
      await using producer = await stage.producer();
      const shared = new AsyncResource('connection');
      for (const value of ['a', 'b'])
        await producer.transaction(() => shared.runInAsyncScope(() => send(producer, value)));
      const late = await producer.transaction(async () => new AsyncResource('connection'));
      await assert.rejects(
        producer.transaction(() => late.runInAsyncScope(() => send(producer, 'c'))),
        /await it there.*open shared connections/,
      );
      assert.deepEqual(await stage.committed(), ['a', 'b']);
    },
  );

  scenario('cannot write to a later transaction after a failure, unless it begins one', async (stage) => {
    await using producer = await stage.producer();
    let late: Promise<unknown> | undefined;
    const failing = producer.transaction(async () => {
      late = stage.sleep(1000).then(async () => {
        await assert.rejects(send(producer, 'late'), /transaction that has ended/);
        await assert.rejects(sendOffset(producer, 1), /transaction that has ended/);
        await stage.sleep(2000);
        producer.beginTransaction();
        await send(producer, 'own');
        await producer.commitTransaction();
      });
      throw new Error('the work failed');
    });
    await assert.rejects(failing, /the work failed/);
    await producer.transaction(() => stage.sleep(2000));
    await late;
    assert.deepEqual(await stage.committed(), ['own']);
  });

  scenario('does not commit or abort a transaction that other code has begun', async (stage) => {
    await using producer = await stage.producer();
    const rejected = assert.rejects(
      producer.transaction(() => stage.sleep(2000)),
      { code: 'INVALID_STATE' },
    );
    await producer.abortTransaction();
    producer.beginTransaction();
    await send(producer, 'a');
    await rejected;
    assert.deepEqual(await stage.committed(), []);
    await producer.commitTransaction();
  });
});

describe('a producer that gets errors', () => {
  scenario('backs off while the previous transaction is not complete', async (stage) => {
    await using producer = await stage.producer();
    stage.broker.script('partitions', ...always(ErrorCode.CONCURRENT_TRANSACTIONS));
    producer.beginTransaction();
    const sent = send(producer, 'a');
    await stage.sleep(10_000);
    assert.ok(stage.broker.seen.length < 40, `${stage.broker.seen.length} requests`);
    stage.broker.script('partitions');
    await sent;
  });

  scenario('does not ask for a deleted topic when it refreshes the metadata of another', async (stage) => {
    await using admin = new Admin(stage.env, stage.servers);
    await admin.createTopics([{ name: 'old', partitions: 1, replicationFactor: 1 }]);
    await using producer = await stage.producer();
    await producer.transaction(() => producer.send({ topic: 'old', value: null }));
    await producer.transaction(() => send(producer, 'a'));
    stage.broker.creatable.clear();
    stage.broker.script('produce', ErrorCode.NOT_LEADER_OR_FOLLOWER);
    await producer.transaction(() => send(producer, 'b'));
    assert.deepEqual([...stage.broker.creatable], ['orders']);
  });
});
