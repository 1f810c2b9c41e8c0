import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { KafkaError } from '../../../src/clients/kafka/common/kafka-error.ts';
import type { Env } from '../../../src/env/env.ts';
import { checkConfigs, raiseDurations } from '../../../src/streams/assignment/topic-configs.ts';
import { Purger } from '../../../src/streams/runtime/purger.ts';
import { untilAvailable } from '../../../src/streams/runtime/retry.ts';
import { Watermarks } from '../../../src/streams/runtime/watermarks.ts';
import { Watermark } from '../../../src/streams/task/watermark.ts';

const UNAVAILABLE = new KafkaError('TIMED_OUT', 'no broker', { retriable: true });

/** Its timers run only when the test calls them. */
function manualEnv() {
  const clock = { now: 0, monotonicMs: () => clock.now };
  const warnings: string[] = [];
  const pending = new Set<() => void>();
  const after = (_ms: number, action: () => void) => {
    pending.add(action);
    return { cancel: () => pending.delete(action) };
  };
  const log = { warn: (text: string) => warnings.push(text), info() {} };
  return { env: { clock, log, timers: { after } } as unknown as Env, clock, warnings, pending };
}

it('a call to unavailable brokers is repeated only after a pause', async () => {
  const { env, pending } = manualEnv();
  let calls = 0;
  const result = untilAvailable(env, 'a call', async () =>
    ++calls > 1 ? calls : Promise.reject(UNAVAILABLE),
  );
  await nextTurn();
  assert.equal(calls, 1);
  for (const action of pending) action();
  assert.equal(await result, 2);
});

it('the purger deletes committed records once, with one request at a time', async () => {
  const requests: unknown[] = [];
  const deleteRecords = (records: { beforeOffset: number }[]) => {
    requests.push(records.map(({ beforeOffset }) => beforeOffset));
    return { settled: () => nextTurn(new Map()) };
  };
  const purger = new Purger({ deleteRecords } as never, manualEnv().env.log, new Set(['r']));
  const purge = (offset: number) => {
    purger.committed([{ topic: 'r', partition: 0, offset, metadata: '' }]);
    return purger.purge();
  };
  await Promise.all([purge(1), purge(2)]);
  await purge(3);
  await purger.purge();
  assert.deepEqual(requests, [[1], [3]]);
});

it('the short retention of an internal topic is raised, and refused if that is denied', async () => {
  const configs = (ms: string) => ({ 'cleanup.policy': 'delete', 'retention.ms': ms });
  const entries = Object.entries(configs('1')).map(([name, value]) => ({ name, value }));
  const changes: unknown[] = [];
  const admin = {
    describeConfigs: () => ({ settled: async () => new Map([['t', { name: 't', entries }]]) }),
    async incrementalAlterConfigs([resource]: { changes: unknown }[]) {
      if (changes.push(resource?.changes) > 1) throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', 'denied');
    },
  } as never;
  const access = { env: manualEnv().env } as never;
  const short = await checkConfigs(access, admin, new Map([['t', configs('900000000')]]));
  await raiseDurations(access, admin, short);
  assert.deepEqual(changes, [[{ name: 'retention.ms', operation: 'SET', value: '900000000' }]]);
  await assert.rejects(raiseDurations(access, admin, short), /set it to 900000000/);
});

