import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { describe, it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { isKafkaError, KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import type { ConsumerRecord } from '../../../../src/clients/kafka/consumer/state/consumer-record.ts';
import { ShareConsumer } from '../../../../src/clients/kafka/share/share-consumer.ts';
import { ApiKey } from '../../../../src/wire/kafka/apis.ts';
import { BrokerSimulation } from '../../../support/kafka/broker-simulation.ts';
import {
  BATCH,
  type Options,
  runShareScenario,
  TOPIC,
  take,
  type World,
} from '../../../support/kafka/share-consumer-world.ts';
import { sweep } from '../../../support/seeds.ts';

const offsetsOf = (records: readonly { offset: number }[]) => records.map(({ offset }) => offset);
const isInvalidState = (error: unknown) => isKafkaError(error, 'INVALID_STATE');

describe('a share consumer of mode implicit', () => {
  it('accepts the delivered records on the next poll', async () => {
    await runShareScenario(async ({ witness, append, member, results }) => {
      await append(0, 6);
      const consumer = member({ maxPollRecords: 4 });
      assert.deepEqual(offsetsOf(await take(consumer)), [0, 1, 2, 3]);
      assert.equal(witness.count('accepted'), 0);
      assert.deepEqual(offsetsOf(await take(consumer)), [4, 5]);
      assert.equal(witness.count('accepted'), 4);
      assert.deepEqual(results, [{ topic: 'jobs', partition: 0, offsets: [0, 1, 2, 3], error: undefined }]);
    });
  });

  it('commits the records that it holds', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 3);
      const consumer = member();
      await take(consumer);
      const results = await consumer.commit();
      assert.deepEqual(results, [{ topic: 'jobs', partition: 0, offsets: [0, 1, 2], error: undefined }]);
      assert.equal(witness.count('accepted'), 3);
      assert.deepEqual(await consumer.commit(), []);
    });
  });

  it('releases the records that it holds when it closes', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 3);
      const consumer = member();
      await take(consumer);
      await consumer.close();
      assert.equal(witness.count('accepted'), 0);
      const other = member();
      const records = await take(other);
      assert.deepEqual(
        records.map(({ deliveryCount }) => deliveryCount),
        [2, 2, 2],
      );
    });
  });

  it('accepts one by one as it is iterated, without waiting for the end of a fetch', async () => {
    await runShareScenario(async ({ sim, witness, append, member }) => {
      await append(0, 8);
      for await (const record of member()) {
        if (record.offset !== 2) continue;
        await sim.advance(500);
        assert.equal(witness.count('accepted'), 2, 'while the third is worked upon');
        break;
      }
    });
  });

  it('renews the locks of records that wait for a slow loop', async () => {
    await runShareScenario(async ({ sim, witness, append, member }) => {
      await append(0, 12);
      const seen: number[] = [];
      for await (const { offset } of member()) {
        seen.push(offset);
        await sim.advance(900);
        if (seen.length === 12) break;
      }
      assert.deepEqual(seen, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
      assert.deepEqual([...witness.deliveries.values()], Array(12).fill(1));
    });
  });

  it('reports when the broker cannot renew the locks of waiting records', async () => {
    await runShareScenario(
      async ({ sim, append }) => {
        await append(0, 6);
        const { env } = sim.host('slow');
        const told: string[] = [];
        const log = Object.create(env.log, { warn: { value: (text: string) => told.push(text) } });
        const options = { bootstrapServers: 'broker-1:9092', groupId: 'workers' };
        await using consumer = new ShareConsumer({ ...env, log }, options);
        consumer.subscribe(TOPIC);
        let count = 0;
        for await (const _ of consumer) {
          await sim.advance(900);
          if (++count === 6) break;
        }
        assert.equal(told.filter((text) => /^buffered records outlasted their locks/.test(text)).length, 1);
      },
      { maxVersion: 1 },
    );
  });

  it('releases the record on which a loop has failed, and ends a loop when it is closed', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 3);
      const consumer = member();
      const failing = async () => {
        for await (const { offset } of consumer) if (offset === 1) throw new Error('the database is away');
      };
      await assert.rejects(failing(), /away/);
      const seen: number[] = [];
      for await (const { offset } of consumer) {
        seen.push(offset);
        if (seen.length === 2) void consumer.close();
      }
      assert.deepEqual(
        seen.toSorted((a, b) => a - b),
        [1, 2],
      );
      assert.ok(witness.count('accepted') >= 1);
    });
  });

  it('does not know acknowledge', async () => {
    await runShareScenario(async ({ append, member }) => {
      await append(0, 1);
      const consumer = member();
      const [record] = await take(consumer);
      assert(record !== undefined);
      assert.throws(() => consumer.acknowledge(record), isInvalidState);
    });
  });
});

