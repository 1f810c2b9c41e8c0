import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { KafkaError } from '../../../../src/clients/kafka/common/kafka-error.ts';
import type { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { sweep } from '../../../support/seeds.ts';
import { HandlerWorld, PUT_ASIDE } from './handler-world.ts';

const copy = ({ value }: { value: string | null }) => ({ topic: 'out', value });

describe('a transform', () => {
  it('loses no record to a commit() beside it', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['a0', 'a1']);
      const consumer = world.member();
      const run = world.producer({ transactionalId: 'copier' }).transform(
        consumer,
        async (record, { attempt }) => {
          if (record.value !== 'a1' || attempt > 1) return copy(record);
          await consumer.commit();
          throw new Error('not this time');
        },
        { retry: 2 },
      );
      await world.sim.advance(3000);
      assert.deepEqual(await world.values('out'), ['a0', 'a1']);
      await assert.rejects(consumer.commit([{ topic: 'in', partition: 0, offset: 0 }]), {
        code: 'INVALID_STATE',
      });
      await consumer.stop();
      await run;
      await consumer.commit([{ topic: 'in', partition: 0, offset: 1 }]);
      assert.equal(await world.committed(), 1);
    }));

  for (const [code, retriable] of sweep(
    [
      ['DISCONNECTED', true],
      ['TIMED_OUT', false],
      ['CLOSED', false],
      ['REBALANCE_IN_PROGRESS', false],
    ] as const,
    2,
  )) {
    it(`counts ${code} of another client that its handler uses as an attempt`, () =>
      HandlerWorld.tell(async (world) => {
        await world.send(['bad', 'good']);
        const consumer = world.member();
        const attempts: number[] = [];
        const run = world.producer({ transactionalId: 'copier' }).transform(
          consumer,
          (record, { attempt }) => {
            if (record.value === 'good') return copy(record);
            attempts.push(attempt);
            throw new KafkaError(code, 'of another cluster', { retriable });
          },
          { ...PUT_ASIDE, retry: 3 },
        );
        await Promise.race([run, world.sim.advance(5000)]);
        await consumer.stop();
        assert.deepEqual(
          [attempts, await world.values('in.dead'), await world.values('out')],
          [[1, 2, 3], ['bad'], ['good']],
        );
      }));
  }

  it("counts no attempt where a handler's send in the transaction does not reach the broker", () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['a0']);
      const consumer = world.member();
      const limits = { requestTimeoutMs: 500, deliveryTimeoutMs: 1000 };
      const producer = world.producer({ transactionalId: 'copier', ...limits });
      const attempts: number[] = [];
      const run = producer.transform(consumer, async (record, { attempt }) => {
        if (attempts.push(attempt) === 1) world.sim.network.isolate('producer');
        await producer.send(copy(record)).finally(() => world.sim.network.heal());
        return undefined;
      });
      await world.sim.advance(70_000);
      await consumer.stop();
      await run;
      assert.deepEqual([attempts, await world.values('out')], [[1, 1], ['a0']]);
    }));

  for (const when of ['before', 'during']) {
    it(`writes once with another producer, when the first is closed ${when} its commit`, () =>
      HandlerWorld.tell(async (world) => {
        await world.send(['a0', 'a1']);
        const consumer = world.member();
        const first = world.producer({ transactionalId: 'copier' });
        const sendOffsets = first.sendOffsetsToTransaction.bind(first);
        first.sendOffsetsToTransaction = async (...all: Parameters<Producer['sendOffsetsToTransaction']>) => {
          await sendOffsets(...all);
          if (when === 'before') void first.close({ timeoutMs: 0 });
          else world.sim.network.setLink('broker-1', 'producer', { blocked: true });
        };
        const ended = assert.rejects(first.transform(consumer, copy), { code: 'CLOSED' });
        await world.sim.advance(2000);
        await first.close({ timeoutMs: 0 });
        await ended;
        world.sim.network.setLink('broker-1', 'producer', { blocked: false });
        const run = world.producer({ transactionalId: 'copier' }).transform(consumer, copy);
        await world.sim.advance(3000);
        await consumer.stop();
        await run;
        assert.deepEqual([await world.values('out'), await world.committed()], [['a0', 'a1'], 2]);
      }));
  }
});

