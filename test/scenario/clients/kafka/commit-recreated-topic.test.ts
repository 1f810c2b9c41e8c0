import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { HandlerWorld } from './handler-world.ts';

const INPUT = { topic: 'in', partition: 0 };

/** Returns a consumer that has read three records and fetches no more. */
async function afterReading(world: HandlerWorld, options = {}) {
  await world.send(['a', 'b', 'c']);
  const consumer = world.member('consumer', {
    allowAutoCreateTopics: false,
    enableAutoCommit: false,
    retryBackoffMs: 1000,
    ...options,
  });
  await consumer.unsubscribe();
  consumer.assign([INPUT]);
  consumer.seekToBeginning();
  for (let count = 0; count < 3; ) count += (await consumer.poll()).length;
  consumer.pause();
  await world.sleep(2000);
  return consumer;
}

async function recreate(world: HandlerWorld, whileMissing = () => {}) {
  await using admin = new Admin(world.sim.host('admin').env, { bootstrapServers: 'broker-1:9092' });
  await admin.deleteTopics(['in']);
  await world.sleep(500);
  whileMissing();
  await world.sleep(300);
  await admin.createTopics([{ name: 'in', partitions: 2 }]);
  await world.sleep(3000);
}

describe('the offset of a deleted topic is not committed for its replacement', () => {
  it('by the retry of a commit', () =>
    HandlerWorld.tell(async (world) => {
      const consumer = await afterReading(world);
      let commit: Promise<void> | undefined;
      await recreate(world, () => {
        commit = consumer.commit();
      });
      await commit;
      assert.deepEqual(await consumer.committed([INPUT]), []);
    }));

  it('by the retry of a transactional commit', () =>
    HandlerWorld.tell(async (world) => {
      const consumer = await afterReading(world);
      const producer = world.producer({ transactionalId: 'copier' });
      await producer.initTransactions();
      await producer.transaction(async () => {
        await producer.send({ topic: 'out', value: 'a' });
        let sent: Promise<void> | undefined;
        await recreate(world, () => {
          sent = producer.sendOffsetsToTransaction([{ ...INPUT, offset: 3 }], consumer.groupMetadata());
        });
        await sent;
      });
      assert.deepEqual([await world.values('out'), await world.committed()], [['a'], 0]);
    }));

  it('by the auto-commit of a consumer that closes before it has detected the new topic', () =>
    HandlerWorld.tell(async (world) => {
      const consumer = await afterReading(world, { enableAutoCommit: true, autoCommitIntervalMs: 600_000 });
      await consumer.poll({ timeoutMs: 10 });
      await recreate(world);
      await consumer.close();
      assert.deepEqual(await world.member('next').committed([INPUT]), []);
    }));

  it('by an explicit commit after the consumer has detected the new topic', () =>
    HandlerWorld.tell(async (world) => {
      const consumer = await afterReading(world, { metadataMaxAgeMs: 500 });
      await recreate(world);
      await consumer.commit([{ ...INPUT, offset: 3 }]);
      assert.deepEqual(await consumer.committed([INPUT]), []);
      await world.send(['new']);
      consumer.resume();
      assert.equal((await consumer.poll())[0]?.value, 'new');
      await consumer.commit([{ ...INPUT, offset: 1 }]);
      assert.equal(await world.committed(), 1);
    }));
});
