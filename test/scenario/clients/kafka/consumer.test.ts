import assert from 'node:assert/strict';
import { channel, tracingChannel } from 'node:diagnostics_channel';
import { describe, it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { isKafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { NUMBERS, take, tell } from './consumer-fixture.ts';

describe('a consumer that assigns partitions itself', () => {
  it('reads existing and new records', async () => {
    await tell(async ({ consumer, produce, servers }) => {
      await produce('one', 'two');
      const reader = consumer();
      reader.assign(NUMBERS);
      assert.deepEqual(await take(reader, 2), ['one', 'two']);
      const next = reader.poll();
      await servers.sim.advance(2000);
      await produce('three');
      const records = await next;
      assert.deepEqual(
        records.map(({ offset, value, timestamp }) => ({ offset, value, timestamp })),
        [{ offset: 2, value: 'three', timestamp: 1000 }],
      );
      assert.equal(await reader.position({ topic: 'numbers', partition: 0 }), 3);
    });
  });

  it('returns nothing on timeout, and rejects when the signal is aborted', async () => {
    await tell(async ({ consumer }) => {
      const reader = consumer();
      reader.assign(NUMBERS);
      assert.deepEqual(await reader.poll({ timeoutMs: 700 }), []);
      const controller = new AbortController();
      const polled = reader.poll({ signal: controller.signal });
      controller.abort(new Error('enough'));
      await assert.rejects(polled, /enough/);
    });
  });

  it('seeks', async () => {
    await tell(async ({ consumer, produce }) => {
      await produce('a', 'b', 'c', 'd');
      const reader = consumer();
      reader.assign(NUMBERS);
      assert.deepEqual(await take(reader, 3), ['a', 'b', 'c']);
      reader.seek({ topic: 'numbers', partition: 0 }, 1);
      assert.deepEqual(await take(reader, 2), ['b', 'c']);
      reader.seekToBeginning();
      assert.deepEqual(await take(reader, 1), ['a']);
      reader.seekToEnd();
      assert.equal(await reader.position({ topic: 'numbers', partition: 0 }), 4);
      await reader.seekToTime(1002);
      assert.deepEqual(await take(reader, 1), ['c']);
      await reader.seekToTime(5000);
      assert.equal(await reader.position({ topic: 'numbers', partition: 0 }), 4);
      assert.deepEqual(await reader.endOffsets(NUMBERS), [{ topic: 'numbers', partition: 0, offset: 4 }]);
      assert.deepEqual(await reader.beginningOffsets(NUMBERS), [
        { topic: 'numbers', partition: 0, offset: 0 },
      ]);
    });
  });
});

describe('a consumer', () => {
  it('reads a topic from its start that was deleted and recreated', async () => {
    await tell(async ({ consumer, produce, servers, client }) => {
      await produce('old', 'older', 'oldest');
      const env = servers.sim.host('client').env;
      await using admin = new Admin(env, { bootstrapServers: 'broker:9092' });
      const reader = consumer({ metadataMaxAgeMs: 1000, allowAutoCreateTopics: false });
      reader.assign(NUMBERS);
      assert.equal((await take(reader, 3)).length, 3);
      reader.pause();
      await admin.deleteTopics(['numbers']);
      await servers.sim.advance(500);
      await admin.createTopics([{ name: 'numbers', partitions: 1 }]);
      await servers.leaderEpoch(client);
      await produce('1', '2', '3', '4', '5');
      reader.resume();
      assert.deepEqual(await take(reader, 5), ['1', '2', '3', '4', '5']);
    });
  });

  it('reports a recreated topic after a seek has corrected the error of another', async () => {
    await tell(async ({ consumer, servers }) => {
      await using admin = new Admin(servers.sim.host('client').env, { bootstrapServers: 'broker:9092' });
      await admin.createTopics([{ name: 'other', partitions: 1 }]);
      const other = { topic: 'other', partition: 0 };
      const reader = consumer({
        metadataMaxAgeMs: 1000,
        allowAutoCreateTopics: false,
        autoOffsetReset: 'none',
      });
      reader.assign([...NUMBERS, other]);
      reader.seekToBeginning(NUMBERS);
      await servers.sim.advance(5000);
      await admin.deleteTopics(['numbers']);
      await servers.sim.advance(500);
      await admin.createTopics([{ name: 'numbers', partitions: 1 }]);
      await servers.sim.advance(5000);
      reader.seek(other, 0);
      await assert.rejects(reader.poll({ timeoutMs: 1000 }), /deleted and recreated/);
    });
  });

  it('neither reads nor commits a partition of a recreated topic before a seek, without a reset policy', async () => {
    await tell(async ({ consumer, servers }) => {
      const { env } = servers.sim.host('client');
      await using admin = new Admin(env, { bootstrapServers: 'broker:9092' });
      const both = [
        { topic: 'pair', partition: 0 },
        { topic: 'pair', partition: 1 },
      ] as const;
      const create = async (...values: string[]) => {
        await admin.createTopics([{ name: 'pair', partitions: 2 }]);
        await using producer = new Producer(env, { bootstrapServers: 'broker:9092' });
        await producer.sendMany(values.flatMap((value) => both.map((one) => ({ ...one, value }))));
      };
      await create('old');
      const reader = consumer({
        groupId: 'g',
        retryBackoffMaxMs: 0,
        metadataMaxAgeMs: 1000,
        allowAutoCreateTopics: false,
        autoOffsetReset: 'none',
      });
      reader.assign(both);
      reader.seekToBeginning();
      assert.deepEqual(await take(reader, 2), ['old', 'old']);
      await admin.deleteTopics(['pair']);
      await servers.sim.advance(500);
      await create('a', 'b');
      await servers.sim.advance(20_000);
      for (const one of both) {
        const startMs = env.clock.monotonicMs();
        for (let poll = 0; poll < 5; poll++)
          await assert.rejects(reader.poll({ timeoutMs: 5000 }), /deleted and recreated/);
        assert.ok(env.clock.monotonicMs() - startMs >= 100, 'the error repeats without a delay');
        await reader.commit();
        assert.deepEqual(await reader.committed([one]), []);
        await servers.sim.advance(5000);
        reader.pause();
        assert.deepEqual(await reader.poll({ timeoutMs: 5000 }), []);
        reader.seek(one, 0);
        reader.resume([one]);
        assert.deepEqual(await take(reader, 2), ['a', 'b']);
        await reader.commit();
        reader.resume();
      }
      assert.deepEqual(await reader.poll({ timeoutMs: 5000 }), []);
    });
  });

  it('holds back the records of paused partitions, and loses none', async () => {
    await tell(async ({ consumer, produce, servers }) => {
      await produce('a', 'b', 'c');
      const reader = consumer();
      reader.assign(NUMBERS);
      assert.deepEqual(await take(reader, 1), ['a']);
      reader.pause(NUMBERS);
      assert.deepEqual(reader.paused(), NUMBERS);
      assert.deepEqual(await reader.poll({ timeoutMs: 1500 }), []);
      await produce('d');
      await servers.sim.advance(1000);
      reader.resume();
      assert.deepEqual(await take(reader, 3), ['b', 'c', 'd']);
    });
  });

  it('keeps reading other partitions while paused ones exceed its buffer, and loses no records', async () => {
    await tell(async ({ consumer, produce, servers }) => {
      const { env } = servers.sim.host('client');
      const bootstrapServers = 'broker:9092';
      await using admin = new Admin(env, { bootstrapServers });
      await admin.createTopics([{ name: 'slow', partitions: 3 }]);
      await using producer = new Producer(env, { bootstrapServers });
      const value = 'x'.repeat(3000);
      for (const partition of [0, 1, 2])
        for (let i = 0; i < 4; i++) await producer.send({ topic: 'slow', partition, value });
      const reader = consumer({ fetchMaxBytes: 8000, maxPartitionFetchBytes: 4000, maxPollRecords: 1 });
      const slow = [0, 1, 2].map((partition) => ({ topic: 'slow', partition }));
      reader.assign([...slow, ...NUMBERS]);
      assert.equal((await reader.poll())[0]?.topic, 'slow');
      await servers.sim.advance(2000);
      reader.pause(slow);
      await produce('urgent', 'too');
      for (const wanted of ['urgent', 'too'])
        assert.equal((await reader.poll({ timeoutMs: 8000 }))[0]?.value, wanted);
      reader.resume(slow);
      const left = await take(reader, 11);
      assert.ok(left.every((each) => each === value));
      assert.deepEqual(await reader.poll({ timeoutMs: 1000 }), []);
    });
  });

  it('returns the records of one fetch as a batch', async () => {
    await tell(async ({ consumer, produce }) => {
      await produce('a', 'b', 'c');
      const reader = consumer();
      reader.assign(NUMBERS);
      for await (const batch of reader.batches()) {
        const { firstOffset, lastOffset, nextOffset, highWatermark, records } = batch;
        assert.deepEqual([firstOffset, lastOffset, nextOffset, highWatermark], [0, 2, 3, 3]);
        assert.deepEqual(
          records.map(({ value }) => value),
          ['a', 'b', 'c'],
        );
        break;
      }
      const [partition] = reader.metrics().partitions;
      assert.equal(partition?.lag, 0);
      assert.equal(partition?.lead, 3);
    });
  });

  it('gives records as a stream, and commits those that have left it', async () => {
    await tell(async ({ consumer, produce, servers }) => {
      await produce('a', 'b', 'c', 'd', 'e');
      const reader = consumer({ groupId: 'g', enableAutoCommit: true });
      reader.subscribe('numbers');
      const values: string[] = [];
      for await (const { value } of reader.stream() as AsyncIterable<{ value: string }>) {
        values.push(value);
        if (values.length < 3) continue;
        await servers.sim.advance(6000);
        // The third record is being processed.
        assert.equal((await reader.committed(NUMBERS))[0]?.offset, 2);
        break;
      }
      assert.deepEqual(values, ['a', 'b', 'c']);
    });
  });

  it('ends its loops when it is closed, and lets one reader wait at a time', async () => {
    await tell(async ({ consumer, servers }) => {
      const reader = consumer();
      reader.assign(NUMBERS);
      const loop = take(reader, 1);
      await servers.sim.advance(100);
      await assert.rejects(reader.poll(), (error) => isKafkaError(error, 'INVALID_STATE'));
      await reader.close();
      assert.deepEqual(await loop, []);
    });
  });

  it('begins as the policy says where there is no offset', async () => {
    await tell(async ({ consumer, produce, servers }) => {
      await produce('a', 'b', 'c');
      const strict = consumer({ groupId: 'strict', autoOffsetReset: 'none' });
      strict.subscribe('numbers');
      await assert.rejects(strict.poll(), (error) => isKafkaError(error, 'OFFSET_OUT_OF_RANGE'));
      const late = consumer({ autoOffsetReset: 'latest' });
      late.assign(NUMBERS);
      assert.equal(await late.position({ topic: 'numbers', partition: 0 }), 3);
      // Timestamps are 1000, 1001, 1002 ms.
      const byDurationMs = servers.sim.host('client').env.clock.nowMs() - 1001;
      const recent = consumer({ autoOffsetReset: { byDurationMs } });
      recent.assign(NUMBERS);
      assert.ok((await recent.position({ topic: 'numbers', partition: 0 })) >= 1);
    });
  });

  it('continues after an offset that retention has deleted', async () => {
    await tell(async ({ consumer, produce }) => {
      await produce('a', 'b');
      const reader = consumer();
      reader.assign(NUMBERS);
      reader.seek({ topic: 'numbers', partition: 0 }, 700);
      assert.deepEqual(await take(reader, 2), ['a', 'b']);
    });
  });

  it('skips unparsable records or returns them raw', async () => {
    await tell(async ({ consumer, produce }) => {
      await produce('1', 'x', '3');
      const valueDeserializer = {
        deserialize(bytes: Buffer): string {
          if (String(bytes) === 'x') throw new Error('no number');
          return String(bytes);
        },
      };
      const failing = consumer({ valueDeserializer });
      failing.assign(NUMBERS);
      assert.deepEqual(await take(failing, 1), ['1']);
      await assert.rejects(failing.poll(), (error) => isKafkaError(error, 'SERIALIZATION'));
      failing.seek({ topic: 'numbers', partition: 0 }, 2);
      assert.deepEqual(await take(failing, 1), ['3']);
      const skipping = consumer({ valueDeserializer, onUnparsable: 'skip' });
      skipping.assign(NUMBERS);
      assert.deepEqual(await take(skipping, 2), ['1', '3']);
    });
  });

  it('publishes what it does on diagnostics channels', async () => {
    await tell(async ({ consumer, produce }) => {
      await produce('a');
      const events: string[] = [];
      const note = (event: unknown): void => {
        const { attributes } = event as { attributes: Record<string, unknown> };
        events.push(
          `${attributes['messaging.operation.name']} ${attributes['messaging.consumer.group.name']}`,
        );
      };
      const channels = ['receive', 'rebalance'].map((name) => channel(`streamkeeper:kafka:consumer:${name}`));
      for (const one of channels) one.subscribe(note);
      const commits = tracingChannel('streamkeeper:kafka:consumer:commit');
      const subscriber = { start: note, end() {}, asyncStart() {}, asyncEnd() {}, error() {} };
      commits.subscribe(subscriber);
      const reader = consumer({ groupId: 'g' });
      reader.subscribe('numbers');
      await take(reader, 1);
      await reader.commit();
      for (const one of channels) one.unsubscribe(note);
      commits.unsubscribe(subscriber);
      assert.deepEqual(events, ['rebalance g', 'poll g', 'commit g']);
    });
  });
});

describe('a member of a group', () => {
  it('discovers new topics that match its pattern, and new partitions of its topics', async () => {
    await tell(async ({ consumer, produce, servers }) => {
      await produce('a');
      const env = servers.sim.host('client').env;
      await using admin = new Admin(env, { bootstrapServers: 'broker:9092' });
      await using producer = new Producer<string, string>(env, { bootstrapServers: 'broker:9092' });
      const reader = consumer({ groupId: 'g', metadataMaxAgeMs: 1000, heartbeatIntervalMs: 500 });
      reader.subscribe(/^num/);
      assert.deepEqual(await take(reader, 1), ['a']);
      await reader.commit();
      await admin.createTopics([{ name: 'numerals', partitions: 1 }]);
      await admin.createTopics([{ name: 'letters', partitions: 1 }]);
      await producer.send({ topic: 'letters', value: 'no' });
      await producer.send({ topic: 'numerals', value: 'V' });
      assert.deepEqual(await take(reader, 1), ['V']);
      await reader.commit();
      await admin.createPartitions([{ topic: 'numerals', totalCount: 2 }]);
      await servers.sim.advance(1000);
      await using other = new Producer<string, string>(env, { bootstrapServers: 'broker:9092' });
      await other.send({ topic: 'numerals', partition: 1, value: 'VI' });
      assert.deepEqual(await take(reader, 1), ['VI']);
      assert.equal(reader.assignment().length, 3);
    });
  });

  it('names the remedy when seek or pause is called too early or with the wrong types', async () => {
    await tell(async ({ consumer }) => {
      const reader = consumer({ groupId: 'g' });
      const partition = { topic: 'numbers', partition: 0 };
      reader.subscribe('numbers');
      assert.throws(() => reader.seek(partition, 2), /not assigned.*onAssigned/);
      assert.throws(() => reader.seek(partition, '2' as never), /offset is '2'/);
      assert.throws(() => reader.pause(['numbers'] as never), /specify a partition as/);
      assert.throws(() => reader.pause(partition as never), /not a list/);
      await assert.rejects(async () => reader.run(() => {}, null as never), /options of run are null/);
    });
  });

  it('refuses a subscription that names topics in another form, and stays usable', async () => {
    await tell(async ({ consumer, produce }) => {
      const reader = consumer({ groupId: 'g', autoOffsetReset: 'earliest' });
      for (const wrong of [undefined, { topic: 'numbers' }] as unknown as string[]) {
        assert.throws(
          () => reader.subscribe(wrong),
          /^KafkaError: subscribe needs a topic: specify a name such as 'orders'/,
        );
      }
      await produce('a');
      reader.subscribe('numbers');
      assert.deepEqual(await take(reader, 1), ['a']);
    });
  });

  it('leaves and rejoins when it unsubscribes and subscribes again', async () => {
    await tell(async ({ consumer, produce }) => {
      await produce('a', 'b');
      const reader = consumer({ groupId: 'g' });
      reader.subscribe('numbers');
      assert.deepEqual(await take(reader, 1), ['a']);
      await reader.commit();
      await reader.unsubscribe();
      assert.deepEqual(reader.assignment(), []);
      reader.assign(NUMBERS);
      assert.deepEqual(await take(reader, 1), ['b']);
      assert.throws(
        () => reader.subscribe('numbers'),
        (error) => isKafkaError(error, 'INVALID_STATE'),
      );
    });
  });

  it('is given the record again at which a loop has failed, however it reads on', async () => {
    await tell(async ({ consumer, produce }) => {
      await produce('a', 'b', 'c');
      const reader = consumer({ groupId: 'g', enableAutoCommit: true });
      reader.subscribe('numbers');
      const failing = async (records: AsyncIterable<unknown>, at: number) => {
        let count = 0;
        for await (const _ of records) if (++count === at) throw new Error('the database is away');
      };
      await assert.rejects(failing(reader, 2), /away/);
      await assert.rejects(failing(reader.records(), 1), /away/);
      assert.deepEqual(
        (await reader.poll()).map(({ value }) => value),
        ['b', 'c'],
      );
      reader.seekToBeginning();
      await assert.rejects(failing(reader.batches(), 1), /away/);
      await assert.rejects(failing(reader.stream(), 1), /away/);
      assert.deepEqual(await take(reader, 3), ['a', 'b', 'c']);
      await reader.close();
      const next = consumer({ groupId: 'g' });
      next.subscribe('numbers');
      assert.deepEqual(await take(next, 1), ['c'], 'what was not finished is not committed');
    });
  });

  it('cannot commit a partition that has moved to another member', async () => {
    await tell(async ({ consumer, produce, servers }) => {
      await produce('a', 'b', 'c');
      const options = { groupId: 'g', enableAutoCommit: false, heartbeatIntervalMs: 500 };
      const first = consumer(options);
      first.subscribe('numbers');
      assert.equal((await first.poll()).length, 3);
      const env = servers.sim.host('client').env;
      await using admin = new Admin(env, { bootstrapServers: 'broker:9092' });
      await admin.createTopics([{ name: 'others', partitions: 1 }]);
      // The second member's id may sort first or last. Whichever gets the partition, the other must not
      // commit it.
      const second = consumer(options);
      second.subscribe('numbers');
      const polls = Promise.all([first.poll({ timeoutMs: 8000 }), second.poll({ timeoutMs: 8000 })]);
      await polls;
      const [owner, other] = first.assignment().length === 1 ? [first, second] : [second, first];
      assert.equal(other.assignment().length, 0);
      await owner.commit([{ topic: 'numbers', partition: 0, offset: 3 }]);
      await assert.rejects(other.commit([{ topic: 'numbers', partition: 0, offset: 1 }]), (error) =>
        isKafkaError(error, 'REBALANCE_IN_PROGRESS'),
      );
      assert.equal((await owner.committed(NUMBERS))[0]?.offset, 3);
    });
  });

  it('continues where the group has left off', async () => {
    await tell(async ({ consumer, produce }) => {
      await produce('a', 'b', 'c', 'd');
      const first = consumer({ groupId: 'g', enableAutoCommit: false });
      first.subscribe('numbers');
      assert.deepEqual(await take(first, 2), ['a', 'b']);
      await first.commit();
      await first.close();
      const second = consumer({ groupId: 'g' });
      second.subscribe(['numbers']);
      assert.deepEqual(await take(second, 2), ['c', 'd']);
      assert.deepEqual(await second.committed(NUMBERS), [
        { topic: 'numbers', partition: 0, offset: 2, leaderEpoch: 0, metadata: '' },
      ]);
    });
  });

  it('may commit in onRevoked while it is closed, and leaves its group whatever a listener throws', async () => {
    await tell(async ({ consumer, produce, servers }) => {
      await produce('a', 'b', 'c');
      const options = { groupId: 'g', enableAutoCommit: false, sessionTimeoutMs: 45_000 };
      const first = new Consumer(servers.sim.host('client').env, {
        bootstrapServers: 'broker:9092',
        autoOffsetReset: 'earliest',
        maxPollRecords: 2,
        ...options,
        rebalanceListener: {
          async onRevoked() {
            await first.commit();
            throw new TypeError('a mistake in the listener');
          },
        },
      });
      first.subscribe('numbers');
      assert.equal((await first.poll()).length, 2);
      await assert.rejects(first.close(), TypeError);
      await assert.rejects(first.commit(), (error) => isKafkaError(error, 'CLOSED'));
      const leftAtMs = servers.sim.nowMs;
      const second = consumer(options);
      second.subscribe('numbers');
      assert.deepEqual(await take(second, 1), ['c']);
      assert.ok(servers.sim.nowMs - leftAtMs < 5000, 'nobody waits for the session of the first');
    });
  });
});
