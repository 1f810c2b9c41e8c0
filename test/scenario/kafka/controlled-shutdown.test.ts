import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { sweep, sweepSize } from '../../support/seeds.ts';

const SETTINGS = { 'controlled.shutdown.retry.backoff.ms': '5000', 'zookeeper.session.timeout.ms': '10000' };
const PAIRS = [
  [1, 2],
  [2, 3],
  [3, 1],
];

/** Three brokers, of which the first is the controller. */
function run(test: (cluster: ClusterSimulation) => Promise<void>, seed = 1, settings = {}): Promise<void> {
  return new ClusterSimulation(seed, { ...SETTINGS, ...settings }).run(3, async (cluster) => {
    await cluster.createTopic('t', PAIRS);
    await cluster.sim.advance(500);
    await test(cluster);
  });
}

async function stopWithin(cluster: ClusterSimulation, ids: number[], limitMs: number): Promise<void> {
  const beganMs = cluster.sim.nowMs;
  await Promise.all(
    ids.map(async (id) => {
      await cluster.brokers.get(id)?.close();
      assert.equal(cluster.host(id).env.disk.stat('/kafka/.kafka_cleanshutdown')?.kind, 'file');
      cluster.kill(id);
    }),
  );
  assert.ok(cluster.sim.nowMs - beganMs < limitMs, `the stop took ${cluster.sim.nowMs - beganMs} ms`);
}

function failures({ sim }: ClusterSimulation): string[] {
  return sim.logLines.flatMap(({ text }) => /^controlled shutdown is incomplete: (.*)/.exec(text)?.[1] ?? []);
}

/** Stops a broker, and checks that the controller has moved its leaderships before it closed. */
async function handOver(cluster: ClusterSimulation, id: number, limitMs: number): Promise<void> {
  await stopWithin(cluster, [id], limitMs);
  assert.deepEqual(failures(cluster), []);
  const isMoved = async () =>
    (await cluster.partitions('t', id === 3 ? 2 : 3)).every(({ leader }) => leader !== id && leader >= 0);
  await cluster.until('other brokers lead', isMoved, 2000);
}

describe('a controlled shutdown', () => {
  it('does not wait for brokers that are stopping too', async () => {
    for (const seed of sweep([1, 2, 3, 4, 5], 2))
      await run((cluster) => stopWithin(cluster, [1, 2, 3], 2000), seed);
  });

  it('warns without waiting if the other replica is offline', () =>
    run(async (cluster) => {
      await cluster.stop(3);
      await stopWithin(cluster, [2], 1000);
      assert.match(failures(cluster).join(), /no other eligible leader/);
    }));

  it('ends within 10 s if ZooKeeper has exited, and the next start does not wait for the old session', () =>
    run(async (cluster) => {
      const { sim } = cluster;
      sim.host('zk').kill();
      await stopWithin(cluster, [1, 2, 3], 10_000);
      assert.deepEqual(failures(cluster), Array(3).fill('ZooKeeper is unreachable'));
      sim.host('zk').restart();
      await cluster.startZooKeeper();
      const beganMs = sim.nowMs;
      await cluster.startBroker(1);
      assert.ok(sim.nowMs - beganMs < 3000, `the start took ${sim.nowMs - beganMs} ms`);
    }));

  for (const outageMs of [0, 30_000]) {
    it(`ends if ZooKeeper has not responded for ${outageMs} ms, whatever the connection timeout`, () =>
      run(
        async (cluster) => {
          cluster.sim.network.partition(['broker-1', 'broker-2', 'broker-3'], ['zk']);
          await cluster.sim.advance(outageMs);
          await stopWithin(cluster, [1, 2, 3], 20_000);
        },
        1,
        { 'zookeeper.connection.timeout.ms': '120000' },
      ));
  }

  it('ends after 20 s if the controller does not respond', () =>
    run(async (cluster) => {
      cluster.sim.network.partition(['broker-1'], ['broker-2']);
      await stopWithin(cluster, [2], 21_000);
      assert.match(failures(cluster).join(), /within 20000 ms/);
    }));

  for (const id of [1, 2]) {
    it(`moves the leaderships of broker ${id} after a short ZooKeeper outage`, () =>
      run(async (cluster) => {
        cluster.sim.host('zk').kill();
        const stopped = handOver(cluster, id, 8000);
        await cluster.sim.advance(3500);
        cluster.sim.host('zk').restart();
        await cluster.startZooKeeper();
        await stopped;
      }));
  }

  it('asks the next controller if the first one does not respond', () =>
    run(async (cluster) => {
      await cluster.startBroker(4);
      await cluster.createTopic('u', [[4, 3]]);
      cluster.sim.network.partition(['broker-1'], ['zk', 'broker-2', 'broker-3', 'broker-4']);
      await handOver(cluster, 4, 17_000);
    }));

  it('waits for a running follower that is not in sync yet', () =>
    run(async (cluster) => {
      await cluster.stop(3);
      cluster.sim.network.partition(['broker-2'], ['broker-3']);
      await cluster.startBroker(3);
      const stopped = handOver(cluster, 2, 11_000);
      await cluster.sim.advance(2000);
      cluster.sim.network.heal();
      await stopped;
    }));

  it('moves the leaderships of many partitions', () =>
    run(async (cluster) => {
      await cluster.createTopic('wide', Array(sweepSize(500, 100)).fill([2, 3]));
      await handOver(cluster, 2, 10_000);
    }));
});
