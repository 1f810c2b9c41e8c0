import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { stringSerde } from '../../../../src/clients/kafka/common/serde.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { ShareConsumer } from '../../../../src/clients/kafka/share/share-consumer.ts';
import { HandlerWorld } from './handler-world.ts';

const bootstrapServers = 'broker-1:9092';
/** The defaults of Java's consumer, and of ours before 0.13. */
const JAVA = { autoOffsetReset: 'latest', isolationLevel: 'read_uncommitted' } as const;

function story(name: string, tell: (world: HandlerWorld, admin: Admin) => Promise<void>): void {
  it(name, () =>
    HandlerWorld.tell(
      async (world) => {
        await using admin = new Admin(world.sim.host('admin').env, { bootstrapServers });
        await tell(world, admin);
      },
      {
        'share.coordinator.state.topic.replication.factor': '1',
        'share.coordinator.state.topic.min.isr': '1',
        'share.coordinator.state.topic.num.partitions': '1',
      },
    ),
  );
}

/** The sorted values that arrive until there is a pause. */
async function drain(consumer: { poll(options: { timeoutMs: number }): Promise<{ value: unknown }[]> }) {
  const values: string[] = [];
  for (;;) {
    const records = await consumer.poll({ timeoutMs: 15_000 });
    if (records.length === 0) return values.sort();
    values.push(...records.map(({ value }) => String(value)));
  }
}

async function sendAborted(world: HandlerWorld, value: string): Promise<void> {
  await using producer = world.producer({ transactionalId: 'aborting' });
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.send({ topic: 'in', partition: 0, value });
  await producer.abortTransaction();
}

describe('a consumer with default options', () => {
  story('reads the committed records that were written before it joined', async (world) => {
    await sendAborted(world, 'aborted');
    await world.send(['a', 'b']);
    await using consumer = world.member();
    assert.deepEqual(await drain(consumer), ['a', 'b']);
  });

  story(
    'continues at the offsets of a group with the old defaults, and replays partitions without one',
    async (world, admin) => {
      await world.send(['skipped']);
      await world.send(['never committed'], 1);
      const old = world.member('old', { ...JAVA, enableAutoCommit: false });
      assert.deepEqual(await drain(old), []);
      await world.send(['done', 'next']);
      assert.deepEqual(await drain(old), ['done', 'next']);
      await old.commit([{ topic: 'in', partition: 0, offset: 2 }]);
      await old.close();
      assert.deepEqual(
        [...((await admin.listConsumerGroupOffsets(['group'])).get('group')?.keys() ?? [])],
        ['in-0'],
      );
      await using consumer = world.member();
      assert.deepEqual(await drain(consumer), ['never committed', 'next']);
    },
  );

  story(
    'replays nothing after a member with the old defaults has auto-committed its start',
    async (world) => {
      for (const partition of [0, 1]) await world.send(['skipped'], partition);
      const old = world.member('old', JAVA);
      assert.deepEqual(await drain(old), []);
      await old.close();
      await world.send(['next'], 1);
      await using consumer = world.member();
      assert.deepEqual(await drain(consumer), ['next']);
    },
  );

  it('reads the records that retention has left, and warns once for the topic', (t) =>
    HandlerWorld.tell(async (world) => {
      await using admin = new Admin(world.sim.host('admin').env, { bootstrapServers });
      const places = [0, 1].map((partition) => ({ topic: 'in', partition }));
      for (const { partition } of places) await world.send(['deleted', `left ${partition}`], partition);
      await admin.alterConsumerGroupOffsets(
        'group',
        places.map((place) => ({ ...place, offset: 0 })),
      );
      await admin.deleteRecords(places.map((place) => ({ ...place, beforeOffset: 1 })));
      const { mock } = t.mock.method(world.sim.host('a').env.log, 'warn');
      await using consumer = world.member();
      assert.deepEqual(await drain(consumer), ['left 0', 'left 1']);
      assert.equal(mock.callCount(), 1);
    }));

  story(
    'keeps auto-committing after a commit that only a transaction marker follows',
    async (world, admin) => {
      await world.send(['a']);
      await sendAborted(world, 'aborted');
      await using consumer = world.member();
      assert.deepEqual(await drain(consumer), ['a']);
      await consumer.commit([{ topic: 'in', partition: 0, offset: 1 }]);
      await world.send(['b']);
      assert.deepEqual(await drain(consumer), ['b']);
      const committed = (await admin.listConsumerGroupOffsets(['group'])).get('group');
      assert.equal(committed?.get('in-0')?.offset, 4);
    },
  );

  story('refuses a stream in a group, but not without one', async (world) => {
    await using consumer = world.member();
    assert.throws(() => consumer.stream(), /enableAutoCommit: false/);
    await using alone = new Consumer(world.sim.host('b').env, { bootstrapServers });
    assert.equal(alone.stream().readable, true);
  });
});