describe('a share consumer of mode explicit', () => {
  const explicit: Options = { acknowledgementMode: 'explicit' };

  it('requires every record to be acknowledged before it returns more', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 2);
      const consumer = member(explicit);
      const [first, second] = await take(consumer);
      assert(first !== undefined && second !== undefined);
      consumer.acknowledge(first);
      await assert.rejects(consumer.poll(), isInvalidState);
      consumer.acknowledge(second, 'reject');
      await consumer.commit();
      assert.deepEqual([witness.count('accepted'), witness.count('rejected')], [1, 1]);
      assert.throws(() => consumer.acknowledge(first), isInvalidState, 'it is not in hand any more');
    });
  });

  it('receives released records again, and rejected records never', async () => {
    await runShareScenario(async ({ append, member }) => {
      await append(0, 3);
      const consumer = member(explicit);
      for (const record of await take(consumer)) {
        consumer.acknowledge(
          record,
          record.offset === 0 ? 'release' : record.offset === 1 ? 'reject' : 'accept',
        );
      }
      const again = await take(consumer);
      assert.deepEqual(
        again.map(({ offset, deliveryCount }) => [offset, deliveryCount]),
        [[0, 2]],
      );
      for (const record of again) consumer.acknowledge(record);
      assert.deepEqual(await consumer.poll(), []);
    });
  });

  it('keeps a record as long as it renews it', async () => {
    await runShareScenario(async ({ sim, witness, append, member }) => {
      await append(0, 1);
      const consumer = member({ ...explicit, acquireMode: 'record_limit', maxPollRecords: 1 });
      let [record] = await take(consumer);
      for (let round = 0; round < 4; round++) {
        assert(record !== undefined);
        await sim.advance(1500);
        consumer.acknowledge(record, 'renew');
        [record] = await take(consumer);
        assert.equal(record?.offset, 0);
      }
      assert(record !== undefined);
      consumer.acknowledge(record);
      const [result] = await consumer.commit();
      assert.equal(result?.error, undefined);
      assert.equal(witness.deliveries.get('0:0'), 1);
    });
  });

  it('says that a broker before 4.2 cannot renew, and keeps everything else', async () => {
    await runShareScenario(
      async ({ witness, append, member }) => {
        await append(0, 2);
        const consumer = member(explicit);
        const [first, second] = await take(consumer);
        assert(first !== undefined && second !== undefined);
        consumer.acknowledge(first, 'renew');
        consumer.acknowledge(second);
        const results = await consumer.commit();
        assert.deepEqual(
          results.map(({ offsets, error }) => [offsets, error?.code]),
          [
            [[0], 'UNSUPPORTED'],
            [[1], undefined],
          ],
        );
        assert.equal(witness.count('accepted'), 1);
      },
      { maxVersion: 1 },
    );
  });

  it('is notified when a lock has expired before it acknowledged', async () => {
    await runShareScenario(async ({ sim, append, member }) => {
      await append(0, 1);
      const consumer = member(explicit);
      const [record] = await take(consumer);
      assert(record !== undefined);
      await sim.advance(2500);
      consumer.acknowledge(record);
      const [result] = await consumer.commit();
      assert.equal(result?.error?.code, 'INVALID_RECORD_STATE');
      const [again] = await take(consumer);
      assert.equal(again?.deliveryCount, 2);
      assert(again !== undefined);
      assert.throws(
        () => consumer.acknowledge(record),
        isInvalidState,
        'the delivery before this one is over',
      );
      consumer.acknowledge(again);
    });
  });

  it('is notified when its session was lost before it acknowledged', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 1);
      const consumer = member(explicit);
      const [record] = await take(consumer);
      assert(record !== undefined);
      consumer.acknowledge(record);
      witness.fault = (apiKey) => (apiKey === ApiKey.ShareAcknowledge ? 'before' : 'none');
      const [result] = await consumer.commit();
      assert.equal(result?.error?.code, 'DISCONNECTED');
      assert.equal((await take(consumer))[0]?.deliveryCount, 2);
    });
  });
});

