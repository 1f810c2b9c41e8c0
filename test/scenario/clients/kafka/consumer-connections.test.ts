import assert from 'node:assert/strict';
import { it } from 'node:test';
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
