import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addedBy, type Layout } from '../../../../../src/clients/kafka/maintenance/layout.ts';
import { type Job, planJob } from '../../../../../src/clients/kafka/maintenance/plan.ts';
import { SimRandom } from '../../../../../src/env/sim/sim-random.ts';
import { seedRange, sweep } from '../../../../support/seeds.ts';

function layoutOf(racks: readonly (string | null)[], assignments: readonly (readonly number[])[]): Layout {
  return {
    racks: new Map(racks.entries()),
    ongoing: [],
    partitions: assignments.map((replicas, partition) => ({
      topic: `t${partition % 3}`,
      partition,
      replicas,
      isr: replicas,
      leader: replicas[0] ?? -1,
      minIsr: 1,
    })),
  };
}

/** 4 to 8 brokers, of which some may be empty, and partitions with 1 to 3 replicas. */
function randomLayout(seed: number, hasRacks = seed % 2 === 0): Layout {
  const random = new SimRandom(seed);
  const brokers = 4 + random.below(5);
  const used = 3 + random.below(brokers - 2);
  const racks = Array.from({ length: brokers }, () => (hasRacks ? `rack${random.below(3)}` : null));
  const assignments = Array.from({ length: 3 + random.below(40) }, () => {
    const ids = Array.from({ length: used }, (_, id) => id);
    return Array.from({ length: 1 + random.below(3) }).flatMap(() => ids.splice(random.below(ids.length), 1));
  });
  return layoutOf(racks, assignments);
}

const planned = (layout: Layout, job: Job) =>
  planJob({ soon: setImmediate }, layout, job, new AbortController().signal);

/** Plans and applies a job, and checks what holds for every job. */
async function applied(layout: Layout, job: Job) {
  const { moves, blocked } = await planned(layout, job);
  assert.deepEqual(blocked, []);
  const after = layout.partitions.map(
    ({ partition, replicas }) => moves.find((move) => move.partition === partition)?.to ?? replicas,
  );
  for (const replicas of after) assert.equal(new Set(replicas).size, replicas.length);
  const again = await planned(layoutOf([...layout.racks.values()], after), job);
  assert.deepEqual(again, { moves: [], elections: [], blocked: [] }, 'a repeated job does nothing');
  return { after, moves, copies: moves.flatMap(addedBy) };
}

const replicasOf = (layout: Layout) => layout.partitions.map(({ replicas }) => replicas);
const sizes = (lists: readonly (readonly number[])[]) => lists.map(({ length }) => length);
const loads = ({ racks }: Layout, ids: readonly (number | undefined)[]) =>
  [...racks.keys()].map((id) => ids.filter((other) => other === id).length);
const rackCount = ({ racks }: Layout, ids: Iterable<number>) =>
  new Set([...ids].map((id) => racks.get(id) ?? id)).size;

async function forSeeds(check: (seed: number) => Promise<void>): Promise<void> {
  for (const seed of sweep(seedRange(1, 150), 40)) {
    try {
      await check(seed);
    } catch (cause) {
      throw new Error(`seed ${seed}`, { cause });
    }
  }
}

describe('the plan of a drain', () => {
  it('copies exactly the replicas of the broker, and uses as many racks as it can', async () => {
    await forSeeds(async (seed) => {
      const layout = randomLayout(seed);
      const { after, moves, copies } = await applied(layout, { kind: 'drain', brokers: [0] });
      assert.ok(!after.flat().includes(0));
      assert.deepEqual(sizes(after), sizes(replicasOf(layout)));
      assert.equal(copies.length, loads(layout, replicasOf(layout).flat())[0]);
      const racks = rackCount(layout, [...layout.racks.keys()].slice(1));
      for (const { from, to } of moves) {
        const kept = from.filter((id) => id !== 0);
        assert.equal(rackCount(layout, to), Math.min(racks, rackCount(layout, kept) + 1));
      }
    });
  });

  it('moves the replicas of an offline broker, and lists the partitions that cannot move', async () => {
    const layout = layoutOf([null, null, null], [[0, 7], [7], [0, 7, 8]]);
    const partitions = layout.partitions.map((state) =>
      state.leader === 7 ? { ...state, leader: -1 } : state,
    );
    const { moves, blocked } = await planned({ ...layout, partitions }, { kind: 'drain', brokers: [7] });
    assert.deepEqual(
      moves.map(({ to }) => to),
      [[0, 1]],
    );
    assert.deepEqual(
      blocked.map(({ reason }) => reason),
      ['it has no leader to copy from', 'its replica on broker 8 is offline'],
    );
  });

  it('refuses to exclude an unknown broker, and refuses too few remaining brokers', async () => {
    const layout = layoutOf([null, null, null], [[0, 1]]);
    await assert.rejects(
      planned(layout, { kind: 'drain', brokers: [0], excluded: [9] }),
      /broker 9 is not running/,
    );
    await assert.rejects(planned(layout, { kind: 'drain', brokers: [0], excluded: [2] }), /add a broker/);
  });
});

