import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { stringSerde } from '../../../src/clients/kafka/common/serde.ts';
import { topic, topology } from '../../../src/streams/index.ts';
import { noDuplicates, nothingLost, SimulationFailure, simulate } from '../../../src/testkit/index.ts';

const STRINGS = { key: stringSerde, value: stringSerde };
const copy = topology((from) => from.stream(topic('orders', STRINGS)).to(topic('copies', STRINGS)));

const run = (exactlyOnce: boolean, seeds: number) =>
  simulate({
    seeds,
    quiet: true,
    duration: '4 s',
    faults: ['kill-process'],
    topics: { orders: 1, copies: 1 },
    program(world) {
      const options = {
        applicationId: 'copy',
        exactlyOnce,
        sessionTimeoutMs: 1000,
        heartbeatIntervalMs: 300,
      };
      const timing = { commitIntervalMs: 1500, transactionTimeoutMs: 2000, fetchMaxWaitMs: 2000 };
      world.spawn('app', (self) => self.streams(copy, { ...options, ...timing }).run());
      return { orders: world.feed('orders', 20), copies: world.watch('copies') };
    },
    rules: ({ orders, copies }) => ({ all: nothingLost(orders, copies), once: noDuplicates(copies) }),
  });

describe('simulate with a streams application', () => {
  it('repeats a run with dead letters', async () => {
    const failing = topology((from) =>
      from.stream(topic('orders', STRINGS)).forEach(() => {
        throw new Error('invalid');
      }),
    );
    const { idleRules } = await simulate({
      seeds: 1,
      quiet: true,
      duration: '1 s',
      faults: [],
      topics: { orders: 1, failed: 1 },
      program(world) {
        world.spawn('app', (self) =>
          self.streams(failing, { applicationId: 'app', deadLetterTopic: 'failed' }).run(),
        );
        return { orders: world.feed('orders', 5), failed: world.watch('failed') };
      },
      rules: ({ orders, failed }) => ({ all: nothingLost(orders, failed) }),
    });
    assert.deepEqual(idleRules, []);
  });

  it('finds the duplicates of at-least-once processing, and none with exactlyOnce', async () => {
    const failure = await run(false, 10).catch((error: unknown) => error);
    assert.ok(failure instanceof SimulationFailure, String(failure));
    assert.equal(failure.rule, 'once');
    const { faults, idleRules } = await run(true, failure.seed);
    assert.ok((faults['kill-process'] ?? 0) > 0);
    assert.deepEqual(idleRules, []);
  });
});
