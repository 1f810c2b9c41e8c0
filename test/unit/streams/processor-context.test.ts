import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stringSerde } from '../../../src/clients/kafka/common/serde.ts';
import type { Processor, ProcessorContext } from '../../../src/streams/core/processor.ts';
import { SchemaNotLoaded } from '../../../src/streams/core/state-serdes.ts';
import { Graph } from '../../../src/streams/graph/graph.ts';
import { keyValueStore } from '../../../src/streams/state/key-value-store.ts';
import type { TaskOptions } from '../../../src/streams/task/options.ts';
import { records, taskOf } from '../../support/streams/task.ts';

const serdes = { key: stringSerde as never, value: stringSerde as never };
const STORE = keyValueStore({ name: 's', key: stringSerde, value: stringSerde });
const SKIP = { processing: { onError: 'skip' } } as const;
const result = (value: unknown) => ({ key: 'k', value, timestamp: 1, headers: [] });
const raise = (error: unknown = new Error('refused')): never => {
  throw error;
};

/** A started task with one processor between a source and a sink, and a queued record for each input. */
function processing(
  create: (context: ProcessorContext) => Processor,
  options: Partial<TaskOptions> = {},
  inputs = ['v'],
) {
  const graph = new Graph();
  graph.addSource({ name: 'a', topic: 'a', internal: false, ...serdes });
  graph.addProcessor({ name: 'p', parents: ['a'], stores: [STORE], create });
  const partitioner = () => 0;
  graph.addSink({ name: 'out', parents: ['p'], topic: 'out', internal: false, partitioner, ...serdes });
  const sent: string[] = [];
  const collector: TaskOptions['collector'] = {
    send: ({ topic, value }) => sent.push(`${topic} ${value}`),
    partitionCount: () => 1,
  };
  const { task, clock } = taskOf({ model: graph.build() } as never, { collector, ...options });
  task.start([]);
  task.add('a', records('a', ...inputs.map((value, n): [string, string, number] => ['k', value, n])));
  return { task, clock, sent };
}