describe('a share consumer', () => {
  it('releases a record that does not parse, and says so once', async () => {
    await runShareScenario(async ({ append, member }) => {
      await append(0, 2);
      let refusals = 1;
      const consumer = member({
        valueDeserializer: {
          deserialize(bytes) {
            if (refusals-- > 0) throw new Error('not today');
            return bytes.toString();
          },
        },
      });
      await assert.rejects(take(consumer), (error) => isKafkaError(error, 'SERIALIZATION'));
      assert.deepEqual(offsetsOf(await take(consumer)), [1]);
      assert.deepEqual(offsetsOf(await take(consumer)), [0]);
    });
  });

  it('rejects the records that it is configured to skip', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 3);
      const consumer = member({
        onUnparsable: ({ offset }) => (offset === 0 ? 'skip' : 'raw'),
        valueDeserializer: {
          deserialize() {
            throw new Error('never');
          },
        },
      });
      const records = await take(consumer);
      assert.deepEqual(
        records.map(({ offset, value, unparsed }) => [offset, value, unparsed?.value?.toString()]),
        [
          [1, null, '0:1'],
          [2, null, '0:2'],
        ],
      );
      await consumer.commit();
      assert.equal(witness.count('rejected'), 1);
    });
  });

  it('rejoins when the coordinator has forgotten it', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 1);
      const consumer = member();
      await take(consumer);
      witness.forgetMembers();
      await consumer.poll({ timeoutMs: 3000 });
      await append(0, 1);
      assert.deepEqual(offsetsOf(await take(consumer)), [1]);
    });
  });

  it('leaves when it is not polled, and rejoins on the next poll', async () => {
    await runShareScenario(async ({ sim, append, member }) => {
      await append(0, 1);
      const consumer = member({ maxPollIntervalMs: 4000 });
      await take(consumer);
      await sim.advance(6000);
      await append(0, 1);
      assert.deepEqual(offsetsOf(await take(consumer)), [0, 1], 'the lock of the first had run out');
    });
  });

  it('ends a poll by its signal', async () => {
    await runShareScenario(async ({ sim, member }) => {
      const consumer = member();
      const controller = new AbortController();
      const polled = consumer.poll({ timeoutMs: 60_000, signal: controller.signal });
      const rejected = assert.rejects(polled, { message: 'enough' });
      await sim.advance(1000);
      controller.abort(new Error('enough'));
      await rejected;
    });
  });

  it('ends a poll when it is closed', async () => {
    await runShareScenario(async ({ sim, member }) => {
      const consumer = member();
      const rejected = assert.rejects(consumer.poll({ timeoutMs: 60_000 }), (error) =>
        isKafkaError(error, 'CLOSED'),
      );
      await sim.advance(1000);
      await consumer.close();
      await rejected;
      await assert.rejects(consumer.poll(), (error) => isKafkaError(error, 'CLOSED'));
    });
  });

  it('rejects invalid calls', async () => {
    await runShareScenario(async ({ member }) => {
      assert.throws(
        () => member({ groupId: '' }),
        (error) => isKafkaError(error, 'INVALID_ARGUMENT'),
      );
      const consumer = member();
      assert.throws(
        () => consumer.subscribe([]),
        (error) => isKafkaError(error, 'INVALID_ARGUMENT'),
      );
      await consumer.unsubscribe();
      await assert.rejects(consumer.poll(), isInvalidState);
    });
  });
});

