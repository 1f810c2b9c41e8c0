import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Producer } from '../../../src/clients/kafka/index.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { sweep } from '../../support/seeds.ts';

const IDS = [1, 2, 3];
const CONTROLLED_SHUTDOWN = 7;
const ALTER_PARTITION = 56;

/** Three brokers that each lead a partition with a record. The first is the controller. */
function run(cluster: ClusterSimulation, test: () => Promise<void>): Promise<void> {
  return cluster.run(3, async () => {
    await cluster.createTopic('t', [
      [1, 2, 3],
      [2, 3, 1],
      [3, 1, 2],
    ]);
    const producer = new Producer(cluster.sim.host('client').env, { bootstrapServers: 'broker-1:9092' });
    for (const partition of [0, 1, 2]) await producer.send({ topic: 't', partition, value: 'a' });
    await producer.close();
    await test();
  });
}

/** Stops brokers `gapMs` apart, and returns the duration of the longest stop. */
async function stop(cluster: ClusterSimulation, ids: number[], gapMs = 0): Promise<number> {
  const { sim } = cluster;
  const durations = ids.map(async (id, index) => {
    await sim.advance(index * gapMs);
    const beganMs = sim.nowMs;
    await cluster.stop(id);
    return sim.nowMs - beganMs;
  });
  return Math.max(...(await Promise.all(durations)));
}

interface Case {
  readonly ids: number[];
  readonly gapMs?: number;
  readonly killed?: number;
  /** How many ControlledShutdown requests fail. Retries are 500 ms apart. */
  readonly refusals?: number;
  readonly limitMs: number;
}

const CASES: Record<string, Case> = {
  'a broker whose request is refused once': { ids: [2], refusals: 1, limitMs: 700 },
  'a broker whose requests are all refused': { ids: [2], refusals: 3, limitMs: 1200 },
  'all brokers at once': { ids: IDS, limitMs: 500 },
  'all brokers in turn, the controller first': { ids: IDS, gapMs: 10, limitMs: 500 },
  'all brokers in turn, the controller last': { ids: [3, 2, 1], gapMs: 10, limitMs: 500 },
  'the controller just after another broker is killed': { ids: [1], killed: 3, limitMs: 500 },
  'all brokers just after one is killed': { ids: [1, 2], killed: 3, limitMs: 500 },
  'all brokers just after the controller is killed': { ids: [2, 3], killed: 1, limitMs: 1200 },
};

describe('a stop ends in time, and a restart restores all leaders and ISRs', () => {
  for (const [name, { ids, gapMs, killed, refusals = 0, limitMs }] of Object.entries(CASES)) {
    it(name, async () => {
      for (const seed of sweep([1, 2, 3, 4], 1)) {
        const cluster = new ClusterSimulation(seed);
        let refused = 0;
        cluster.interceptors.push((_, { apiKey }, next) => {
          if (apiKey !== CONTROLLED_SHUTDOWN || refused === refusals) return next();
          refused++;
          return { errorCode: ErrorCode.STALE_BROKER_EPOCH, remainingPartitions: [] };
        });
        await run(cluster, async () => {
          if (killed !== undefined) cluster.kill(killed);
          const tookMs = await stop(cluster, ids, gapMs);
          assert.ok(tookMs < limitMs, `seed ${seed}: the stop took ${tookMs} ms`);
          assert.equal(refused, refusals);
          await Promise.all(
            IDS.filter((id) => !cluster.brokers.has(id)).map((id) => cluster.startBroker(id)),
          );
          const isRestored = async () =>
            (await cluster.partitions('t')).filter(({ leader, isr }) => leader > 0 && isr.length === 3)
              .length === 3;
          await cluster.until('all replicas are in sync', isRestored, 3000);
        });
      }
    });
  }
});

describe('a stopping controller', () => {
  it('delivers its last commands to a slow broker, and does not try to rejoin an ISR', () => {
    const cluster = new ClusterSimulation(1);
    let isrChanges = 0;
    cluster.interceptors.push((_, { apiKey }, next) => {
      if (apiKey === ALTER_PARTITION) isrChanges++;
      return next();
    });
    return run(cluster, async () => {
      const resume = cluster.host(3).suspend();
      const [tookMs] = await Promise.all([stop(cluster, [1]), cluster.sim.advance(700).then(resume)]);
      assert.ok(tookMs >= 700 && tookMs < 900, `the stop took ${tookMs} ms`);
      assert.deepEqual(
        (await cluster.partitions('t', 3)).map(({ leader }) => leader),
        [2, 2, 3],
      );
      assert.equal(isrChanges, 0);
    });
  });

  it('waits 1 s in total for paused brokers', () => {
    const cluster = new ClusterSimulation(1);
    return run(cluster, async () => {
      for (const id of [2, 3]) cluster.host(id).suspend();
      const tookMs = await stop(cluster, [1]);
      assert.ok(tookMs >= 1000 && tookMs < 1200, `the stop took ${tookMs} ms`);
    });
  });
});
