import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isKafkaError, type KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { ProducerOptions } from '../../../../src/clients/kafka/producer/producer-options.ts';
import { CompatKafka } from '../../../../src/clients/kafkajs/kafka.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { type Mishap, ScriptedTransactions } from '../../../support/kafka/scripted-transactions.ts';

interface Story {
  readonly coordinator: ScriptedTransactions;
  readonly producer: Producer;
  send(): Promise<unknown>;
}

async function tell(
  isNew: boolean,
  story: (stage: Story) => Promise<void>,
  options: Omit<ProducerOptions, 'bootstrapServers'> = {},
): Promise<void> {
  const coordinator = new ScriptedTransactions(isNew ? 'on' : 'served');
  await coordinator.run(async () => {
    const { bootstrapServers } = coordinator;
    const { env } = coordinator.sim.host('client');
    const producer = new Producer(env, { bootstrapServers, transactionalId: 'id', ...options });
    const send = () => producer.send({ topic: 'orders', value: 'v' });
    await producer.initTransactions();
    await story({ coordinator, producer, send });
    await producer.close();
  });
}

const withCode = (code: KafkaError['code']) => (error: unknown) => isKafkaError(error, code);

describe('transactions of old brokers', () => {
  it('add partitions and groups before writing to them, in consecutive transactions', async () => {
    await tell(false, async ({ coordinator, producer, send }) => {
      for (const isCommit of [true, false]) {
        producer.beginTransaction();
        await Promise.all([send(), send()]);
        await send();
        await producer.sendOffsetsToTransaction([{ topic: 'orders', partition: 0, offset: 5 }], {
          groupId: 'g',
        });
        await (isCommit ? producer.commitTransaction() : producer.abortTransaction());
      }
      const offsets = ['add group g', 'offsets of g'];
      assert.deepEqual(coordinator.seen, [
        'init',
        ...['add orders-0', 'produce 0/0', 'produce 0/2', ...offsets, 'commit 0'],
        ...['add orders-0', 'produce 0/3', 'produce 0/5', ...offsets, 'abort 0'],
      ]);
    });
  });

  it('retry transient errors, and rediscover a coordinator that has moved', async () => {
    await tell(false, async ({ coordinator, producer, send }) => {
      coordinator.script('partitions', ErrorCode.CONCURRENT_TRANSACTIONS, 'hang up');
      coordinator.script('offsets', ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
      coordinator.script(
        'offset commit',
        ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
        ErrorCode.REQUEST_TIMED_OUT,
      );
      coordinator.script('end', 'hang up', ErrorCode.NOT_COORDINATOR);
      let searches = 0;
      await producer.transaction(async () => {
        await send();
        const offset = { topic: 'orders', partition: 0, offset: 5 };
        await producer.sendOffsetsToTransaction([offset], { groupId: 'g' });
        searches = coordinator.searches;
      });
      assert.ok(coordinator.searches > searches);
      assert.equal(coordinator.seen.filter((line) => line === 'commit 0').length, 3);
      assert.equal(coordinator.seen.filter((line) => line === 'add orders-0').length, 3);
    });
  });

  it('can be aborted after a record was refused, and continue in another epoch', async () => {
    await tell(false, async ({ coordinator, producer, send }) => {
      coordinator.script('produce', ErrorCode.INVALID_RECORD);
      producer.beginTransaction();
      await assert.rejects(send(), withCode('INVALID_RECORD'));
      await assert.rejects(send(), withCode('TRANSACTION_ABORTABLE'));
      await assert.rejects(producer.commitTransaction(), withCode('TRANSACTION_ABORTABLE'));
      await producer.abortTransaction();
      await producer.transaction(send);
      assert.deepEqual(coordinator.seen, [
        'init',
        ...['add orders-0', 'produce 0/0', 'abort 0', 'bump 0'],
        ...['add orders-0', 'produce 1/0', 'commit 1'],
      ]);
    });
  });

  it('drop queued records when aborted, and send no EndTxn if nothing was sent', async () => {
    await tell(false, async ({ coordinator, producer, send }) => {
      producer.beginTransaction();
      const sent = send();
      await producer.abortTransaction();
      await assert.rejects(sent, withCode('TRANSACTION_ABORTED'));
      producer.beginTransaction();
      await producer.commitTransaction();
      assert.deepEqual(coordinator.seen, ['init']);
    });
  });

  it('are aborted when the producer is closed in the midst of one', async () => {
    await tell(false, async ({ coordinator, producer, send }) => {
      producer.beginTransaction();
      const sent = send();
      await producer.close();
      await sent;
      assert.deepEqual(coordinator.seen, ['init', 'add orders-0', 'produce 0/0', 'abort 0']);
    });
  });
});

describe('transactions of new brokers', () => {
  it('need no request for their partitions, and have an epoch each', async () => {
    await tell(true, async ({ coordinator, producer, send }) => {
      for (const isCommit of [true, false]) {
        producer.beginTransaction();
        await send();
        await send();
        const offset = { topic: 'orders', partition: 0, offset: 5 };
        await producer.sendOffsetsToTransaction([offset], { groupId: 'g' });
        await (isCommit ? producer.commitTransaction() : producer.abortTransaction());
      }
      assert.deepEqual(coordinator.seen, [
        'init',
        ...['produce 0/0', 'produce 0/1', 'offsets of g', 'commit 0'],
        ...['produce 1/0', 'produce 1/1', 'offsets of g', 'abort 1'],
      ]);
    });
  });

  it('can be aborted when the broker says so, without an epoch to ask for', async () => {
    await tell(true, async ({ coordinator, producer, send }) => {
      coordinator.script('produce', ErrorCode.TRANSACTION_ABORTABLE);
      await assert.rejects(producer.transaction(send), withCode('TRANSACTION_ABORTABLE'));
      await producer.transaction(send);
      assert.deepEqual(coordinator.seen, ['init', 'produce 0/0', 'abort 0', 'produce 1/0', 'commit 1']);
    });
  });
});

for (const isNew of [false, true]) {
  describe(`transactions of ${isNew ? 'new' : 'old'} brokers, either way`, () => {
    it('are over for a producer that is fenced', async () => {
      await tell(isNew, async ({ coordinator, producer, send }) => {
        coordinator.script('end', ErrorCode.INVALID_PRODUCER_EPOCH);
        producer.beginTransaction();
        await send();
        await assert.rejects(producer.commitTransaction(), withCode('PRODUCER_FENCED'));
        await assert.rejects(producer.abortTransaction(), withCode('PRODUCER_FENCED'));
        assert.throws(() => producer.beginTransaction(), withCode('PRODUCER_FENCED'));
        await assert.rejects(send(), withCode('PRODUCER_FENCED'));
      });
    });

    it('can be aborted when the group has gone on without the consumer', async () => {
      await tell(isNew, async ({ coordinator, producer, send }) => {
        coordinator.script('offset commit', ErrorCode.ILLEGAL_GENERATION);
        producer.beginTransaction();
        await send();
        const offset = { topic: 'orders', partition: 0, offset: 5 };
        const group = { groupId: 'g', memberId: 'm', generationId: 3 };
        await assert.rejects(
          producer.sendOffsetsToTransaction([offset], group),
          withCode('ILLEGAL_GENERATION'),
        );
        await assert.rejects(producer.commitTransaction(), withCode('TRANSACTION_ABORTABLE'));
        await producer.abortTransaction();
        assert.equal(coordinator.seen.at(-1), 'abort 0');
      });
    });

    it('commit records that still wait for their topic or for buffer space', async () => {
      await tell(
        isNew,
        async ({ producer }) => {
          producer.beginTransaction();
          const value = Buffer.alloc(15_000);
          const sent = producer.sendMany([1, 2, 3, 4].map(() => ({ topic: 'orders', value })));
          await producer.commitTransaction();
          assert.equal((await sent).length, 4);
        },
        { bufferBytes: 20_000, maxBlockMs: 5000 },
      );
    });

    it('reject with the first error, and continue once the coordinator responds again', async () => {
      await tell(
        isNew,
        async ({ coordinator, producer, send }) => {
          coordinator.script('end', ...Array<number>(50).fill(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
          const fail = async (): Promise<void> => {
            await send();
            throw new TypeError('a mistake in the work');
          };
          await assert.rejects(producer.transaction(fail), TypeError);
          await assert.rejects(producer.transaction(send), withCode('TIMED_OUT'));
          coordinator.script('end');
          await producer.transaction(send);
          assert.match(coordinator.seen.at(-1) ?? '', /^commit/);
        },
        { maxBlockMs: 1000 },
      );
    });

    it('name the time-out when they took longer than it', async () => {
      await tell(
        isNew,
        async ({ coordinator, producer, send }) => {
          coordinator.script('produce', ErrorCode.NONE, ErrorCode.INVALID_PRODUCER_EPOCH);
          coordinator.script('end', ErrorCode.INVALID_PRODUCER_EPOCH);
          const work = async (): Promise<void> => {
            await send();
            await coordinator.sim.advance(6000);
            await send();
          };
          await assert.rejects(producer.transaction(work), /longer than transactionTimeoutMs \(5000\)/);
          await assert.rejects(producer.transaction(send), /longer than transactionTimeoutMs \(5000\)/);
        },
        { transactionTimeoutMs: 5000 },
      );
    });

    it('say whether the producer continues after the time-out', async () => {
      await tell(
        isNew,
        async ({ coordinator, producer, send }) => {
          coordinator.script('produce', ErrorCode.INVALID_PRODUCER_EPOCH);
          producer.beginTransaction();
          await coordinator.sim.advance(6000);
          await assert.rejects(send(), isNew ? /can continue after abortTransaction/ : /must be closed/);
          if (!isNew) return;
          await producer.abortTransaction();
          producer.beginTransaction();
          await send();
          await coordinator.sim.advance(6000);
          coordinator.script('end', ErrorCode.INVALID_TXN_STATE);
          await assert.rejects(producer.commitTransaction(), /transactionTimeoutMs \(5000\).*must be closed/);
        },
        { transactionTimeoutMs: 5000 },
      );
    });

    it('can be waited for again when a commit takes too long', async () => {
      await tell(
        isNew,
        async ({ coordinator, producer, send }) => {
          coordinator.script('end', ...Array<number>(20).fill(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
          producer.beginTransaction();
          await send();
          await assert.rejects(producer.commitTransaction(), withCode('TIMED_OUT'));
          await assert.rejects(producer.abortTransaction(), withCode('INVALID_STATE'));
          assert.throws(() => producer.beginTransaction(), withCode('INVALID_STATE'));
          coordinator.script('end');
          await producer.commitTransaction();
          await producer.transaction(send);
        },
        { maxBlockMs: 1000 },
      );
    });
  });
}

describe('a producer', () => {
  it('without a transactional id has no transactions', async () => {
    const coordinator = new ScriptedTransactions('off');
    await coordinator.run(async () => {
      const { bootstrapServers } = coordinator;
      await using producer = new Producer(coordinator.sim.host('client').env, { bootstrapServers });
      await assert.rejects(producer.initTransactions(), withCode('INVALID_STATE'));
      assert.throws(() => producer.beginTransaction(), withCode('INVALID_STATE'));
    });
  });

  it('asks for an id again when the coordinator has aborted the first attempt', async () => {
    await tell(true, async ({ coordinator }) => {
      const other = new Producer(coordinator.sim.host('client').env, {
        bootstrapServers: coordinator.bootstrapServers,
        transactionalId: 'id',
      });
      coordinator.script('init', ErrorCode.TRANSACTION_ABORTABLE);
      await assert.rejects(other.initTransactions(), withCode('TRANSACTION_ABORTABLE'));
      await other.abortTransaction();
      await other.transaction(() => other.send({ topic: 'orders', value: 'v' }));
      await other.close();
    });
  });

  it('may ask for its id again when it was not allowed to have one', async () => {
    const coordinator = new ScriptedTransactions('off');
    coordinator.script('init', ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    await coordinator.run(async () => {
      const { bootstrapServers } = coordinator;
      const { env } = coordinator.sim.host('client');
      await using producer = new Producer(env, { bootstrapServers, transactionalId: 'id' });
      assert.throws(() => producer.beginTransaction(), withCode('INVALID_STATE'));
      await assert.rejects(producer.initTransactions(), withCode('TRANSACTIONAL_ID_AUTHORIZATION_FAILED'));
      await producer.initTransactions();
      await producer.transaction(() => producer.send({ topic: 'orders', value: 'v' }));
    });
  });
});

it('a program for kafkajs begins the next transaction when the abort of one got no response', async () => {
  const coordinator = new ScriptedTransactions('off');
  await coordinator.run(async () => {
    const config = { brokers: coordinator.bootstrapServers.split(',') };
    const kafka = new CompatKafka(coordinator.sim.host('client').env, config, () => () => undefined);
    const producer = kafka.producer({ transactionalId: 'id', idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    const messages = [{ value: 'v' }];
    const first = await producer.transaction();
    await first.send({ topic: 'orders', messages });
    coordinator.script('end', ...Array<number>(500).fill(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
    await assert.rejects(first.abort(), /did not complete within/);
    coordinator.script('end');
    const second = await producer.transaction();
    await second.send({ topic: 'orders', messages });
    // As in kafkajs, an unroutable record does not block the commit.
    await Promise.allSettled([second.send({ topic: 'orders', messages: [{ value: 'v', partition: 9 }] })]);
    await second.commit();
    assert.match(coordinator.seen.at(-1) ?? '', /^commit/);
    await producer.disconnect();
  });
});

describe('a record that reaches no batch', () => {
  const limits = { maxRequestBytes: 1000, maxBlockMs: 1000 };
  for (const [why, record] of [
    ['it is too large', { topic: 'orders', value: 'v'.repeat(2000) }],
    ['there is no such topic', { topic: 'missing', value: null }],
    ['there is no such partition', { topic: 'orders', partition: 9, value: null }],
  ] as const) {
    it(`fails its transaction when ${why}`, async () => {
      const story = async ({ coordinator, producer, send }: Story): Promise<void> => {
        const work = async (): Promise<void> => {
          await send();
          producer.send(record).catch(() => undefined);
          await coordinator.sim.advance(100);
        };
        await assert.rejects(producer.transaction(work), withCode('TRANSACTION_ABORTABLE'));
        assert.equal(coordinator.seen.at(-1), 'abort 0');
        await producer.transaction(send);
      };
      await tell(false, story, limits);
    });
  }

  it('fails its transaction when the buffer is full', async () => {
    const story = async ({ coordinator, producer }: Story): Promise<void> => {
      coordinator.script('produce', ...Array<number>(6).fill(ErrorCode.NOT_ENOUGH_REPLICAS));
      const record = { topic: 'orders', value: Buffer.alloc(15_000) };
      producer.beginTransaction();
      await assert.rejects(producer.sendMany([record, record]), /could not be buffered/);
      await assert.rejects(producer.commitTransaction(), withCode('TRANSACTION_ABORTABLE'));
    };
    await tell(false, story, { bufferBytes: 20_000, maxBlockMs: 300 });
  });

  it('does not fail the transaction if it cannot be serialized, was withdrawn, or comes after the commit', async () => {
    const story = async ({ coordinator, producer, send }: Story): Promise<void> => {
      producer.beginTransaction();
      await assert.rejects(
        producer.send({ topic: 'orders', value: 5 as unknown as string }),
        withCode('SERIALIZATION'),
      );
      const controller = new AbortController();
      const sent = producer.send({ topic: 'missing', value: null }, { signal: controller.signal });
      controller.abort();
      await assert.rejects(sent);
      await coordinator.sim.advance(2000);
      await Promise.all([producer.commitTransaction(), assert.rejects(send(), withCode('INVALID_STATE'))]);
    };
    await tell(false, story, limits);
  });
});

describe('a call that takes too long', () => {
  const limits = { maxBlockMs: 1000, transactionTimeoutMs: 20_000 };
  const busy = (times: number) => Array<number>(times).fill(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

  for (const call of ['initTransactions', 'commitTransaction', 'abortTransaction'] as const) {
    it(`keeps its outcome for the next ${call}`, async () => {
      await tell(false, async ({ coordinator }) => {
        const { sim, bootstrapServers } = coordinator;
        const options = { bootstrapServers, transactionalId: 'id', ...limits };
        await using producer = new Producer(sim.host('client').env, options);
        if (call !== 'initTransactions') {
          await producer.initTransactions();
          producer.beginTransaction();
          await producer.send({ topic: 'orders', value: null });
        }
        coordinator.script(call === 'initTransactions' ? 'init' : 'end', ...busy(6));
        await assert.rejects(producer[call](), withCode('TIMED_OUT'));
        await sim.advance(10_000);
        await producer[call]();
        await assert.rejects(producer[call](), withCode('INVALID_STATE'));
      });
    });
  }

  it('is waited for beyond maxBlockMs when it commits work', async () => {
    const story = async ({ coordinator, producer, send }: Story): Promise<void> => {
      coordinator.script('end', ...busy(6));
      await producer.transaction(send);
    };
    await tell(false, story, limits);
  });

  for (const isCommitted of [true, false]) {
    it(`has work ${isCommitted ? 'refused when it has committed' : 'done again when it has failed'}`, async () => {
      const story = async ({ coordinator, producer, send }: Story): Promise<void> => {
        coordinator.script('end', ...busy(500));
        await assert.rejects(producer.transaction(send), { code: 'TIMED_OUT', retriable: false });
        await assert.rejects(producer.transaction(send), withCode('TIMED_OUT'));
        coordinator.script('end', isCommitted ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE);
        await coordinator.sim.advance(5000);
        if (isCommitted) {
          await assert.rejects(producer.transaction(send), /has been committed since/);
          await producer.commitTransaction();
        }
        assert.equal(coordinator.seen.filter((line) => line.startsWith('produce')).length, 1);
        await producer.transaction(send);
      };
      await tell(false, story, limits);
    });
  }
});

describe('a commit after which brokers know new transactions, and refuse the next epoch', () => {
  function upgrade(coordinator: ScriptedTransactions, ...bumps: Mishap[]): void {
    coordinator.isUpgraded = true;
    // A new connection reports the feature.
    coordinator.script('end', 'hang up');
    coordinator.script('init', ...bumps);
  }

  for (const code of ['PRODUCER_FENCED', 'TRANSACTION_ABORTABLE'] as const) {
    it(`succeeds, and leaves ${code} to the next transaction`, async () => {
      await tell(false, async ({ coordinator, producer, send }) => {
        upgrade(coordinator, ErrorCode[code]);
        await producer.transaction(send);
        assert.deepEqual(coordinator.seen.slice(-2), ['commit 0', 'bump 0']);
        assert.throws(() => producer.beginTransaction(), withCode(code));
      });
    });
  }

  it('is not done again when it has timed out before', async () => {
    const story = async ({ coordinator, producer, send }: Story) => {
      const slow = Array<Mishap>(8).fill(ErrorCode.CONCURRENT_TRANSACTIONS);
      upgrade(coordinator, ...slow, ErrorCode.TRANSACTION_ABORTABLE);
      await assert.rejects(producer.transaction(send), withCode('TIMED_OUT'));
      await coordinator.sim.advance(20_000);
      await assert.rejects(producer.transaction(send), /has been committed since/);
      await producer.commitTransaction();
      await producer.transaction(send);
    };
    await tell(false, story, { maxBlockMs: 1000, transactionTimeoutMs: 1000 });
  });
});
