import assert from 'node:assert/strict';
import { it } from 'node:test';
import { NUMBERS, take, tell } from './consumer-fixture.ts';
import { HandlerWorld } from './handler-world.ts';

for (const [options, connections] of [
  [{}, 3],
  [{ fetchMaxWaitMs: 501 }, 4],
] as const) {
  it(`a consumer with the options ${JSON.stringify(options)} opens ${connections} connections to one broker`, (t) =>
    HandlerWorld.tell(async (world) => {
      const { mock } = t.mock.method(world.sim.host('a').env.net, 'connect');
      await world.send(['x']);
      await using consumer = world.member('a', options);
      assert.equal((await consumer.poll({ timeoutMs: 10_000 })).length, 1);
      assert.equal(mock.callCount(), connections);
    }));
}

it('a fetch that times out on its own connection also closes the connection for lookups', (t) =>
  tell(async ({ servers: { sim }, consumer, produce }) => {
    const { mock } = t.mock.method(sim.host('client').env.net, 'connect');
    const reader = consumer({ fetchMaxWaitMs: 1000, requestTimeoutMs: 5000 });
    reader.assign(NUMBERS);
    await produce('before');
    assert.equal((await reader.poll({ timeoutMs: 1000 }))[0]?.value, 'before');
    // A metadata request that is still due would time out too, and close its connection itself.
    await reader.poll({ timeoutMs: 2500 });
    const connections = await Promise.all(mock.calls.flatMap(({ result }) => result ?? []));
    const destroys = connections.map((connection) => t.mock.method(connection, 'destroy').mock);
    const resume = sim.host('broker').suspend();
    assert.deepEqual(await reader.poll({ timeoutMs: 6500 }), []);
    const [, lookups, fetches] = destroys.map((destroy) => destroy.callCount() > 0);
    assert.deepEqual({ lookups, fetches }, { lookups: true, fetches: true });
    resume();
    await produce('after');
    assert.equal((await reader.poll({ timeoutMs: 5000 }))[0]?.value, 'after');
  }));

for (const [seek, options, connections, values] of [
  ['seekToEnd', {}, 1, ['after']],
  ['seekToEnd', { fetchMaxWaitMs: 1000 }, 0, ['after']],
  ['seekToBeginning', {}, 0, ['before', 'after']],
] as const) {
  it(`${seek} during a fetch with the options ${JSON.stringify(options)} opens ${connections} connections and skips no later record`, (t) =>
    tell(async ({ servers: { sim }, consumer, produce }) => {
      const reader = consumer(options);
      reader.assign(NUMBERS);
      await produce('before');
      await take(reader, 1);
      await reader.poll({ timeoutMs: 2100 });
      const { mock } = t.mock.method(sim.host('client').env.net, 'connect');
      reader[seek]();
      const polled = reader.poll({ timeoutMs: 2000 });
      await sim.advance(50);
      await produce('after');
      assert.deepEqual(
        (await polled).map(({ value }) => value),
        values,
      );
      assert.equal(mock.callCount(), connections);
    }));
}

it('a consumer that starts at the end looks it up on the connection for its fetches', (t) =>
  tell(async ({ servers: { sim }, consumer }) => {
    const { mock } = t.mock.method(sim.host('client').env.net, 'connect');
    const reader = consumer({ autoOffsetReset: 'latest' });
    reader.assign(NUMBERS);
    await reader.poll({ timeoutMs: 1000 });
    assert.equal(mock.callCount(), 2);
  }));

for (const [fate, connect] of [
  ['is refused', () => Promise.reject(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }))],
  ['gets no response', () => new Promise(() => undefined)],
] as const)
  it(`a lookup of the end waits only for the fetch if a second connection ${fate}`, (t) =>
    tell(async ({ servers: { sim }, consumer }) => {
      const reader = consumer();
      reader.assign(NUMBERS);
      await reader.poll({ timeoutMs: 2100 });
      const { mock } = t.mock.method(sim.host('client').env.net, 'connect', connect);
      const startedMs = sim.nowMs;
      reader.seekToEnd();
      assert.equal(await reader.position({ topic: 'numbers', partition: 0 }), 0);
      assert.ok(sim.nowMs - startedMs <= 500);
      assert.equal(mock.callCount(), 1);
    }));