describe('a consumer with latest reads from the beginning', () => {
  const LATEST = { autoOffsetReset: 'latest', metadataMaxAgeMs: 5000, allowAutoCreateTopics: false } as const;

  story('a partition that is added', async (world, admin) => {
    await world.send(['old']);
    await using consumer = world.member('a', LATEST);
    assert.deepEqual(await drain(consumer), []);
    await admin.createPartitions([{ topic: 'in', totalCount: 3 }]);
    await world.send(['new'], 2);
    assert.deepEqual(await drain(consumer), ['new']);
  });

  for (const topics of [['in', 'later'], /^(in|later)$/])
    story(`a topic of ${topics} that is created later`, async (world, admin) => {
      await world.send(['old']);
      await using consumer = world.member('a', LATEST);
      consumer.subscribe(topics);
      assert.deepEqual(await drain(consumer), []);
      await admin.createTopics([{ name: 'later' }]);
      await using producer = world.producer();
      await producer.send({ topic: 'later', value: 'new' });
      assert.deepEqual(await drain(consumer), ['new']);
    });

  story('a partition that is added before the topic is subscribed to again', async (world, admin) => {
    await using consumer = world.member('a', LATEST);
    assert.deepEqual(await drain(consumer), []);
    await admin.createPartitions([{ topic: 'in', totalCount: 3 }]);
    await world.send(['new'], 2);
    consumer.subscribe(['in', 'out']);
    assert.deepEqual(await drain(consumer), ['new']);
  });

  story('a topic that is deleted and created again', async (world, admin) => {
    await using consumer = world.member('a', LATEST);
    assert.deepEqual(await drain(consumer), []);
    await admin.deleteTopics(['in']);
    assert.deepEqual(await drain(consumer), []);
    await admin.createTopics([{ name: 'in' }]);
    await world.send(['new']);
    assert.deepEqual(await drain(consumer), ['new']);
  });

  story('no topic that existed before a later subscription', async (world) => {
    await using consumer = world.member('a', LATEST);
    consumer.subscribe(/^in$/);
    assert.deepEqual(await drain(consumer), []);
    await using producer = world.producer();
    await producer.send({ topic: 'out', value: 'old' });
    consumer.subscribe(/^(in|out)$/);
    assert.deepEqual(await drain(consumer), []);
  });
});

describe('a share group with default settings', () => {
  story('gets the committed jobs that wait, and loses none when a handler fails', async (world) => {
    await sendAborted(world, 'aborted');
    await world.send(['a', 'b']);
    const options = { bootstrapServers, groupId: 'workers', valueDeserializer: stringSerde };
    await using worker = new ShareConsumer(world.sim.host('a').env, options);
    worker.subscribe('in');
    await assert.rejects(
      worker.run(() => Promise.reject(new Error('the database is down'))),
      /is down/,
    );
    assert.deepEqual(await drain(worker), ['a', 'b']);
  });
});