describe('a task that skips records', () => {
  const broken = {
    get: () => undefined,
    put: () => raise(),
    range: () => raise(),
    lowestKeys: () => raise(),
  };
  const failures: [string, (context: ProcessorContext) => unknown, RegExp, Partial<TaskOptions>?][] = [
    ['a store that is not connected', (context) => context.store({ ...STORE, name: 't' }), /not connected/],
    ['an unknown child', (context) => context.forward(result('v'), 'other'), /no child named other/],
    [
      'a failed write',
      (context) => context.store(STORE).put('k', 'v'),
      /refused/,
      { openBytes: () => broken },
    ],
    [
      'a failed range',
      (context) => [...context.store(STORE).range()],
      /refused/,
      { openBytes: () => broken },
    ],
    [
      'a failed lookup of the partition count',
      (context) => context.forward(result('v')),
      /refused/,
      { collector: { send() {}, partitionCount: () => raise() } },
    ],
    [
      'a record that the collector refuses',
      (context) => context.forward(result('v')),
      /refused/,
      { collector: { send: () => raise(), partitionCount: () => 1 } },
    ],
    ['a schema that is not loaded', () => raise(Object.create(SchemaNotLoaded.prototype)), /./],
    [
      'an error handler that throws',
      () => raise('first'),
      /refused/,
      { processing: { onError: () => raise() } },
    ],
    [
      'a dead letter without a topic',
      () => raise(),
      /needs the/,
      { processing: { onError: () => 'deadLetter' } },
    ],
  ];
  for (const [name, action, message, options] of failures)
    it(`still fails for ${name}`, () => {
      const { task } = processing((context) => ({ process: () => action(context) }), { ...SKIP, ...options });
      assert.throws(() => task.process(1), message);
      assert.throws(() => task.offsets(), message);
    });

  it('starts only the calls of records that are not skipped, before the output that follows them', async () => {
    const started: unknown[] = [];
    const { task, sent } = processing(
      (context) => ({
        process({ value }) {
          context.defer(
            null,
            () => started.push(value),
            () => context.forward(result(`${value} at ${context.position?.offset}`)),
          );
          context.setMetadata('last', context.streamTime);
          if (value === 'bad') raise();
          assert.deepEqual([task.busy, started.includes(value)], [true, false]);
        },
      }),
      SKIP,
      ['x', 'y', 'bad'],
    );
    assert.equal(task.process(3), 3);
    await task.flush();
    assert.deepEqual([started, sent, task.metrics.failed], [['x', 'y'], ['out x at 0', 'out y at 1'], 1]);
  });

  it('passes the error of a call or of its result to the error handler, with its input', async () => {
    const failed: unknown[] = [];
    const onError = ({ input }: { input: { offset: number } | undefined }) => {
      failed.push(input?.offset);
      return 'skip' as const;
    };
    const { task } = processing(
      (context) => ({
        process: ({ value }) => context.defer(null, () => value === 'call' && raise(), raise),
      }),
      { processing: { onError } },
      ['call', 'result'],
    );
    task.process(2);
    await task.flush();
    assert.deepEqual(failed, [0, 1]);
  });

  it('undoes the writes, output and metadata of a punctuator that fails', () => {
    const seen: unknown[] = [];
    const { task, clock, sent } = processing((context) => {
      context.setMetadata('time', 1);
      context.schedule(10, 'wallClock', (now) => {
        seen.push([context.store(STORE).get('k'), context.getMetadata('time'), context.position]);
        context.store(STORE).put('k', `${now}`);
        context.setMetadata('time', now);
        context.forward(result(`${now}`));
        if (now === 10) raise();
      });
      return { process() {} };
    }, SKIP);
    for (clock.now of [10, 20]) task.punctuate();
    assert.deepEqual(seen, Array(2).fill([undefined, 1, undefined]));
    assert.deepEqual([sent, task.metrics.failed], [['app-s-changelog 20', 'out 20'], 1]);
  });
});

describe('a task', () => {
  it('refuses a record that a processor forwards while it is created', () => {
    const create = (context: ProcessorContext) => {
      context.forward(result('v'));
      return { process() {} };
    };
    assert.throws(() => processing(create, SKIP), /cannot forward while it is created/);
  });

  it('needs a commit after a punctuator, and after a result without output', async () => {
    const { task, clock } = processing((context) => {
      context.schedule(10, 'wallClock', () => {});
      return { process: () => context.defer(null, () => 1, Boolean) };
    });
    task.process(1);
    task.offsets();
    await task.flush();
    assert.ok(task.commitNeeded);
    task.offsets();
    clock.now = 10;
    task.punctuate();
    assert.ok(task.commitNeeded);
  });

  it('names the call that fails it', async () => {
    const { task } = processing((context) => ({
      process: () => context.defer(null, () => raise(), Boolean),
    }));
    task.process(1);
    await assert.rejects(task.flush(), /p failed on the record a-3.*refused/);
  });

  for (const cause of ['closes', 'times out'])
    it(`aborts its calls, starts no others and ends its flush when it ${cause}`, async () => {
      const signals: AbortSignal[] = [];
      const counts = { closes: 0, wakes: 0 };
      const { task } = processing(
        (context) => ({
          process: () => context.defer('k', ({ signal }) => new Promise(() => signals.push(signal)), Boolean),
          close: () => raise(new Error(`close ${++counts.closes}`)),
        }),
        { wake: () => counts.wakes++ },
        ['x', 'y'],
      );
      task.process(2);
      const flushed = task.flush();
      if (cause === 'closes') {
        assert.throws(() => task.close(), /close 1/);
        task.close();
      } else for (let step = 0; step < 2; step++) task.expireCalls(10, 10, true);
      await assert.rejects(flushed, cause === 'closes' ? /the task is closed/ : /will be repeated/);
      assert.deepEqual([signals.length, signals[0]?.aborted, counts.closes + counts.wakes], [1, true, 1]);
    });
});
