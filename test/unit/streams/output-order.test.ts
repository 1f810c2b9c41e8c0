import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Env } from '../../../src/env/env.ts';
import { HeldChangelogs } from '../../../src/streams/runtime/held-changelogs.ts';
import { InFlight } from '../../../src/streams/runtime/in-flight.ts';
import { MergedOutput } from '../../../src/streams/runtime/merged-output.ts';
import { TimeOrder } from '../../../src/streams/runtime/time-order.ts';

const record = (timestamp: number, topic = 'r', key = 'k', value: Buffer | null = Buffer.from('v')) => {
  return { topic, partition: 0, key: Buffer.from(key), value, timestamp, headers: [] };
};

describe('merged output', () => {
  it('keeps the order of equal times, and knows the lowest timestamp after each partial release', () => {
    const written: string[] = [];
    const output = new MergedOutput(({ topic, timestamp }) => written.push(`${topic}${timestamp}`));
    output.isHolding = true;
    output.send('b', record(0, 'b'));
    for (const time of [3, 1, 6, 8, 4, 9]) output.send('a', record(time, 'a'));
    const lowest = [2, 3, 6, 8, 9].map((time) => {
      output.send('b', record(time, 'b'));
      output.release(['b']);
      return output.lowestHeld('a');
    });
    assert.deepEqual(lowest, [1, 4, 4, 9, Infinity]);
    assert.equal(written.join(' '), 'b0 b2 a3 a1 b3 a6 b6 a8 a4 b8 a9 b9');
  });

  for (const end of ['release', 'discard'])
    it(`is sorted up to the time of the busy tasks, and forgets their times in a ${end}`, () => {
      const written: unknown[] = [];
      const output = new MergedOutput(({ timestamp }) => written.push(timestamp));
      output.isHolding = true;
      for (const time of [9, 2]) output.send('a', record(time));
      output.send('b', record(5));
      output.release(['b']);
      assert.deepEqual([written.splice(0), output.lowestHeld('a')], [[5], 2]);
      if (end === 'release') output.release([]);
      else output.discard();
      assert.deepEqual(written.splice(0), end === 'release' ? [9, 2] : []);
      assert.equal(output.isHolding, end === 'discard');
      output.isHolding = true;
      output.send('b', record(3));
      output.release(['a']);
      assert.deepEqual([written, output.lowestHeld('a')], [[], Infinity]);
    });
});

it('records of a repartition topic are in flight until a task has received their offsets', () => {
  const inFlight = new InFlight('r');
  const input = (received: number) => ({ partition: { partition: 0 }, received }) as never;
  inFlight.add(5);
  inFlight.add(7);
  const onWritten = inFlight.sending();
  inFlight.add(6);
  assert.equal(inFlight.timeFor(input(9)), 5);
  onWritten([{ topic: 'r', partition: 0, offset: 3 }] as never);
  assert.deepEqual([inFlight.timeFor(input(3)), inFlight.timeFor(input(4))], [5, 7]);
  inFlight.forgetReceived([]);
  assert.equal(inFlight.timeFor(input(0)), Infinity);
  inFlight.add(8);
  assert.equal(inFlight.timeFor(input(0)), 8);
});

it('held changelogs are taken downstream first with final deletions last, which frees their memory', () => {
  const held = new HeldChangelogs(['up', 'down']);
  held.hold(record(1, 'up', 'a', null));
  held.hold(record(2, 'up', 'b', null));
  held.hold(record(3, 'up', 'b'));
  held.hold(record(4, 'down', 'a', { length: 2 ** 24 } as Buffer));
  assert.ok(held.isFull);
  const taken = held.take((all) => all.splice(0)).map((all) => all.map(({ timestamp }) => timestamp));
  assert.deepEqual([taken, held.isFull], [[[4], [2, 3, 1]], false]);
});

