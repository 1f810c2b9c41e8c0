import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { headerOf } from '../../../src/clients/kafka/consumer/state/consumer-record.ts';
import { type SinkContext, sinkConnector } from '../../../src/connect/core/connector.ts';
import { RetriableError } from '../../../src/connect/core/errors.ts';
import { converter, transform } from '../../../src/connect/core/plugin.ts';
import type { SinkRecord } from '../../../src/connect/core/record.ts';
import { alterOffsets, readOffsets, resetOffsets } from '../../../src/connect/tasks/connector-offsets.ts';
import { MaskField } from '../../../src/connect/transforms/cast.ts';
import { confirmStopped, numbers, type TaskBench, withTasks } from '../../support/connect/task-bench.ts';

const SETTINGS = {
  'connector.class': 'store',
  topics: 'data',
  'consumer.override.session.timeout.ms': '6000',
  'consumer.override.heartbeat.interval.ms': '500',
};
const JSON_VALUES = {
  ...SETTINGS,
  'value.converter': 'JsonConverter',
  'value.converter.schemas.enable': 'false',
};

/** Keeps records only after a flush. `accepts` may throw. */
function store(
  accepts: (record: SinkRecord, context: SinkContext) => unknown = () => true,
  onFlush = () => {},
) {
  const durable: string[] = [];
  const plugin = sinkConnector({
    name: 'store',
    config: {},
    open(_, context) {
      const buffer: string[] = [];
      return {
        put: (records) =>
          void buffer.push(
            ...records.filter((one) => accepts(one, context)).map(({ value }) => String(value)),
          ),
        flush() {
          onFlush();
          durable.push(...buffer.splice(0));
        },
      };
    },
  });
  return { durable, plugins: [plugin] };
}

const send = (bench: TaskBench, values: string[], topic = 'data') =>
  bench.producer.sendMany(
    values.map((value) => ({ topic, key: value, value, headers: [{ key: 'h', value: 'x' }] })),
  );

const committed = async (bench: TaskBench) =>
  (await bench.admin.listConsumerGroupOffsets(['connect-c'])).get('connect-c')?.get('data-0')?.offset;