describe('a producer', () => {
  story('refuses an undefined value, and writes null as a tombstone', async (world) => {
    await using producer = world.producer();
    await assert.rejects(producer.send({ topic: 'out', key: 'k', value: undefined as never }), /value: null/);
    await producer.send({ topic: 'out', key: 'k', value: null });
    assert.deepEqual(await world.values('out'), ['null']);
  });

  story('says whether a record that timed out may have been written', async (world) => {
    const limits = { deliveryTimeoutMs: 2000, requestTimeoutMs: 1000, maxInFlightRequests: 1 };
    await using producer = world.producer(limits);
    await producer.send({ topic: 'out', value: 'a' });
    world.servers.interceptors.push((_request, { apiKey }, next) =>
      apiKey === 0 ? new Promise(() => {}) : next(),
    );
    const sent = assert.rejects(producer.send({ topic: 'out', value: 'b' }), /may have been written/);
    await world.sleep(10);
    await Promise.all([sent, assert.rejects(producer.send({ topic: 'out', value: 'c' }), /were not sent/)]);
  });
});

describe('a mistake is refused at the call', () => {
  story('in the options of a client', async (world) => {
    assert.throws(() => world.member('a', { fromBeginning: false } as never), /autoOffsetReset: 'latest'/);
    assert.throws(() => world.member('a', { fromBeginning: true } as never), /autoOffsetReset: 'earliest'/);
    assert.throws(() => world.member('a', { fromBeginning: 'false' } as never), /autoOffsetReset: 'latest'/);
    await world.member('a', { fromBeginning: true, autoOffsetReset: 'earliest' } as never).close();
    assert.throws(() => world.member('a', { enableAutoCommit: 'false' } as never), /without quotes/);
    assert.throws(() => world.producer({ idempotence: 'false' } as never), /without quotes/);
  });

  story('in the fields of a record, but not in a copy of a consumed one', async (world) => {
    await using producer = world.producer();
    for (const [field, message] of [
      [{ Key: 'k' }, /mean key/],
      [{ partiton: 0 }, /mean partition/],
      [{ header: { a: 'b' } }, /mean headers/],
    ] as const)
      await assert.rejects(producer.send({ topic: 'out', value: 'a', ...field }), message);
    await world.send(['a']);
    await using consumer = world.member();
    const [record] = await consumer.poll();
    assert.ok(record);
    const copy = { ...record, topic: 'out', note: 'own' };
    assert.equal((await producer.send(copy)).offset, 0);
    for (const fields of [{ Key: undefined }, { Key: 'own', key: 'k' }])
      await assert.doesNotReject(producer.send({ topic: 'out', value: 'a', ...fields }));
  });

  story('in the arguments of subscribe', async (world) => {
    await using consumer = world.member();
    assert.throws(() => consumer.subscribe('in', 'out' as never), /subscribe\(\['in', 'out'\]\)/);
    assert.doesNotThrow(() => ['in'].forEach(consumer.subscribe as never, consumer));
  });

  story('in an admin call that changes the cluster', async (_world, admin) => {
    assert.throws(
      () => admin.deleteTopics(['in'], { validateOnly: true } as never),
      /no option validateOnly/,
    );
    assert.throws(() => admin.createTopics([{ name: 'x' }], { validateOnly: 'true' } as never), /is text/);
    assert.throws(() => admin.createTopics([{ name: 'x', numPartitions: 6 } as never]), /mean partitions/);
    assert.throws(() => admin.deleteAcls([{ principle: 'User:ann' } as never]), /no option principle/);
    assert.throws(() => admin.deleteAcls([{ principal: undefined } as never]), /is undefined/);
    assert.deepEqual([...(await admin.listTopics()).keys()].sort(), ['in', 'in.dead', 'out']);
    await admin.deleteTopics(['out'], { validateOnly: undefined } as never);
    assert.deepEqual([...(await admin.listTopics()).keys()].sort(), ['in', 'in.dead']);
  });
});