describe('the time order of tasks', () => {
  /** Sub-topology 0 writes to the repartition topic that sub-topology 1 reads. */
  function ordering() {
    const clock = { now: 0, monotonicMs: () => clock.now };
    const warnings: string[] = [];
    const sent: unknown[] = [];
    const env = { clock, log: { warn: (text: string) => warnings.push(text) } } as unknown as Env;
    const first = { subtopologies: new Set([0]), isMerged: true, upstream: new Map() };
    const second = { subtopologies: new Set([1]), isMerged: false, upstream: new Map([['r', first]]) };
    const collector = { send: (one: unknown) => sent.push(one), partitionCount: () => 1 };
    const order = new TimeOrder(env, [first, second], new Set(['r']), collector);
    const tasks: unknown[] = [];
    /** `times` are those of its queued records. */
    function add(subtopology: number, times: number[]) {
      const task = {
        ...{ times, isLagging: false, busy: false, streamTime: -1, metrics: { processed: 0 } },
        buffered: () => 0,
        nextTimestamp: () => times[0] ?? (task.isLagging ? undefined : Infinity),
        process(max: number, until = () => Infinity) {
          const due = times.splice(0, Math.min(max, times.filter((time) => time <= until()).length));
          task.streamTime = Math.max(task.streamTime, ...due);
          task.metrics.processed += due.length;
          return due.length;
        },
      };
      const assigned = { id: `${subtopology}_${tasks.length}`, subtopology, partition: 0 };
      const inputs = subtopology === 1 ? [{ partition: { topic: 'r', partition: 0 }, received: 0 }] : [];
      tasks.push({ state: 'running', task, assigned, inputs, awaitedTopics: [], regulate() {} });
      return Object.assign(task, { collector: order.collectorOf(assigned) });
    }
    function step(ms = 500) {
      clock.now += ms;
      return order.process(tasks as never);
    }
    /** How long no record is processed. */
    function waitMs() {
      const startMs = clock.now + 500;
      while (step() === 0 && clock.now < startMs + 9000) assert.ok(order.isWaiting);
      return clock.now - startMs;
    }
    return { order, warnings, sent, add, step, waitMs };
  }

  it('waits 5 seconds for a lagging task, and again once that has caught up', () => {
    const { order, warnings, add, step, waitMs } = ordering();
    const [slow, fast] = [add(0, []), add(0, [10])];
    slow.isLagging = true;
    assert.deepEqual([waitMs(), warnings.length, order.isWaiting], [5500, 1, false]);
    slow.times.push(5);
    fast.times.push(11);
    assert.equal(step(), 2);
    fast.times.push(12);
    assert.equal(waitMs(), 0);
    slow.times.push(12);
    assert.equal(step(), 1);
    fast.times.push(13);
    assert.equal(waitMs(), 5500);
    slow.isLagging = false;
    step();
    slow.isLagging = true;
    fast.times.push(14);
    assert.equal(waitMs(), 5500);
  });

  it('waits 5 seconds for an earlier record in flight, and again once the task has been idle', () => {
    const { warnings, add, step, waitMs } = ordering();
    const [writer, reader] = [add(0, []), add(1, [10])];
    writer.collector.send(record(5));
    assert.deepEqual([waitMs(), warnings.length], [5500, 1]);
    step();
    reader.times.push(11);
    assert.equal(waitMs(), 5500);
  });

  it('stops waiting for a record that was received or discarded', () => {
    const { order, add, step } = ordering();
    const [writer, reader] = [add(0, []), add(1, [10])];
    writer.collector.send(record(5));
    assert.equal(step(), 0);
    order.sending()([]);
    assert.equal(step(), 1);
    writer.collector.send(record(6));
    reader.times.push(11);
    order.discard();
    assert.equal(step(), 1);
  });

  for (const end of ['flush', 'discard'] as const)
    it(`holds the output of other tasks while one is busy, until a ${end}`, () => {
      const { order, sent, add, step } = ordering();
      const [busy, other] = [add(0, []), add(0, [])];
      busy.busy = true;
      step();
      other.collector.send(record(5));
      other.collector.send(record(6, 'out'));
      assert.deepEqual([sent.length, order.lowestHeld('0_1')], [1, 5]);
      order[end]();
      assert.deepEqual([sent.length, order.lowestHeld('0_1')], [end === 'flush' ? 2 : 1, Infinity]);
    });
});