describe('the plan of a rebalance', () => {
  it('evens out the replicas with the fewest possible copies, if there are no racks', async () => {
    await forSeeds(async (seed) => {
      const layout = randomLayout(seed, false);
      const { after, copies } = await applied(layout, { kind: 'rebalance' });
      const result = loads(layout, after.flat()).sort((a, b) => a - b);
      assert.ok(Math.max(...result) - Math.min(...result) <= 1);
      const before = loads(layout, replicasOf(layout).flat()).sort((a, b) => a - b);
      const needed = before.reduce((sum, load, index) => sum + Math.max(0, load - (result[index] ?? 0)), 0);
      assert.equal(copies.length, needed);
    });
  });

  it('spreads each partition over the racks, and evens out the brokers of each rack', async () => {
    await forSeeds(async (seed) => {
      const layout = randomLayout(seed, true);
      const { after } = await applied(layout, { kind: 'rebalance' });
      assert.deepEqual(sizes(after), sizes(replicasOf(layout)));
      const racks = rackCount(layout, layout.racks.keys());
      for (const replicas of after)
        assert.equal(rackCount(layout, replicas), Math.min(racks, replicas.length));
      for (const rack of new Set(layout.racks.values())) {
        const inRack = loads(layout, after.flat()).filter((_, id) => layout.racks.get(id) === rack);
        assert.ok(Math.max(...inRack) - Math.min(...inRack) <= 1);
      }
    });
  });

  it('copies nothing for leaders only, and leaves no leadership that a less busy replica could take', async () => {
    await forSeeds(async (seed) => {
      const layout = randomLayout(seed);
      const { after, copies } = await applied(layout, { kind: 'rebalance', leadersOnly: true });
      assert.deepEqual(copies, []);
      const led = loads(
        layout,
        after.map(([leader]) => leader),
      );
      for (const [leader = 0, ...followers] of after) {
        for (const id of followers) assert.ok((led[leader] ?? 0) - (led[id] ?? 0) <= 1);
      }
    });
  });

  it('passes leaderships on through a broker in between', async () => {
    const layout = layoutOf(
      [null, null, null],
      [
        [0, 1],
        [0, 1],
        [1, 2],
      ],
    );
    const { after } = await applied(layout, { kind: 'rebalance', leadersOnly: true });
    assert.deepEqual(after.map(([leader]) => leader).sort(), [0, 1, 2]);
  });

  it('gives a new broker a share of every topic', async () => {
    const layout = layoutOf(
      [null, null],
      Array.from({ length: 12 }, () => [0]),
    );
    const topics = (await applied(layout, { kind: 'rebalance' })).moves.map(({ topic }) => topic);
    assert.deepEqual(topics.sort(), ['t0', 't0', 't1', 't1', 't2', 't2']);
  });

  it('leaves excluded brokers and other topics as they are', async () => {
    await forSeeds(async (seed) => {
      const { moves } = await applied(randomLayout(seed), {
        kind: 'rebalance',
        topics: ['t1'],
        excluded: [1],
      });
      for (const { topic, from, to } of moves) {
        assert.equal(topic, 't1');
        assert.deepEqual([to.includes(1), to[0] === 1], [from.includes(1), from[0] === 1]);
      }
    });
  });

  it('refuses while a broker with replicas is offline', async () => {
    await assert.rejects(
      planned(layoutOf([null], [[0, 1]]), { kind: 'rebalance' }),
      /broker 1 .* is offline/,
    );
  });
});

describe('the plan of a new replication factor', () => {
  const job = (factor: number): Job => ({ kind: 'set-replication-factor', topics: ['t0'], factor });

  it('only adds or only removes replicas, keeps the leader, and uses as many racks as it can', async () => {
    await forSeeds(async (seed) => {
      const layout = randomLayout(seed);
      const factor = 1 + (seed % 3);
      const { after, moves } = await applied(layout, job(factor));
      const expected = layout.partitions.map(({ topic, replicas }) =>
        topic === 't0' ? factor : replicas.length,
      );
      assert.deepEqual(sizes(after), expected);
      for (const { from, to } of moves) {
        assert.equal(to[0], from[0]);
        assert.equal(to.filter((id) => from.includes(id)).length, Math.min(from.length, factor));
        const possible = rackCount(layout, from) + Math.max(0, factor - from.length);
        assert.equal(
          rackCount(layout, to),
          Math.min(factor, possible, rackCount(layout, layout.racks.keys())),
        );
      }
    });
  });

  it('removes a replica that is out of sync first, and respects min.insync.replicas', async () => {
    const layout = layoutOf([null, null, null], [[0, 1, 2]]);
    const partitions = layout.partitions.map((state) => ({ ...state, leader: 1, isr: [1, 2], minIsr: 2 }));
    assert.deepEqual((await planned({ ...layout, partitions }, job(2))).moves[0]?.to, [1, 2]);
    await assert.rejects(planned({ ...layout, partitions }, job(1)), /min.insync.replicas=2/);
    await assert.rejects(planned(layout, job(4)), /cannot have 4 replicas on 3 brokers/);
    await assert.rejects(planned(layoutOf([null], []), job(1)), /there is no topic t0/);
  });
});

describe('planning a large rebalance', () => {
  const layout = layoutOf(
    [null, null, null],
    Array.from({ length: 1000 }, () => [0]),
  );

  it('takes many turns of the event loop', async () => {
    let turns = 0;
    const soon = (action: () => void) => {
      turns++;
      setImmediate(action);
    };
    const { moves } = await planJob({ soon }, layout, { kind: 'rebalance' }, new AbortController().signal);
    assert.equal(moves.length, 666);
    assert.ok(turns > 20, `${turns} turns`);
  });

  it('stops when its signal is aborted', async () => {
    const aborting = new AbortController();
    const planning = planJob({ soon: setImmediate }, layout, { kind: 'rebalance' }, aborting.signal);
    aborting.abort();
    await assert.rejects(planning, { name: 'AbortError' });
  });
});