describe('the diagnostics channel events of a share consumer', () => {
  it('are its acquired records and the outcomes of acknowledgements', async () => {
    const told: unknown[] = [];
    const listener = (message: unknown) => {
      told.push((message as { attributes: Record<string, unknown> }).attributes);
    };
    const channels = ['streamkeeper:kafka:share:receive', 'streamkeeper:kafka:share:acknowledge'];
    for (const name of channels) subscribe(name, listener);
    try {
      await runShareScenario(async ({ append, member }) => {
        await append(0, 2);
        const consumer = member({ clientId: 'c' });
        await take(consumer);
        await consumer.commit();
      });
    } finally {
      for (const name of channels) unsubscribe(name, listener);
    }
    const common = {
      'messaging.system': 'kafka',
      'messaging.client.id': 'c',
      'messaging.consumer.group.name': 'workers',
      'messaging.destination.name': 'jobs',
      'messaging.destination.partition.id': '0',
      'messaging.batch.message_count': 2,
    };
    assert.deepEqual(told, [
      { ...common, 'messaging.operation.name': 'poll', 'messaging.operation.type': 'receive' },
      { ...common, 'messaging.operation.name': 'ack', 'messaging.operation.type': 'settle' },
    ]);
  });
});

describe('groups of the new protocols on a broker that serves classic ones alone', () => {
  it('are refused with the remedy', async () => {
    const servers = new BrokerSimulation(11, {
      'offsets.topic.replication.factor': '1',
      'offsets.topic.num.partitions': '2',
      'group.coordinator.rebalance.protocols': 'classic',
    });
    const { sim } = servers;
    await servers.run(async () => {
      const options = { bootstrapServers: 'broker:9092', groupId: 'g' };
      await using share = new ShareConsumer(sim.host('one').env, options);
      share.subscribe('jobs');
      await assert.rejects(share.poll({ timeoutMs: 20_000 }), (error) => isKafkaError(error, 'UNSUPPORTED'));
      await using consumer = new Consumer(sim.host('two').env, { ...options, groupProtocol: 'consumer' });
      consumer.subscribe('jobs');
      await assert.rejects(consumer.poll({ timeoutMs: 20_000 }), (error) => {
        return isKafkaError(error, 'UNSUPPORTED') && error.message.includes("groupProtocol: 'classic'");
      });
    });
  });
});

const SEEDS = sweep([1, 2, 3], 0);
const RECORDS = 63;

describe('share consumers on a broker that fails', () => {
  for (const seed of SEEDS) {
    it(`process every record, and none again after accepting it (seed ${seed})`, async () => {
      await runShareScenario((world) => storm(world), { seed, partitions: 3 });
    });
  }
});

