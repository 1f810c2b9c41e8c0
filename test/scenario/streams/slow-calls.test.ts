import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { pause } from '../../../src/base/pause.ts';
import { stringSerde } from '../../../src/clients/kafka/common/serde.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { Streams, type StreamsOptions, topic, topology } from '../../../src/streams/index.ts';
import { CONNECTION, withBroker } from '../../support/streams/one-broker.ts';

type Setup = Parameters<Parameters<typeof withBroker>[1]>[0];
type Call = (record: { value: string | null; signal: AbortSignal }) => Promise<unknown>;

const APP = { ...CONNECTION, applicationId: 'app', fetchMaxWaitMs: 10_000, heartbeatIntervalMs: 1000 };
const text = { key: stringSerde, value: stringSerde };
const never = () => new Promise(() => undefined);

/** Copies `count` records of one key, which opens a transaction, and calls `call` for each. */
async function start(
  { env, admin, producer }: Setup,
  count: number,
  options: Partial<StreamsOptions>,
  call: Call,
) {
  await admin.createTopics([{ name: 'in' }, { name: 'copy' }]);
  await producer.sendMany(
    Array.from({ length: count }, (_, i) => ({ topic: 'in', key: 'k', value: `${i}` })),
  );
  const calling = topology((from) => {
    const input = from.stream(topic('in', text));
    input.to(topic('copy', text));
    input.forEachAsync(call);
  });
  const app = new Streams(env, calling, { ...APP, ...options });
  const committed = async () =>
    (await admin.listConsumerGroupOffsets(['app'])).get('app')?.get('in-0')?.offset;
  return { app, committed, ended: app.run().catch((error: unknown) => error) };
}

/** Counts the records of two partitions and writes each count. The call for the value `hangs` waits for `resume`. */
async function startWithHungTask({ env, admin, producer, cluster }: Setup, exactlyOnce: boolean) {
  await admin.createTopics(['in', 'out'].map((name) => ({ name, partitions: 2 })));
  let resume = (): void => undefined;
  const hung = new Promise<void>((resolve) => {
    resume = resolve;
  });
  const counting = topology((from) => {
    const input = from.stream(topic('in', text));
    const counts = input.groupByKey().count({ name: 'counts' }).toStream();
    counts.mapValues(({ value }) => `${value}`).to(topic('out', text));
    input.forEachAsync(async ({ value }) => (value === 'hangs' ? hung : undefined));
  });
  const options = { ...APP, exactlyOnce, cacheEntries: 0, transactionTimeoutMs: 2000, fetchMaxWaitMs: 500 };
  const app = new Streams(env, counting, options);
  const ended = app.run();
  await app.caughtUp();
  for (const value of ['hangs', 'b', 'c']) {
    await producer.send({ topic: 'in', partition: 0, key: 'slow', value });
    await producer.send({ topic: 'in', partition: 1, key: 'fast', value: 'a' });
    await cluster.sim.advance(2000);
  }
  const keysIn = async (name: string) => {
    const consumer = new Consumer(env, {
      ...CONNECTION,
      autoOffsetReset: 'earliest',
      isolationLevel: 'read_committed',
    });
    consumer.assign([0, 1].map((partition) => ({ topic: name, partition })));
    const keys: string[] = [];
    const reading = (async () => {
      for await (const { key } of consumer) keys.push(`${key}`);
    })();
    await cluster.sim.advance(500);
    await Promise.all([consumer.close(), reading]);
    return keys.sort().join(' ');
  };
  const committed = async () => {
    const offsets = (await admin.listConsumerGroupOffsets(['app'], { requireStable: true })).get('app');
    return {
      offsets: ['in-0', 'in-1'].map((name) => offsets?.get(name)?.offset ?? 0),
      output: await keysIn('out'),
      changelog: await keysIn('app-counts-changelog'),
    };
  };
  return { app, ended, resume, committed };
}

