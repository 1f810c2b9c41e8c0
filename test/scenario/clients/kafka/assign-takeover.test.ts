import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stringSerde } from '../../../../src/clients/kafka/common/serde.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { HandlerWorld } from './handler-world.ts';

const INPUT = { topic: 'in', partition: 0 };

function instance(world: HandlerWorld, name: string, enableAutoCommit = true) {
  const consumer = new Consumer(world.sim.host(name).env, {
    enableAutoCommit,
    bootstrapServers: 'broker-1:9092',
    groupId: 'group',
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_committed',
    valueDeserializer: stringSerde,
  });
  consumer.assign([INPUT]);
  const producer = world.producer({ transactionalId: 'copy' });
  const transform = () =>
    producer.transform(consumer, ({ value }) => ({ topic: 'out', value })).catch(() => undefined);
  return { consumer, producer, transform };
}

/** Creates the successor, which assigns its partition before the old instance commits `late`. */
async function successor(world: HandlerWorld, before: string[], enableAutoCommit = true) {
  const old = instance(world, 'old');
  void old.transform();
  await world.send(before);
  await world.sim.advance(2000);
  const next = instance(world, 'next', enableAutoCommit);
  await world.sim.advance(500);
  await world.send(['late']);
  await world.sim.advance(1000);
  assert.equal(await world.committed(), before.length + 1);
  await old.consumer.close();
  return next;
}

describe('a takeover of assigned partitions under one transactional id', () => {
  for (const before of [[], ['early']]) {
    it(`transforms each record once, with ${before.length} committed at assign()`, () =>
      HandlerWorld.tell(async (world) => {
        const next = await successor(world, before);
        void next.transform();
        await world.send(['new']);
        await world.sim.advance(3000);
        assert.deepEqual(await world.values('out'), [...before, 'late', 'new']);
      }));
  }

  it('starts a loop that assigns before initTransactions at the latest committed offset', () =>
    HandlerWorld.tell(async (world) => {
      const { consumer, producer } = await successor(world, ['early'], false);
      await producer.initTransactions();
      await world.send(['new']);
      assert.deepEqual(
        (await consumer.poll()).map(({ value }) => value),
        ['new'],
      );
    }));

  it('keeps a position that the application has chosen', () =>
    HandlerWorld.tell(async (world) => {
      const next = await successor(world, ['early'], false);
      next.consumer.seek(INPUT, 0);
      void next.transform();
      await world.sim.advance(3000);
      assert.deepEqual(await world.values('out'), ['early', 'late', 'early', 'late']);
    }));
});
