import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HandlerWorld, numbered } from './handler-world.ts';

describe('a consumer', () => {
  it('delivers all committed records when it is paused behind an aborted transaction', () =>
    HandlerWorld.tell(async (world) => {
      const producer = world.producer({ transactionalId: 'x' });
      const send = (value: string) => producer.send({ topic: 'in', partition: 0, value });
      await producer.initTransactions();
      producer.beginTransaction();
      await send('aborted');
      await producer.abortTransaction();
      for (const value of numbered('v', 4)) await producer.transaction(() => send(value));
      await world.sleep(100);
      const consumer = world.member('a', { maxPollRecords: 2 });
      const records = await consumer.poll();
      consumer.pause(consumer.assignment(), { resumeAfter: 200 });
      records.push(...(await consumer.poll({ timeoutMs: 3000 })));
      assert.deepEqual(
        records.map(({ value }) => value),
        numbered('v', 4),
      );
    }));

  it('gives up a partition that the coordinator takes back while onAssigned runs', () =>
    HandlerWorld.tell(async (world) => {
      let delayMs = 0;
      const join = (name: string, onAssigned = async () => {}) => {
        const consumer = world.member(name, { groupProtocol: 'consumer', rebalanceListener: { onAssigned } });
        void consumer.poll();
        return consumer;
      };
      const a = join('a', () => world.sleep(delayMs));
      const b = join('b');
      await world.until(() => a.assignment().length === 1 && b.assignment().length === 1);
      delayMs = 15_000;
      await b.close();
      await world.until(() => a.assignment().length === 2);
      delayMs = 0;
      const c = join('c');
      await world.until(() => c.assignment().length === 1);
      assert.equal(a.assignment().length, 1);
    }));
});