for (const exactlyOnce of [false, true]) {
  describe(`a hung call with exactlyOnce: ${exactlyOnce}`, () => {
    const fast = 'fast fast fast';

    withBroker('delays only its own task, which the status names', async (setup) => {
      const { app, resume, committed } = await startWithHungTask(setup, exactlyOnce);
      const waiting = () => app.metrics().tasks.flatMap(({ id, waitingMs = 0 }) => (waitingMs > 0 ? id : []));
      const output = exactlyOnce ? fast : `${fast} slow`;
      assert.deepEqual(await committed(), { offsets: [0, 3], output, changelog: fast });
      assert.deepEqual([app.state, waiting()], ['running', ['0_0']]);
      resume();
      await app.caughtUp();
      const all = `${fast} slow slow slow`;
      assert.deepEqual(await committed(), { offsets: [3, 3], output: all, changelog: all });
      assert.deepEqual([app.metrics().rollbacks, waiting()], [0, []]);
    });

    withBroker('is committed if it ends during a stop', async (setup) => {
      const { app, ended, resume, committed } = await startWithHungTask(setup, exactlyOnce);
      const stopped = app.stop();
      await setup.cluster.sim.advance(2000);
      assert.equal(app.state, 'stopping');
      resume();
      await Promise.all([stopped, ended]);
      const all = `${fast} slow`;
      assert.deepEqual(await committed(), { offsets: [1, 3], output: all, changelog: all });
    });
  });
}

describe('asynchronous calls', () => {
  withBroker('of one key are committed as they end, and a stop keeps them all', async (setup) => {
    let calls = 0;
    const { app, committed } = await start(setup, 600, { exactlyOnce: true }, async () => {
      await pause(setup.env.timers, 200);
      calls++;
    });
    await setup.cluster.sim.advance(15_000);
    assert.equal(app.metrics().rollbacks, 0);
    await app.stop({ timeoutMs: 4000 });
    assert.ok(calls > 50, `${calls}`);
    assert.equal(await committed(), calls);
  });

  withBroker('that outlast the transaction timeout are committed without a rollback', async (setup) => {
    const options = { exactlyOnce: true, transactionTimeoutMs: 2000 };
    const { app, committed } = await start(setup, 6, options, async ({ value }) => {
      if (value === '4') await pause(setup.env.timers, 5000);
    });
    await app.caughtUp();
    assert.deepEqual([await committed(), app.metrics().rollbacks], [6, 0]);
  });

  withBroker('that hang are aborted and skipped, without leaving the group', async (setup) => {
    const signals: AbortSignal[] = [];
    const options = { onError: 'skip', maxPollIntervalMs: 3000, callTimeoutMs: 8000 } as const;
    const { app, committed } = await start(setup, 3, options, async (record) => {
      assert.deepEqual(Object.keys(record), ['key', 'value', 'timestamp', 'headers']);
      signals.push(record.signal);
      if (record.value === '1') await never();
    });
    await app.caughtUp();
    assert.deepEqual(
      signals.map(({ reason }) => reason?.name),
      [undefined, 'TimeoutError', undefined],
    );
    assert.deepEqual([await committed(), app.metrics().failed, app.metrics().rollbacks], [3, 1, 0]);
  });

  withBroker('that hang are aborted and repeated by default', async (setup) => {
    const calls: Parameters<Call>[0][] = [];
    const { app, committed } = await start(setup, 2, { maxPollIntervalMs: 3000 }, async (record) => {
      if (calls.push(record) === 1) await never();
    });
    await app.caughtUp();
    assert.deepEqual(
      calls.map(({ value, signal }) => `${value} ${signal.reason?.name}`),
      ['0 TimeoutError', '0 undefined', '1 undefined'],
    );
    assert.deepEqual([await committed(), app.metrics().failed, app.metrics().rollbacks], [2, 0, 1]);
  });

  withBroker('that hang stop the application if callTimeoutMs is set', async (setup) => {
    const { ended } = await start(setup, 1, { callTimeoutMs: 4000 }, never);
    assert.match(String(await ended), /in-0@0.*callTimeoutMs \(4000\)/);
  });

  withBroker('do not hide a rebalance, and are aborted by a forced stop', async (setup) => {
    let seen: AbortSignal | undefined;
    const { app } = await start(setup, 1, {}, ({ signal }) => {
      seen = signal;
      return never();
    });
    await setup.cluster.sim.advance(3000);
    assert.equal(app.state, 'running');
    const copying = topology((from) => from.stream(topic('in', text)).to(topic('copy', text)));
    const other = new Streams(setup.env, copying, APP);
    const running = other.run();
    await setup.cluster.sim.advance(3000);
    assert.deepEqual([app.state, seen?.aborted], ['rebalancing', false]);
    await Promise.all([app.stop({ timeoutMs: 0 }), other.stop({ timeoutMs: 0 }), running]);
    assert.equal(seen?.aborted, true);
  });

  withBroker('can await stop(), and are then committed', async (setup) => {
    const { app, committed, ended } = await start(setup, 1, {}, async () => {
      await pause(setup.env.timers, 10);
      await app.stop();
    });
    assert.equal(await ended, undefined);
    assert.equal(await committed(), 1);
  });
});
