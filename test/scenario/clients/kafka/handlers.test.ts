import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { tracingChannel } from 'node:diagnostics_channel';
import { describe, it } from 'node:test';
import { jsonSerde } from '../../../../src/clients/kafka/common/serde.ts';
import type { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import { headerOf } from '../../../../src/clients/kafka/consumer/state/consumer-record.ts';
import type { ProcessTrace } from '../../../../src/clients/kafka/consumer/state/consumer-traces.ts';
import type { RunOptions } from '../../../../src/clients/kafka/handlers/handler-types.ts';
import { HandlerWorld, numbered, PUT_ASIDE } from './handler-world.ts';

function story(name: string, tell: (world: HandlerWorld) => Promise<void>): void {
  it(name, () => HandlerWorld.tell(tell));
}

describe('consumer.run', () => {
  story('passes a slow key with others, within readAhead, and commits nothing behind it', async (world) => {
    await world.send(['a0', 's0', 's1', ...numbered('b', 60)]);
    const consumer = world.member('a', { maxPollIntervalMs: 4000, maxPartitionFetchBytes: 100 });
    const done: (string | null)[] = [];
    const run = consumer.run(
      async ({ value }) => {
        await world.sleep(value === 's0' ? 15_000 : 1);
        done.push(value);
      },
      { concurrency: 4, order: 'key', readAhead: 20 },
    );
    await world.sim.advance(1000);
    await world.send(numbered('b', 30));
    await world.sim.advance(1000);
    await world.send(['c0'], 1);
    await world.sim.advance(10_000);
    assert.deepEqual(done.toSorted(), ['a0', ...numbered('b', 17), 'c0'].sort());
    await consumer.commit();
    assert.equal(await world.committed(), 1);
    assert.equal(consumer.status().state, 'working');
    assert.match(
      consumer.status({ stalledAfter: '5 s' }).reason ?? '',
      /^offset 1 of in-0 is not finished after/,
    );
    await world.until(() => done.length === 94);
    assert.deepEqual(
      done.filter((value) => value?.startsWith('s')),
      ['s0', 's1'],
    );
    assert.equal(consumer.status().state, 'idle');
    assert.equal(consumer.metrics().rebalances, 1);
    await consumer.stop();
    await run;
    assert.equal(await world.committed(), 93);
  });

  for (const [options, decoded] of [
    [{}, 100],
    [{ readAhead: 20 }, 20],
    [{ order: 'key' }, 250],
  ] as const) {
    story(
      `decodes ${decoded} of 250 records during the first call with ${JSON.stringify(options)}`,
      async (world) => {
        const values = numbered('a', 250);
        await world.send(values);
        const consumer = world.member();
        const done: (string | null)[] = [];
        void consumer.run(async ({ value }) => {
          if (done.length === 0) await world.sleep(5000);
          done.push(value);
        }, options);
        await world.sim.advance(2000);
        assert.equal(await consumer.position({ topic: 'in', partition: 0 }), decoded);
        await world.until(() => done.length === values.length);
        assert.deepEqual(done, values);
      },
    );
  }

  story("keeps a store that a handler enters out of the next record's call", async (world) => {
    await world.send(['a', 'b']);
    const storage = new AsyncLocalStorage<string | null>();
    const seen: unknown[] = [];
    void world.member().run(async ({ value }) => {
      seen.push(storage.getStore());
      storage.enterWith(value);
      await world.sleep(1);
      seen.push(storage.getStore());
    });
    await world.until(() => seen.length === 4);
    storage.disable();
    assert.deepEqual(seen, [undefined, 'a', undefined, 'b']);
  });

  story('commits across aborted transactions and their markers', async (world) => {
    const producer = world.producer({ transactionalId: 'gaps' });
    await producer.initTransactions();
    for (const value of ['kept', 'aborted', 'kept too', 'aborted']) {
      producer.beginTransaction();
      await producer.send({ topic: 'in', partition: 0, value });
      await (value === 'aborted' ? producer.abortTransaction() : producer.commitTransaction());
    }
    const consumer = world.member();
    const seen: unknown[] = [];
    void consumer.run(({ value }) => seen.push(value), { concurrency: 2, order: 'none' });
    await world.sim.advance(2000);
    assert.deepEqual([seen, await world.committed(), consumer.status().lag], [['kept', 'kept too'], 8, 0]);
  });

  for (const options of [
    { partitionAssignors: ['range'] },
    { partitionAssignors: ['cooperative-sticky'] },
    { groupProtocol: 'consumer' },
  ] as const) {
    story(`hands partitions over with nothing done twice: ${JSON.stringify(options)}`, async (world) => {
      const values = numbered('', 300).map((number, index) => `${'aabc'[index % 4]}${number}`);
      for (const partition of [0, 1]) await world.send(values, partition);
      const done: string[] = [];
      const join = (name: string): Consumer<string, string> => {
        const consumer = world.member(name, { ...options, autoCommitIntervalMs: 60_000 });
        const handle = async ({ partition, value }: { partition: number; value: string | null }) => {
          await world.sleep(value?.startsWith('a') ? 100 : 70);
          done.push(`${partition}${value}`);
        };
        void consumer.run(handle, { concurrency: 6, order: 'key' });
        return consumer;
      };
      const first = join('a');
      await world.until(() => done.length > 0);
      const second = join('b');
      await world.until(() => second.metrics().records > 0);
      assert.equal(first.metrics().commits, 1);
      await first.close();
      await world.until(() => second.assignment().length === 2 && second.status().state === 'idle');
      for (const lane of ['0a', '0b', '0c', '1a', '1b', '1c']) {
        const wanted = values.filter((value) => value[0] === lane[1]).map((value) => `${lane[0]}${value}`);
        assert.deepEqual(
          done.filter((value) => value.startsWith(lane)),
          wanted,
        );
      }
    });
  }

  story('aborts handlers, starts no more and reports it when its group does not respond', async (world) => {
    await world.send(['a0', 'a1']);
    const consumer = world.member('a', { sessionTimeoutMs: 6000, heartbeatIntervalMs: 1000 });
    const calls: string[] = [];
    void consumer.run(async ({ value }, { signal }) => {
      calls.push(`${value}`);
      // It returns as if it had done its work.
      if (calls.length === 1) await world.sleep(60_000, signal).catch(() => calls.push('aborted'));
    });
    await world.until(() => calls.length === 1);
    world.sim.network.setLink('a', 'broker-1', { blocked: true });
    await world.sim.advance(6000);
    assert.deepEqual(calls, ['a0', 'aborted']);
    await world.sim.advance(4000);
    assert.deepEqual(calls, ['a0', 'aborted']);
    world.sim.network.setLink('a', 'broker-1', { blocked: false });
    await world.until(() => consumer.status().state === 'idle');
    assert.deepEqual(calls, ['a0', 'aborted', 'a0', 'a1']);
    await world.sim.advance(4000);
    assert.equal(consumer.status({ stalledAfter: '2 s' }).state, 'idle');
    world.servers.kill(1);
    await world.sim.advance(4000);
    const { isHealthy, reason } = consumer.status({ stalledAfter: '2 s' });
    assert.match(`${isHealthy} ${reason}`, /^false no broker has responded for in-\d/);
  });

  story('tries again in order, then puts the original bytes aside', async (world) => {
    await world.send(['[ 1 ]', '[2]']);
    const valueDeserializer = {
      deserializeAsync: async (bytes: Buffer) => JSON.parse(`${bytes}`) as number[],
    };
    const consumer = world.member('a', { valueDeserializer });
    const calls: string[] = [];
    await consumer.run(
      async ({ value }, { attempt }) => {
        calls.push(`${value}/${attempt}`);
        if (value?.[0] === 1) throw new RangeError('too small', { cause: { code: 'E_SIZE' } });
        await consumer.stop();
      },
      { ...PUT_ASIDE, concurrency: 5, order: 'key', retry: 3 },
    );
    assert.deepEqual(calls, ['1/1', '1/2', '1/3', '2/1']);
    const [letter, ...others] = await world.read('in.dead');
    const names = ['origin', 'dead-letter-from', 'dead-letter-attempts', 'dead-letter-reason'];
    assert.deepEqual(
      [
        `${letter?.key}`,
        `${letter?.value}`,
        ...names.map((name) => letter && headerOf(letter, name)),
        others.length,
      ],
      ['[', '[ 1 ]', 'test', 'in-0@0', '3', 'RangeError: too small', 0],
    );
    assert.ok(letter);
    assert.equal(headerOf(letter, 'dead-letter-cause'), 'RangeError: too small; Caused by: Object [E_SIZE]');
    assert.match(`${headerOf(letter, 'dead-letter-stack')}`, /^RangeError: too small\n +at .*handlers\.test/);
    assert.equal(await world.committed(), 2);
  });

  story('ends with an error, and the next run begins at its record', async (world) => {
    await world.send(['1', '2', '3', 'no JSON']);
    const consumer = world.member('a', { valueDeserializer: jsonSerde<number>() });
    const seen: unknown[] = [];
    const failing = consumer.run(({ value }) => assert.notEqual(value, 2), { retry: { when: () => false } });
    await assert.rejects(failing, { code: 'SERIALIZATION' });
    assert.equal(await world.committed(), 1);
    await assert.rejects(
      consumer.run(({ value }) => seen.push(value)),
      { code: 'SERIALIZATION' },
    );
    assert.deepEqual([seen, await world.committed()], [[2, 3], 3]);
    consumer.seek({ topic: 'in', partition: 0 }, 4);
    await world.send(['5']);
    await assert.rejects(
      consumer.run(() => Promise.reject(new Error('no such account'))),
      /no such account/,
    );
    const { state, reason } = consumer.status();
    assert.deepEqual([state, reason, await world.committed()], ['stopped', 'Error: no such account', 4]);
  });

  story('follows seeks and pauses at once, and is closed by its handler', async (world) => {
    await world.send(numbered('a', 8));
    const consumer = world.member();
    const seen: string[] = [];
    await consumer.run(async (record) => {
      seen.push(`${record.offset}${consumer.paused().length > 0 ? ' though paused' : ''}`);
      if (seen.length === 2) consumer.seek(record, 5);
      if (seen.length === 3) consumer.seek(record, 4);
      if (seen.length === 4) consumer.pause([record], { resumeAfter: 1000 });
      await world.sleep(1);
      if (record.offset === 6) await consumer.close();
    });
    await consumer.close();
    assert.deepEqual([seen.join(' '), await world.committed()], ['0 1 5 4 5 6', 7]);
  });

  story('gives a handler finishWithin at a stop, and no more', async (world) => {
    await world.send(['a0', 'a1']);
    const consumer = world.member();
    const stopping = new AbortController();
    let stoppedMs = 0;
    await consumer.run(
      async ({ offset }, { signal }) => {
        if (offset === 0) return;
        stoppedMs = world.sim.nowMs;
        stopping.abort();
        await world.sleep(60_000, signal);
      },
      { ...PUT_ASIDE, signal: stopping.signal, finishWithin: '2 s' },
    );
    assert.equal(Math.round((world.sim.nowMs - stoppedMs) / 1000), 2);
    assert.deepEqual([await world.committed(), await world.values('in.dead')], [1, []]);
  });

  story('names what is wrong with its options', async (world) => {
    const consumer = world.member();
    for (const [options, message] of [
      [{ concurency: 2 }, /did you mean concurrency/],
      [{ concurrency: 0 }, /at least 1/],
      [{ order: 'keys' }, /one of partition, key, none/],
      [{ retry: { backoff: 'soon' } }, /not a duration/],
      [{ finishWithin: '1 h' }, /below maxPollIntervalMs/],
      [Object.fromEntries([['then', () => {}]]), /deadLetters\(\)/],
    ] as const) {
      await assert.rejects(
        consumer.run(() => {}, options as RunOptions),
        { code: 'INVALID_ARGUMENT', message },
      );
    }
    void consumer.run(() => {});
    await assert.rejects(
      consumer.run(() => {}),
      { code: 'INVALID_STATE' },
    );
    await assert.rejects(consumer.poll(), { code: 'INVALID_STATE' });
  });
});

describe('consumer.runBatches', () => {
  story('gives full batches at once and the rest in time, each in a trace', async (world) => {
    await world.send(numbered('a', 70));
    const consumer = world.member();
    const traced: unknown[] = [];
    const onStart = (trace: unknown) =>
      traced.push((trace as ProcessTrace).attributes['messaging.batch.message_count']);
    const { start } = tracingChannel('streamkeeper:kafka:consumer:process');
    start.subscribe(onStart);
    try {
      const sizes: number[] = [];
      void consumer.runBatches(({ records }) => sizes.push(records.length), {
        size: 30,
        wait: '5 s',
        readAhead: 60,
      });
      await world.sim.advance(2000);
      await world.send(['b0']);
      assert.deepEqual([sizes, await world.committed()], [[30, 30], 60]);
      await world.sim.advance(4000);
      assert.deepEqual([sizes, traced, await world.committed()], [[30, 30, 11], sizes, 71]);
    } finally {
      start.unsubscribe(onStart);
    }
  });

  story('puts aside only those records of a batch that fail alone', async (world) => {
    await world.send(['a', 'bad', 'c']);
    const done: unknown[] = [];
    void world.member().runBatches(({ records }) => {
      assert.ok(records.every(({ value }) => value !== 'bad'));
      done.push(...records.map(({ value }) => value));
    }, PUT_ASIDE);
    await world.sim.advance(2000);
    assert.deepEqual(
      [done, await world.values('in.dead'), await world.committed()],
      [['a', 'c'], ['bad'], 3],
    );
  });
});

describe('producer.transform', () => {
  story('writes each result once, and dead letters with them', async (world) => {
    await world.send(['a', 'flaky', 'bad', 'none', 'large', 'z']);
    const consumer = world.member();
    const producer = world.producer({
      transactionalId: 't',
      valueSerializer: jsonSerde<string>(),
      // A dead letter must fit with its stack trace, whose length depends on the path of the checkout.
      maxRequestBytes: 8000,
    });
    await producer.transform(
      consumer,
      async ({ value }, { attempt }) => {
        if (value === 'flaky') await producer.send({ topic: 'out', value: `attempt ${attempt}` });
        if (value === 'bad' || (value === 'flaky' && attempt === 1)) throw new Error('no');
        if (value === 'z') void world.sleep(5000).then(() => consumer.stop());
        return value === 'none'
          ? undefined
          : { topic: 'out', value: value === 'large' ? 'x'.repeat(9000) : value };
      },
      { ...PUT_ASIDE, retry: 2 },
    );
    assert.deepEqual(await world.values('out'), ['"a"', '"attempt 2"', '"flaky"', '"z"']);
    assert.deepEqual([await world.values('in.dead'), await world.committed()], [['bad', 'large'], 6]);
  });

  story('writes no tombstone for a handler that returns the result of its own send', async (world) => {
    await world.send(['a', 'b']);
    const consumer = world.member();
    const producer = world.producer({ transactionalId: 't' });
    await producer.transform(consumer, async ({ value }) => {
      if (value === 'a') return producer.send({ topic: 'out', value });
      await consumer.stop();
      return producer.sendMany([{ topic: 'out', value }]);
    });
    assert.deepEqual(await world.values('out'), ['a', 'b']);
  });

  story('names the remedy for a transactional call in the wrong order', async (world) => {
    const producer = world.producer({ transactionalId: 't' });
    const empty = () => producer.transaction(async () => undefined);
    await assert.rejects(empty(), /call initTransactions first/);
    await assert.rejects(producer.send({ topic: 'out', value: 'a' }), /call initTransactions first/);
    await producer.initTransactions();
    await assert.rejects(producer.initTransactions(), /only once/);
    await assert.rejects(producer.transaction(empty), /one transaction at a time/);
  });

  story('ends with PRODUCER_FENCED when another has its id, and has committed nothing', async (world) => {
    await world.send(['a']);
    const consumer = world.member();
    const fenced = world.producer({ transactionalId: 't' }).transform(consumer, async ({ value }) => {
      await world.producer({ transactionalId: 't' }).initTransactions();
      return { topic: 'out', value };
    });
    await assert.rejects(fenced, { code: 'PRODUCER_FENCED' });
    await consumer.close();
    assert.deepEqual([await world.values('out'), await world.committed()], [[], 0]);
    const careless = world.member('b', { isolationLevel: 'read_uncommitted' });
    await assert.rejects(
      world.producer({ transactionalId: 'u' }).transform(careless, () => undefined),
      /without isolationLevel: 'read_uncommitted'/,
    );
  });
});