describe('a run', () => {
  it('rejects a send from a call whose transaction was aborted', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['basket']);
      await using consumer = world.member();
      await using producer = world.producer({ transactionalId: 'id' });
      const handler = async (_record: unknown, { attempt }: { attempt: number }): Promise<undefined> => {
        const price = async (value: string): Promise<void> => {
          if (value === 'pen' && attempt === 1) throw new Error('try again');
          await world.sleep(3000);
          await producer.send({ topic: 'out', value });
        };
        await Promise.all(['book', 'pen'].map(price));
        void consumer.stop();
      };
      await producer.transform(consumer, handler, { retry: 3 });
      assert.deepEqual(await world.values('out'), ['book', 'pen']);
    }));

  it('continues when an input topic is deleted during a transaction', () =>
    HandlerWorld.tell(async (world) => {
      await world.servers.createTopic('old', [[1]]);
      await using feeder = world.producer();
      await feeder.send({ topic: 'old', value: 'old' });
      await using admin = new Admin(world.sim.host('admin').env, { bootstrapServers: 'broker-1:9092' });
      await using consumer = world.member('a', { allowAutoCreateTopics: false });
      consumer.subscribe(['in', 'old']);
      await using producer = world.producer({ transactionalId: 'id', transactionTimeoutMs: 10_000 });
      await producer.transform(consumer, async ({ topic, value }) => {
        if (topic === 'old') {
          await admin.deleteTopics(['old']);
          await world.sleep(1000);
          await world.send(['live']);
        } else void consumer.stop();
        return { topic: 'out', value };
      });
      assert.deepEqual(await world.values('out'), ['live']);
    }));

  for (const how of ['automatically before its transform', 'by commit() after its transform']) {
    it(`does not rewind the offsets of another transform ${how}`, () =>
      HandlerWorld.tell(async (world) => {
        const assigned = async (name: string) => {
          const consumer = world.member(name, { autoCommitIntervalMs: 5000 });
          await consumer.unsubscribe();
          consumer.assign([{ topic: 'in', partition: 0 }]);
          return consumer;
        };
        const isAfter = how.includes('after');
        await using idle = await assigned('a');
        await using first = world.producer({ transactionalId: 'id' });
        const running = isAfter ? first.transform(idle, () => undefined) : undefined;
        await world.sleep(1000);
        if (isAfter) await Promise.all([idle.stop(), running]);
        await world.send(['a']);
        await using active = await assigned('b');
        await using second = world.producer({ transactionalId: 'id' });
        await second.transform(active, () => void active.stop());
        await (isAfter ? idle.commit() : world.sleep(6000));
        assert.equal(await world.committed(), 1);
      }));
  }

  it('continues at the offset of its successor after a commit that was fenced', () =>
    HandlerWorld.tell(async (world) => {
      await using first = world.member('a', { requestTimeoutMs: 1000, connectTimeoutMs: 1000 });
      await using second = world.member('b');
      const seen: (string | null)[] = [];
      const run = async (consumer: typeof first, last: string, before?: () => Promise<void>) => {
        await using producer = world.producer({ transactionalId: 'id' });
        // The successor takes over between the offsets and the commit.
        const sendOffsets = producer.sendOffsetsToTransaction.bind(producer);
        producer.sendOffsetsToTransaction = (offsets, group) => sendOffsets(offsets, group).then(before);
        await producer.transform(consumer, ({ value }) => {
          seen.push(value);
          if (value === last) void consumer.stop();
          return undefined;
        });
      };
      for (const consumer of [first, second]) {
        await consumer.unsubscribe();
        consumer.assign([{ topic: 'in', partition: 0 }]);
      }
      await world.send(['a']);
      const takeOver = async (): Promise<void> => {
        await world.send(['b']);
        await run(second, 'b');
        // The first consumer cannot fetch the group's offset until its next transform has begun.
        world.sim.network.isolate('a');
        void world.sleep(5000).then(() => world.sim.network.heal());
      };
      await assert.rejects(run(first, 'a', takeOver), { code: 'PRODUCER_FENCED' });
      await world.send(['c']);
      await run(first, 'c');
      assert.deepEqual(seen, ['a', 'a', 'b', 'c']);
    }));

  it('lets a handler unsubscribe', () =>
    HandlerWorld.tell(async (world) => {
      await world.send(['a0', 'a1']);
      const consumer = world.member();
      const run = consumer.run(() => consumer.unsubscribe());
      await world.sim.advance(2000);
      assert.deepEqual([consumer.assignment(), await world.committed()], [[], 1]);
      await consumer.stop();
      await run;
    }));
});
