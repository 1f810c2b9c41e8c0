import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { HandlerWorld } from './handler-world.ts';

const INPUT = { topic: 'in', partition: 0 };
const OPTIONS = { metadataMaxAgeMs: 500, allowAutoCreateTopics: false };
const copy = ({ value }: { value: string | null }) => ({ topic: 'out', value });

async function recreate(world: HandlerWorld, ...values: string[]) {
  await using admin = new Admin(world.sim.host('admin').env, { bootstrapServers: 'broker-1:9092' });
  await admin.deleteTopics(['in']);
  await world.sleep(500);
  await admin.createTopics([{ name: 'in', partitions: 2 }]);
  await world.send(values);
  await world.sleep(3000);
}

async function assigned(world: HandlerWorld, autoOffsetReset: 'none' | 'earliest') {
  await world.send(['old']);
  const consumer = world.member('consumer', { ...OPTIONS, autoOffsetReset });
  await consumer.unsubscribe();
  consumer.assign([INPUT]);
  consumer.seekToBeginning();
  return consumer;
}

describe('a transform whose input topic is recreated', () => {
  it('fails without a reset policy, and does not commit the old offset', () =>
    HandlerWorld.tell(async (world) => {
      const consumer = await assigned(world, 'none');
      const run = world.producer({ transactionalId: 'copier' }).transform(consumer, async (record) => {
        await recreate(world);
        return copy(record);
      });
      await assert.rejects(run, /deleted and recreated/);
      assert.deepEqual([await world.values('out'), await world.committed()], [['old'], 0]);
      assert.equal(await consumer.position(INPUT), 0);
    }));

  it('does not commit the old offset while the position is being reset', () =>
    HandlerWorld.tell(async (world) => {
      const consumer = await assigned(world, 'none');
      await world.producer({ transactionalId: 'copier' }).transform(consumer, async (record) => {
        await recreate(world, 'a', 'b');
        world.sim.network.setLink('broker-1', 'consumer', { blocked: true });
        consumer.seekToBeginning();
        void consumer.stop();
        return copy(record);
      });
      assert.deepEqual([await world.values('out'), await world.committed()], [['old'], 0]);
    }));

  it('does not commit the old offset if a reset began before the new topic was detected', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['old'], 1);
      const consumer = world.member('consumer', { ...OPTIONS, autoOffsetReset: 'none' });
      await consumer.unsubscribe();
      consumer.assign([{ topic: 'in', partition: 1 }]);
      consumer.seekToBeginning();
      await using admin = new Admin(world.sim.host('admin').env, { bootstrapServers: 'broker-1:9092' });
      await world.producer({ transactionalId: 'copier' }).transform(consumer, async (record) => {
        await admin.deleteTopics(['in']);
        await world.sleep(500);
        consumer.seekToBeginning();
        // The reset cannot complete while the new topic lacks the partition.
        await admin.createTopics([{ name: 'in', partitions: 1 }]);
        await world.sleep(3000);
        world.sim.network.setLink('broker-1', 'consumer', { blocked: true });
        await admin.createPartitions([{ topic: 'in', totalCount: 2 }]);
        void consumer.stop();
        return copy(record);
      });
      assert.deepEqual([await world.values('out'), await world.committed(1)], [['old'], 0]);
    }));

  it('is fenced if its member was removed from the group', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['old']);
      const consumer = world.member('consumer', {
        ...OPTIONS,
        autoOffsetReset: 'none',
        sessionTimeoutMs: 6000,
      });
      await consumer.unsubscribe();
      await consumer.commit([0, 1].map((partition) => ({ topic: 'in', partition, offset: 0 })));
      consumer.subscribe('in');
      const producer = world.producer({ transactionalId: 'copier' });
      const sendMany = producer.sendMany.bind(producer);
      producer.sendMany = async (records) => {
        const sent = await sendMany(records);
        await recreate(world);
        world.sim.network.setLink('consumer', 'broker-1', { blocked: true });
        await world.sleep(10_000);
        void consumer.stop();
        return sent;
      };
      await producer.transform(consumer, copy);
      assert.deepEqual(await world.values('out'), []);
    }));

  it('reads the new topic from its start after a commit with an unknown outcome', () =>
    HandlerWorld.tell(async (world) => {
      const consumer = await assigned(world, 'earliest');
      const first = world.producer({ transactionalId: 'copier' });
      const ended = assert.rejects(first.transform(consumer, copy), { code: 'CLOSED' });
      await world.sleep(3000);
      const sendOffsets = first.sendOffsetsToTransaction.bind(first);
      first.sendOffsetsToTransaction = async (...all) => {
        await sendOffsets(...all);
        world.sim.network.setLink('consumer', 'broker-1', { blocked: true });
        void first.close({ timeoutMs: 0 });
      };
      await world.send(['aborted']);
      await ended;
      await recreate(world, 'a', 'b');
      world.sim.network.setLink('consumer', 'broker-1', { blocked: false });
      const run = world.producer({ transactionalId: 'copier' }).transform(consumer, copy);
      await world.sleep(10_000);
      await consumer.stop();
      await run;
      assert.deepEqual(await world.values('out'), ['old', 'a', 'b']);
    }));
});