describe('a sink task', () => {
  withTasks(
    'loses nothing when puts and flushes fail, and the worker and the broker crash',
    async (bench) => {
      let [puts, flushes] = [0, 0];
      const unreachable = (isDown: boolean) => {
        if (isDown) throw new RetriableError('the database is unreachable');
      };
      const { durable, plugins } = store(
        () => unreachable(++puts === 3) ?? true,
        () => unreachable(++flushes === 1),
      );
      const machine = bench.cluster.sim.host('worker');
      bench.start(bench.host(plugins, {}, machine.env), SETTINGS);
      await send(bench, numbers(10));
      await bench.until(async () => (await committed(bench)) === 10);
      assert.deepEqual(durable, numbers(10));
      assert.ok(bench.reports.some(({ trace }) => trace?.includes('the database is unreachable')));
      await send(bench, numbers(10, 10));
      await bench.wait(50);
      machine.kill();
      assert.equal(durable.length, 10);
      bench.start(bench.host(plugins, {}, machine.restart()), SETTINGS);
      await bench.until(async () => (await committed(bench)) === 20);
      bench.cluster.kill(1);
      await bench.until(() => bench.status.includes('Waiting for Kafka'));
      await bench.cluster.startBroker(1);
      await send(bench, numbers(10, 20));
      await bench.until(() => durable.length >= 30 && bench.status === 'RUNNING');
      machine.kill();
      assert.deepEqual(durable, numbers(30));
    },
  );

  withTasks('keeps retained names with its offsets', async (bench) => {
    const before: string[] = [];
    const { plugins } = store(({ value }, { retained }) => {
      before.push([...retained].join());
      return retained.add(String(value));
    });
    for (const [index, value] of ['a', 'b', 'c'].entries()) {
      const task = bench.start(bench.host(plugins), SETTINGS);
      await send(bench, [value]);
      await bench.until(async () => (await committed(bench)) === index + 1);
      await task.stop();
    }
    assert.deepEqual(before, ['', 'a', 'a,b']);
  });

  withTasks('flushes and commits on revocation and on stop, so that nothing is repeated', async (bench) => {
    await bench.admin.createTopics([{ name: 'in-1', partitions: 4 }, { name: 'not-in-1' }]);
    let seen = 0;
    const { durable, plugins } = store(() => ++seen);
    const host = bench.host(plugins, { 'offset.flush.interval.ms': '600000' });
    const settings = { ...SETTINGS, topics: '', 'topics.regex': 'in-\\d' };
    const first = bench.start(host, settings);
    await Promise.all([send(bench, numbers(20), 'in-1'), send(bench, ['no'], 'not-in-1')]);
    await bench.until(() => seen === 20);
    const second = bench.start(host, settings, { taskId: 1 });
    await bench.until(() => durable.length === 20);
    await send(bench, numbers(20, 20), 'in-1');
    await bench.until(() => seen === 40);
    await first.stop();
    await bench.wait(1000);
    await second.stop();
    assert.deepEqual(durable.toSorted(), numbers(40).sort());
    assert.deepEqual([seen, [...bench.topicsUsed]], [40, ['in-1']]);
  });

  for (const slowStep of ['put', 'unbuffered put', 'interrupted put', 'flush'] as const) {
    withTasks(`keeps its partitions in a rebalance until a slow ${slowStep} has ended`, async (bench) => {
      await bench.admin.createTopics([{ name: 'in', partitions: 2 }]);
      const durable: string[] = [];
      let hasBegun = false;
      const waitOnce = async () => {
        if (hasBegun) return;
        hasBegun = true;
        await bench.wait(4000);
      };
      const plugin = sinkConnector({
        name: 'store',
        config: {},
        open() {
          const isBuffered = slowStep !== 'unbuffered put';
          const written: string[] = isBuffered ? [] : durable;
          const flush = async () => {
            if (slowStep === 'flush') await waitOnce();
            durable.push(...written.splice(0));
          };
          return {
            async put(records, _signal, interrupt) {
              written.push(...records.map(({ value }) => String(value)));
              if (slowStep !== 'flush') await waitOnce();
              if (slowStep === 'interrupted put') interrupt?.throwIfAborted();
            },
            ...(isBuffered && { flush }),
          };
        },
      });
      const [host, settings] = [bench.host([plugin]), { ...SETTINGS, topics: 'in' }];
      await send(bench, numbers(10), 'in');
      bench.start(host, settings);
      await bench.until(() => hasBegun);
      const topicsOfSecond = new Set<string>();
      bench.start(host, settings, { taskId: 1, onTopic: (topic) => topicsOfSecond.add(topic) });
      await bench.wait(6000);
      await send(bench, numbers(10, 10), 'in');
      await bench.until(() => new Set(durable).size === 20);
      assert.deepEqual(durable.toSorted(), numbers(20).sort());
      assert.deepEqual([...topicsOfSecond], ['in']);
    });
  }

  withTasks('finds a new topic that matches topics.regex within seconds', async (bench) => {
    let seen = 0;
    const { plugins } = store(() => ++seen);
    bench.start(bench.host(plugins), { ...SETTINGS, topics: '', 'topics.regex': 'late' });
    await bench.wait(20_000);
    await bench.admin.createTopics([{ name: 'late' }]);
    await send(bench, ['a'], 'late');
    await bench.wait(20_000);
    assert.equal(seen, 1);
  });

  withTasks('fails at a bad record, and continues after its offset was altered', async (bench) => {
    const { durable, plugins } = store();
    const [host, connector] = [bench.host(plugins), { name: 'c', settings: JSON_VALUES }];
    await send(bench, ['0', '1', '{bad', '2']);
    bench.start(host, JSON_VALUES);
    await bench.until(() =>
      /^FAILED.*data-0@2 failed at VALUE_CONVERTER.*errors\.tolerance/.test(bench.status),
    );
    const partition = { kafka_topic: 'data', kafka_partition: 0 };
    assert.deepEqual(await readOffsets(host, connector), [{ partition, offset: { kafka_offset: 2 } }]);
    await assert.rejects(
      alterOffsets(host, connector, [{ partition, offset: { kafka_offset: -3 } }], confirmStopped),
      /at least 0/,
    );
    await alterOffsets(host, connector, [{ partition, offset: { kafka_offset: 3 } }], confirmStopped);
    const runner = bench.start(host, JSON_VALUES);
    await bench.until(() => durable.length >= 3);
    await runner.stop();
    await resetOffsets(host, connector, confirmStopped);
    await resetOffsets(host, connector, confirmStopped);
    assert.deepEqual([durable, await readOffsets(host, connector)], [numbers(3), []]);
  });

  withTasks(
    'commits nothing past a rejected record, even if the connector catches the error',
    async (bench) => {
      const { plugins } = store((record, context) =>
        assert.throws(() => context.reject(record, new Error('too long'))),
      );
      await send(bench, ['0']);
      bench.start(bench.host(plugins), SETTINGS);
      await bench.until(() => /^FAILED.*data-0@0 failed at TASK_PUT.*too long/.test(bench.status));
      assert.equal(await committed(bench), undefined);
    },
  );

  withTasks('loses nothing if a wrong converter is corrected, as its status advises', async (bench) => {
    const { durable, plugins } = store();
    await send(bench, ['0', 'a', 'b']);
    bench.start(bench.host(plugins), JSON_VALUES);
    await bench.until(() => /^FAILED.*fix the cause and restart.*all later ones/.test(bench.status));
    bench.start(bench.host(plugins), SETTINGS);
    await bench.until(async () => (await committed(bench)) === 3);
    assert.deepEqual(durable, ['0', 'a', 'b']);
  });

  withTasks('explains that a transform has returned nothing', async (bench) => {
    const nothing = transform({ name: 'nothing', config: {}, create: () => () => undefined as never });
    await send(bench, ['0']);
    const settings = { ...SETTINGS, transforms: 'a', 'transforms.a.type': 'nothing' };
    bench.start(bench.host([...store().plugins, nothing]), settings);
    await bench.until(() => /^FAILED.*must return a record, or null/.test(bench.status));
  });

  for (const [fields, value] of [
    ['ssn', '{"op":"c","after":{"ssn":"1"}}'],
    ['cards.ssn', '{"cards":[{"ssn":"1"}]}'],
  ] as const)
    withTasks(`does not skip the records in which a mask would miss ${fields}`, async (bench) => {
      const { durable, plugins } = store();
      await send(bench, [value]);
      bench.start(bench.host([...plugins, MaskField.Value]), {
        ...JSON_VALUES,
        'errors.tolerance': 'all',
        transforms: 'mask',
        'transforms.mask.type': 'MaskField$Value',
        'transforms.mask.fields': fields,
      });
      await bench.until(() => /^FAILED.*ssn is (?:a )?nested/.test(bench.status));
      assert.deepEqual(durable, []);
      assert.equal(await committed(bench), 0);
    });

  withTasks("writes bad records to the dead letter topic, with Connect's headers", async (bench) => {
    const { durable, plugins } = store(
      (record, context) =>
        record.value !== 7 || context.reject(record, new RangeError('7', { cause: new Error('full') })),
    );
    await send(bench, ['0', '{bad', '7', '1']);
    bench.start(bench.host(plugins), {
      ...JSON_VALUES,
      'errors.tolerance': 'all',
      'errors.deadletterqueue.topic.name': 'dead',
      'errors.deadletterqueue.context.headers.enable': 'true',
    });
    await bench.until(async () => (await committed(bench)) === 4);
    const names = ['topic', 'partition', 'offset', 'connector.name', 'task.id', 'stage', 'class.name'];
    const letters = (await bench.read('dead')).map((record) =>
      [
        record.value,
        headerOf(record, 'h'),
        ...names.map((name) => headerOf(record, `__connect.errors.${name}`)),
      ].join(' '),
    );
    assert.deepEqual(letters, [
      '{bad x data 0 1 c 0 VALUE_CONVERTER JsonConverter',
      '7 x data 0 2 c 0 TASK_PUT store',
    ]);
    const traces = (await bench.read('dead')).map((record) =>
      headerOf(record, '__connect.errors.exception.stacktrace'),
    );
    assert.match(`${traces[1]}`, /^RangeError: 7\n +at .*\nCaused by: Error: full\n +at /s);
    assert.deepEqual(durable, numbers(2));
  });

  for (const [timeout, expected] of [
    ['0', ['0', '1']],
    ['-1', ['0', '1']],
    ['500', ['1']],
  ] as const) {
    withTasks(
      `handles an outage in an asynchronous converter with errors.retry.timeout=${timeout}`,
      async (bench) => {
        const { durable, plugins } = store();
        const endMs = bench.cluster.sim.nowMs + 3000;
        const remote = converter({
          name: 'remote',
          config: {},
          create: () => ({
            fromConnect: () => null,
            async toConnect(_, bytes) {
              if (String(bytes) === '0' && bench.cluster.sim.nowMs < endMs)
                throw new RetriableError('no registry');
              return { value: String(bytes) };
            },
          }),
        });
        await send(bench, numbers(2));
        const errors = { 'errors.tolerance': 'all', 'errors.retry.timeout': timeout };
        bench.start(bench.host([...plugins, remote]), {
          ...SETTINGS,
          ...errors,
          'value.converter': 'remote',
        });
        await bench.until(() => durable.includes('1'));
        assert.deepEqual(durable, expected);
        assert.ok(bench.reports.some(({ trace }) => trace?.includes('no registry')));
      },
    );
  }
});