/** Three members consume while connections drop, members are evicted and the broker is killed. */
async function storm({ sim, cluster, witness, append, member }: World): Promise<void> {
  const { random } = sim;
  let isDone = false;
  witness.fault = () => {
    if (random.below(8) > 0) return 'none';
    return random.below(2) === 0 ? 'before' : 'after';
  };
  const work = async (consumer: ShareConsumer<Buffer, string>): Promise<void> => {
    while (!isDone) {
      for (const record of await pollOnward(consumer)) {
        assert.equal(record.value, `${record.partition}:${record.offset}`);
        const draw = random.below(10);
        if (draw === 0) await sim.advance(700);
        consumer.acknowledge(
          record,
          draw < 7 ? 'accept' : draw < 8 ? 'reject' : draw < 9 ? 'renew' : 'release',
        );
      }
    }
  };
  const members = Array.from({ length: 3 }, (_, index) =>
    member({
      acknowledgementMode: 'explicit',
      maxPollRecords: 5,
      acquireMode: index === 0 ? 'record_limit' : 'batch_optimized',
    }),
  );
  const working = Promise.all(members.map(work));
  for (let round = 0; round < 3; round++) {
    for (let partition = 0; partition < 3; partition++) await append(partition, RECORDS / 9);
    await sim.advance(1500 + random.below(1500));
    if (random.below(2) === 0) witness.forgetMembers();
    else {
      cluster.kill(1);
      await sim.advance(random.below(800));
      await cluster.startBroker(1);
      await sim.advance(100);
    }
  }
  witness.fault = () => 'none';
  await using admin = new Admin(sim.host('admin').env, { bootstrapServers: 'broker-1:9092' });
  await cluster.until('all records are done with', async () => {
    await sim.advance(1000);
    const offsets = (await admin.listShareGroupOffsets(['workers'])).get('workers')?.values() ?? [];
    return [...offsets].filter(({ startOffset }) => startOffset === RECORDS / 3).length === 3;
  });
  isDone = true;
  await working;
  assert.equal(witness.deliveries.size, RECORDS);
}

/** Transient errors are retried, as an application would. */
async function pollOnward(
  consumer: ShareConsumer<Buffer, string>,
): Promise<ConsumerRecord<Buffer, string>[]> {
  try {
    return await consumer.poll({ timeoutMs: 500 });
  } catch (error) {
    if (error instanceof KafkaError && error.retriable) return [];
    throw error;
  }
}

describe('a share consumer that is given an acknowledgement type', () => {
  it('rejects an unknown type, and keeps the record', async () => {
    await runShareScenario(async ({ append, member }) => {
      await append(0, 1);
      const consumer = member({ acknowledgementMode: 'explicit' });
      const [record] = await take(consumer);
      assert.ok(record !== undefined);
      for (const word of ['retry', 'RELEASE', 'gap']) {
        assert.throws(
          () => consumer.acknowledge(record, word as 'release'),
          /specify one of accept, release/,
        );
      }
      await assert.rejects(consumer.poll(), isInvalidState);
    });
  });

  it('hands out a renewed record before those that wait', async () => {
    await runShareScenario(async ({ append, member }) => {
      await append(0, BATCH);
      const consumer = member({ acknowledgementMode: 'explicit', maxPollRecords: 1 });
      const [record] = await take(consumer);
      assert.ok(record !== undefined);
      consumer.acknowledge(record, 'renew');
      assert.equal((await take(consumer))[0], record);
    });
  });

  it('keeps the renewed records that a loop has not reached for the next call', async () => {
    await runShareScenario(async ({ witness, append, member }) => {
      await append(0, 3);
      const consumer = member({ acknowledgementMode: 'explicit' });
      for (const record of await take(consumer)) consumer.acknowledge(record, 'renew');
      for await (const record of consumer) {
        consumer.acknowledge(record);
        break;
      }
      const rest = await take(consumer);
      assert.deepEqual(offsetsOf(rest), [1, 2]);
      for (const record of rest) consumer.acknowledge(record);
      await consumer.commit();
      assert.equal(witness.count('accepted'), 3);
    });
  });
});

describe('the settings of a share group', () => {
  it('are not changed by an invalid list of changes', async () => {
    await runShareScenario(async ({ sim }) => {
      await using admin = new Admin(sim.host('admin').env, { bootstrapServers: 'broker-1:9092' });
      const name = 'share.delivery.count.limit';
      for (const [given, complaint] of [
        [{}, /has no list of changes/],
        [{ type: 'group', changes: [] }, /type is group: specify one of TOPIC/],
        [{ changes: [{ name, operation: 'set', value: '3' }] }, /operation is set: specify one of SET/],
        [{ changes: [{ name, operation: 'SET', value: 3 }] }, /a non-string value/],
      ] as const) {
        const resource = { type: 'GROUP', name: 'workers', ...given } as never;
        assert.throws(() => admin.incrementalAlterConfigs([resource]), complaint);
      }
    });
  });
});
