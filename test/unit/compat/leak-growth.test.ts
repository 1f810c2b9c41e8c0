import assert from 'node:assert/strict';
import { it } from 'node:test';
import { growthOf, MAX_GROWTH_BYTES, type Samples } from '../../leak/growth.ts';

/** A day's samples of a ZooKeeper server, which gets fewer connections than a broker. */
function samples(heapAt: (connections: number) => number, externalAt = (_connections: number) => 0): Samples {
  const after = (rounds: number) => {
    const connections = 1.5 * rounds;
    return { rounds, connections, heap: 1e7 + heapAt(connections), external: 1e7 + externalAt(connections) };
  };
  return [after(1728), after(5184), after(17_280)];
}

it('the leak check fails 100 bytes per connection, even if the other kind of memory shrinks as much', () => {
  const grows = (connections: number) => 100 * connections;
  const shrinks = (connections: number) => -100 * connections;
  const leak = { bytesPerRound: 150, bytesPerConnection: 100, isLevel: false };
  assert.deepEqual(growthOf(samples(grows, shrinks), 'heap'), leak);
  assert.deepEqual(growthOf(samples(shrinks, grows), 'external'), leak);
  assert.equal(growthOf(samples(grows, shrinks), 'external').isLevel, true);
});

it('the leak check passes a cache that is full after 3N rounds', () => {
  const cache = samples((connections) => 1000 * Math.min(connections, 7000));
  assert.deepEqual(growthOf(cache, 'heap'), { bytesPerRound: 0, bytesPerConnection: 0, isLevel: true });
});

it('the leak check passes growth up to its limit', () => {
  const passes = (bytes: number) =>
    growthOf(
      samples((connections) => (connections > 10_000 ? bytes : 0)),
      'heap',
    ).isLevel;
  assert.deepEqual([passes(MAX_GROWTH_BYTES), passes(MAX_GROWTH_BYTES + 1)], [true, false]);
});
