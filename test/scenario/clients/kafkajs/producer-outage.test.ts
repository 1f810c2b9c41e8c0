import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

const EXCEEDED = { name: 'KafkaJSNumberOfRetriesExceeded' };

describe('the producer of the kafkajs facade in an outage', () => {
  /** Runs a program, and compares the committed values. */
  function scenario(name: string, written: string[], program: (t: Trial) => Promise<void>): void {
    it(name, async (context) => {
      const world = new KafkaJSWorld(1);
      context.after(() => world.cluster.end());
      const t = new Trial(world, 'orders');
      await world.run(async () => {
        await world.cluster.start(1);
        await t.topic(1);
        await program(t);
        await t.consume();
        assert.deepEqual(
          t.seen.map(({ value }) => String(value).trim()),
          written,
        );
        await t.end();
      });
    });
  }

  const record = (t: Trial, ...values: string[]) =>
    t.record({ messages: values.map((value) => ({ value })) });

  async function during(t: Trial, outage: () => Promise<unknown>): Promise<void> {
    await t.world.cluster.stop(1);
    await t.world.sim.advance(100);
    await outage();
    await t.world.cluster.startBroker(1);
  }

  scenario('a send without a retry option survives a minute', ['a', 'b'], async (t) => {
    const producer = await t.producer();
    await producer.send(record(t, 'a'));
    let sent: unknown;
    await during(t, () => {
      sent = producer.send(record(t, 'b'));
      return t.world.sim.advance(60_000);
    });
    await sent;
  });

  for (const kind of ['a send', 'the first send to a topic', 'a send in a transaction']) {
    scenario(`disconnect rejects ${kind} after disconnectTimeout`, ['c'], async (t) => {
      const isTransaction = kind === 'a send in a transaction';
      const producer = await t.producer({
        disconnectTimeout: 5000,
        ...(isTransaction ? { transactionalId: t.name } : { idempotent: true }),
      });
      const sender = isTransaction ? await producer.transaction() : producer;
      await sender.send({ ...record(t, 'a'), topic: 'other' });
      await during(t, async () => {
        const topic = kind === 'the first send to a topic' ? t.name : 'other';
        const rejected = assert.rejects(sender.send({ ...record(t, 'b'), topic }));
        const startMs = t.world.sim.nowMs;
        await Promise.all([producer.disconnect(), rejected]);
        const ms = t.world.sim.nowMs - startMs;
        assert.ok(ms >= 5000 && ms < 5100, `took ${ms} ms`);
      });
      await producer.connect();
      const next = isTransaction ? await producer.transaction() : undefined;
      await (next ?? producer).send(record(t, 'c'));
      await next?.commit();
    });
  }

  for (const end of ['commit', 'abort'] as const) {
    scenario(`disconnect rejects a pending ${end} after disconnectTimeout`, [], async (t) => {
      const producer = await t.producer({ transactionalId: t.name, disconnectTimeout: 1000 });
      const transaction = await producer.transaction();
      await transaction.send(record(t, 'a'));
      await during(t, async () => {
        const startMs = t.world.sim.nowMs;
        await Promise.all([assert.rejects(transaction[end]()), producer.disconnect()]);
        assert.ok(t.world.sim.nowMs - startMs < 1100, `took ${t.world.sim.nowMs - startMs} ms`);
      });
    });
  }

  scenario(
    'by default, disconnect delivers a send after an outage, and warns once',
    ['a', 'b'],
    async (t) => {
      const lines: string[] = [];
      const producer = await t.producer(
        {},
        {
          logCreator:
            () =>
            ({ log }) =>
              lines.push(log.message),
        },
      );
      await producer.send(record(t, 'a'));
      let done: unknown;
      await during(t, () => {
        done = Promise.all([producer.send(record(t, 'b')), producer.disconnect(), producer.disconnect()]);
        return t.world.sim.advance(20_000);
      });
      await done;
      assert.equal(lines.filter((line) => line.includes('disconnectTimeout')).length, 1);
    },
  );

  scenario('a frozen bootstrap broker does not block the first send to a topic', ['a'], async (t) => {
    const { cluster, sim } = t.world;
    await cluster.startBroker(2);
    await sim.advance(1000);
    await cluster.createTopic('refunds', [[2]]);
    const producer = await t.producer();
    await producer.send(record(t, 'a'));
    const resume = cluster.host(1).suspend();
    const startMs = sim.nowMs;
    await producer.send({ ...record(t, 'b'), topic: 'refunds' });
    assert.ok(sim.nowMs - startMs < 1000, `took ${sim.nowMs - startMs} ms`);
    resume();
  });

  scenario('a transaction auto-creates a topic that was deleted after the last one', ['b'], async (t) => {
    const producer = await t.producer({ transactionalId: t.name });
    const commit = async (value: string): Promise<void> => {
      const transaction = await producer.transaction();
      await transaction.send(record(t, value));
      await transaction.commit();
    };
    await commit('a');
    const admin = t.world.kafka('operator').admin();
    await admin.deleteTopics({ topics: [t.name] });
    await admin.disconnect();
    await t.world.sim.advance(1000);
    await commit('b');
  });

  scenario('each send has its own retries and backoff', ['a', 'c'], async (t) => {
    const producer = await t.producer({ retry: { retries: 3, initialRetryTime: 1000, factor: 0 } });
    await producer.send(record(t, 'a'));
    await during(t, async () => {
      const fail = () => t.failsAfterMs(() => producer.send(record(t, 'b')));
      for (const ms of await Promise.all([fail(), t.world.sleep(t.name, 5000).then(fail)]))
        assert.ok(ms !== undefined && ms >= 7000 && ms <= 12_000, `failed after ${ms} ms`);
    });
    await producer.send(record(t, 'c'));
  });

  scenario('a transaction succeeds after a send and an abort have failed', ['c'], async (t) => {
    const producer = await t.producer({ transactionalId: t.name, retry: { retries: 2 } });
    const first = await producer.transaction();
    await first.send(record(t, 'a'));
    await during(t, async () => {
      await assert.rejects(first.send(record(t, 'b')), EXCEEDED);
      for (const call of [() => first.abort(), () => producer.transaction()])
        assert.ok(Number(await t.failsAfterMs(call)) < 5000);
    });
    const next = await producer.transaction();
    await next.send(record(t, 'c'));
    await next.commit();
  });
});