describe('the watermarks of an instance', () => {
  const [WRITER, READER] = [0, 1].map((subtopology) => ({
    id: `${subtopology}_0`,
    subtopology,
    partition: 0,
  }));

  /** A local task at the time 100, whose upstream task is at 40 on another instance. */
  function reading() {
    const manual = manualEnv();
    const watermark = new Watermark(new Map(), true);
    const raiseWatermark = (time: number, _mayFlush: boolean, confirmed: number) =>
      Object.assign(watermark, { time, target: time }).confirm(confirmed);
    const times = { streamTime: 100, unlimitedTime: 100, backlogDisorderMs: 0 };
    const task = { watermark, topics: ['r'], nextOffset: () => 0, raiseWatermark, ...times };
    const local = { state: 'running', assigned: READER, inputs: [{}], task, offsetSum: 0 };
    const common = { unreadTime: Infinity, unsentTime: Infinity, hasInput: true, delayMs: () => 0, ends: [] };
    const writer = { ...WRITER, ...common, streamTime: 40, watermark: 40 };
    const all = [writer, { ...READER, ...common, streamTime: 100, watermark: 30 }];
    const events: unknown[] = [];
    const progress = {
      tasks: () => [WRITER, READER],
      lookUp: async () => new Map(all.map((one) => [one.id, one])),
    };
    const watermarks = new Watermarks(manual.env, {
      upstream: new Map([[1, new Set([0])]]),
      undelayed: new Set(),
      orderSensitive: new Set(),
      progress: progress as never,
      timeoutMs: 2000,
      liveProgress: () => undefined,
      isWritten: async () => true,
      warn: () => events.push('warn'),
      wake: () => events.push('wake'),
      fail: (error) => events.push(error),
    });
    watermarks.reconcile([local as never], {} as never);
    /** Returns the time since the last lookup. */
    async function lookUp() {
      const waitMs = Math.max(0, watermarks.dueMs - manual.clock.now);
      manual.clock.now += waitMs;
      watermarks.lookUpIfDue(false);
      assert.equal(watermarks.dueMs, Infinity);
      await nextTurn();
      watermarks.advance();
      return waitMs;
    }
    return { ...manual, watermarks, watermark, local, writer, progress, events, lookUp };
  }

  it('are looked up less often while they do not rise, and at once for a caller that waits', async () => {
    const { watermarks, local, writer, lookUp } = reading();
    const waits = [await lookUp(), await lookUp(), await lookUp()];
    assert.deepEqual(watermarks.statusOf(local as never), { watermark: 40, watermarkHeldBy: '0_0' });
    writer.watermark = 50;
    waits.push(await lookUp(), await lookUp());
    const areCurrent = watermarks.refresh();
    assert.equal(areCurrent(), false);
    waits.push(await lookUp());
    assert.deepEqual([waits, areCurrent()], [[0, 25, 50, 100, 25, 0], true]);
  });

  it('pass a task that makes no progress for watermarkTimeoutMs', async () => {
    const { clock, warnings, watermark, lookUp } = reading();
    for (let count = 0; count < 20 && watermark.time < 100; count++) await lookUp();
    assert.deepEqual([clock.now, warnings.length], [2775, 1]);
  });

  it('are confirmed a second later while input is unread, if they advance between records', async () => {
    const { clock, watermark, writer, lookUp } = reading();
    watermark.followsInputs = true;
    await lookUp();
    assert.deepEqual([watermark.time, watermark.confirmed], [40, -1]);
    writer.watermark = 50;
    clock.now += 1000;
    await lookUp();
    assert.deepEqual([watermark.time, watermark.confirmed], [50, 40]);
    writer.hasInput = false;
    await lookUp();
    assert.deepEqual([watermark.time, watermark.confirmed], [100, 100]);
  });

  it('stay behind the disorder of a backlog until they are confirmed', async () => {
    const { clock, watermark, local, lookUp } = reading();
    watermark.followsInputs = true;
    local.task.backlogDisorderMs = 15;
    await lookUp();
    assert.equal(watermark.time, 25);
    clock.now += 1000;
    await lookUp();
    assert.equal(watermark.time, 40);
  });

  it('give a task that restores its committed watermark, once for each position', async () => {
    const { watermarks, watermark, local, lookUp } = reading();
    Object.assign(local, { state: 'restoring', offsetSum: 5 });
    await lookUp();
    assert.deepEqual([watermark.time, watermarks.dueMs], [30, Infinity]);
  });

  it('warn of a Kafka error, fail for any other, and leave no timer after a stop', async () => {
    const { watermarks, progress, events, pending, lookUp } = reading();
    const other = new Error('other');
    for (const error of [UNAVAILABLE, other]) {
      progress.lookUp = () => Promise.reject(error);
      await lookUp();
    }
    await watermarks.finish();
    assert.deepEqual([events, pending.size], [['warn', 'wake', other], 0]);
  });
});
