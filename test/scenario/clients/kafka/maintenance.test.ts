import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkDeletions } from '../../../../src/cli/doctor/deletions.ts';
import { checkPartitions } from '../../../../src/cli/doctor/partitions.ts';
import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import {
  type JobProgress,
  JobRun,
  type JobRunOptions,
} from '../../../../src/clients/kafka/maintenance/job-run.ts';
import { type Job, planJob } from '../../../../src/clients/kafka/maintenance/plan.ts';
import { readLayout } from '../../../../src/clients/kafka/maintenance/read-layout.ts';
import { waitUntilSafeToStop } from '../../../../src/clients/kafka/maintenance/safe-to-stop.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';

const bootstrapServers = 'broker-1:9092';
const DRAIN: Job = { kind: 'drain', brokers: [2] };
const SLOW = { throttleBytesPerSecond: 1000 };

/** Three brokers, of which the third is empty. */
class World {
  readonly warnings: string[] = [];
  readonly progress: JobProgress[] = [];
  readonly cluster: ClusterSimulation;
  readonly admin: Admin;

  constructor(cluster: ClusterSimulation) {
    this.cluster = cluster;
    this.admin = new Admin(this.env, { bootstrapServers });
  }

  static run(test: (world: World) => Promise<void>): Promise<void> {
    return new ClusterSimulation(1, { 'replica.fetch.max.bytes': '20000' }).run(3, async (cluster) => {
      await cluster.createTopic('orders', [
        [1, 2],
        [2, 1],
        [1, 2],
      ]);
      const world = new World(cluster);
      await using _admin = world.admin;
      await using producer = new Producer(world.env, { bootstrapServers });
      for (let index = 0; index < 60; index++) {
        await producer.send({ topic: 'orders', partition: index % 3, value: Buffer.alloc(10_000) });
      }
      await test(world);
    });
  }

  get env() {
    return this.cluster.sim.host('client').env;
  }

  async execute(job: Job, options: Partial<JobRunOptions> = {}, admin = this.admin): Promise<void> {
    const layout = await readLayout(admin);
    await new JobRun(this.env, admin, {
      concurrency: 2,
      signal: new AbortController().signal,
      onProgress: (progress) => this.progress.push(progress),
      onWarning: (text) => this.warnings.push(text),
      ...options,
    }).execute(job, layout, await planJob(this.env.timers, layout, job, new AbortController().signal));
  }

  async throttles(): Promise<string[]> {
    await this.cluster.sim.advance(500);
    const brokers = [...this.cluster.brokers.keys()].map((id) => ({
      type: 'BROKER' as const,
      name: `${id}`,
    }));
    const described = await this.admin.describeConfigs([{ type: 'TOPIC', name: 'orders' }, ...brokers]);
    return [...described.values()]
      .flatMap(({ name: owner, entries }) =>
        entries
          .filter(({ name, isDefault }) => name.includes('.throttled.') && !isDefault)
          .map(({ name, value }) => `${owner} ${name}=${value}`),
      )
      .sort();
  }

  async setUserThrottles(): Promise<string[]> {
    const set = (name: string, value: string) => [{ name, value, operation: 'SET' as const }];
    await this.admin.incrementalAlterConfigs([
      { type: 'TOPIC', name: 'orders', changes: set('leader.replication.throttled.replicas', '0:1') },
      { type: 'BROKER', name: '1', changes: set('follower.replication.throttled.rate', '777777') },
    ]);
    const throttles = await this.throttles();
    assert.equal(throttles.length, 2);
    return throttles;
  }

  async replicas(): Promise<string[]> {
    return (await this.cluster.partitions('orders')).map(({ replicas }) => replicas.toSorted().join(''));
  }

  async idleWarnings(): Promise<string[]> {
    const findings = await checkPartitions(this.admin, [1, 2, 3]);
    return findings.filter(({ check }) => check === 'brokers').map(({ message }) => message);
  }

  async obstacles(id: number, maxWaitMs: number, allowUnavailable = false): Promise<string[]> {
    const options = {
      maxWaitMs,
      allowUnavailable,
      signal: new AbortController().signal,
      onWaiting: () => {},
    };
    return (await waitUntilSafeToStop(this.env, this.admin, id, options)).map(({ reason }) => reason);
  }
}

describe('a job that moves replicas', () => {
  it("throttles the copies, reports progress, and leaves only the user's throttles", () =>
    World.run(async (world) => {
      const own = await world.setUserThrottles();
      const startMs = world.cluster.sim.nowMs;
      await world.execute(DRAIN, { throttleBytesPerSecond: 20_000 });
      assert.ok(world.cluster.sim.nowMs - startMs > 15_000, '600 kB at 20 kB/s');
      assert.ok((world.progress[0]?.remainingBytesInFlight ?? 0) > 0);
      assert.deepEqual(await world.replicas(), ['13', '13', '13']);
      assert.deepEqual(await world.throttles(), own);
      assert.match(world.warnings.join('\n'), /^broker 1 keeps its own follower.*=777777[^\n]*$/);
    }));

  it('cancels its moves and removes the throttle when it is interrupted', () =>
    World.run(async (world) => {
      const interrupt = new AbortController();
      const options = { ...SLOW, signal: interrupt.signal, onProgress: () => interrupt.abort() };
      await assert.rejects(world.execute(DRAIN, options), { name: 'AbortError' });
      assert.deepEqual(await world.throttles(), []);
      assert.deepEqual(await world.replicas(), ['12', '12', '12']);
      await world.execute(DRAIN);
      assert.deepEqual(await world.replicas(), ['13', '13', '13']);
    }));

  for (const [name, options] of [
    ['another', { throttleBytesPerSecond: 1e9 }],
    ['no', {}],
  ] as const) {
    it(`is finished after a crash by a run with ${name} throttle, which removes the old one`, () =>
      World.run(async (world) => {
        const own = await world.setUserThrottles();
        const lost = new Admin(world.env, { bootstrapServers });
        await assert.rejects(world.execute(DRAIN, { ...SLOW, onProgress: () => void lost.close() }, lost));
        assert.equal((await world.admin.listPartitionReassignments()).size, 2);
        assert.ok((await world.throttles()).length > own.length);
        assert.ok((await world.obstacles(3, 0)).includes('it is being reassigned'));
        await world.execute(DRAIN, options);
        assert.deepEqual(await world.replicas(), ['13', '13', '13']);
        assert.deepEqual(await world.throttles(), own);
      }));
  }

  it("leaves another job's throttle and moves alone, also when it is interrupted or has a throttle", () =>
    World.run(async (world) => {
      await world.cluster.createTopic('other', [[1]]);
      const factor = (factor: number): Job => ({
        kind: 'set-replication-factor',
        topics: ['other'],
        factor,
        excluded: [2],
      });
      const drain = world.execute(DRAIN, { throttleBytesPerSecond: 10_000, concurrency: 1 });
      const throttles = await world.throttles();
      assert.ok(throttles.length > 0);
      await assert.rejects(world.execute(factor(2), SLOW), /another job has set a throttle/);
      const interrupt = new AbortController();
      const options = { ...SLOW, signal: interrupt.signal, onProgress: () => interrupt.abort() };
      await assert.rejects(world.execute(factor(1), options), { name: 'AbortError' });
      await world.execute(factor(2));
      assert.deepEqual(await world.throttles(), throttles);
      await drain;
      assert.deepEqual(await world.replicas(), ['13', '13', '13']);
      assert.deepEqual(await world.throttles(), []);
    }));

  for (const continues of [true, false]) {
    it(`${continues ? 'keeps' : 'removes'} the throttle of an idle job that starts ${continues ? 'more' : 'no'} moves`, () =>
      World.run(async (world) => {
        const { admin, cluster } = world;
        const lost = new Admin(world.env, { bootstrapServers });
        const options = { throttleBytesPerSecond: 20_000, onProgress: () => void lost.close() };
        await assert.rejects(world.execute(DRAIN, options, lost));
        await cluster.until(
          'the moves end',
          async () => (await admin.listPartitionReassignments()).size === 0,
        );
        const second = world.execute({ kind: 'set-replication-factor', topics: ['orders'], factor: 2 });
        const throttles = await world.throttles();
        assert.ok(throttles.length > 0);
        if (continues)
          await admin.alterPartitionReassignments([{ topic: 'orders', partition: 2, replicas: [1, 3] }]);
        await second;
        assert.deepEqual(await world.throttles(), continues ? throttles : []);
      }));
  }

  it('drains a broker that is offline', () =>
    World.run(async (world) => {
      await world.cluster.stop(2);
      await world.cluster.sim.advance(1000);
      await world.execute(DRAIN, { throttleBytesPerSecond: 1e9 });
      assert.deepEqual(await world.replicas(), ['13', '13', '13']);
      assert.deepEqual(await world.throttles(), []);
    }));

  it('drains an offline broker that reassignments in progress are waiting for', () =>
    World.run(async (world) => {
      await world.cluster.stop(2);
      await world.cluster.sim.advance(1000);
      await world.admin.alterPartitionReassignments(
        [0, 1].map((partition) => ({ topic: 'orders', partition, replicas: [3, 2] })),
      );
      await world.execute(DRAIN, {
        onProgress: ({ offlineBrokers }) => assert.deepEqual(offlineBrokers, []),
      });
      assert.deepEqual(await world.replicas(), ['13', '13', '13']);
    }));

  it('frees the name of a deleted topic by draining its offline broker, whose old records never return', () =>
    World.run(async (world) => {
      const { admin, cluster } = world;
      await cluster.stop(2);
      await cluster.sim.advance(1000);
      await admin.deleteTopics(['orders']);
      await assert.rejects(async () => admin.createTopics([{ name: 'orders' }]), /broker drain 2/);
      const [finding] = await checkDeletions(admin);
      assert.equal(finding?.message, 'the deletion of orders waits for offline brokers: 2');
      await world.execute(DRAIN);
      assert.deepEqual(await checkDeletions(admin), []);
      await cluster.startBroker(2);
      await cluster.createTopic('orders', [[2, 1]]);
      await using producer = new Producer(world.env, { bootstrapServers });
      assert.equal(Number((await producer.send({ topic: 'orders', value: Buffer.alloc(1) })).offset), 0);
    }));

  it('completes a deletion only when all its offline brokers are drained, also under a new controller', () =>
    World.run(async (world) => {
      const { admin, cluster } = world;
      for (const id of [4, 5]) await cluster.startBroker(id);
      await cluster.createTopic('old', [
        [4, 5],
        [3, 4],
      ]);
      for (const id of [4, 5]) await cluster.stop(id);
      await admin.deleteTopics(['old']);
      await cluster.stop(1);
      await cluster.startBroker(1);
      await cluster.sim.advance(2000);
      await world.execute({ kind: 'drain', brokers: [4] });
      assert.match(world.warnings.join(), /old still waits.*broker drain 4 5/);
      assert.equal((await checkDeletions(admin)).length, 1);
      await world.execute({ kind: 'drain', brokers: [4, 5] });
      await cluster.createTopic('old', [[1]]);
    }));

  it('fails if someone else cancels a move', () =>
    World.run(async (world) => {
      const cancellations = [0, 1, 2].map((partition) => ({ topic: 'orders', partition, replicas: null }));
      const onProgress = () => void world.admin.alterPartitionReassignments(cancellations).settled();
      await assert.rejects(world.execute(DRAIN, { ...SLOW, concurrency: 3, onProgress }), /was canceled/);
      assert.deepEqual(await world.throttles(), []);
    }));

  it("resolves doctor's warnings about brokers without replicas or leaderships", () =>
    World.run(async (world) => {
      assert.deepEqual(await world.idleWarnings(), ['broker 3 has no replicas']);
      await world.execute({ kind: 'set-replication-factor', topics: ['orders'], factor: 3 });
      assert.deepEqual(await world.idleWarnings(), ['broker 3 leads no partition']);
      await world.execute({ kind: 'rebalance', leadersOnly: true });
      assert.deepEqual(await world.idleWarnings(), []);
    }));
});

describe('waiting until a broker is safe to stop', () => {
  it('lasts until the other replicas are in sync', () =>
    World.run(async (world) => {
      await world.cluster.stop(2);
      assert.deepEqual(await world.obstacles(1, 3000), Array(3).fill('its replica on broker 2 is offline'));
      assert.deepEqual(await world.obstacles(3, 0), []);
      const waiting = world.obstacles(1, 60_000);
      await world.cluster.startBroker(2);
      assert.deepEqual(await waiting, []);
      for (const { isr } of await world.cluster.partitions('orders')) assert.equal(isr.length, 2);
    }));

  it('does not count on a crashed broker that is still in the ISR', () =>
    World.run(async (world) => {
      await world.cluster.startBroker(4, { 'zookeeper.session.timeout.ms': '10000' });
      await world.cluster.createTopic('shared', [[3, 4]]);
      world.cluster.kill(4);
      assert.deepEqual(await world.obstacles(2, 0), []);
      assert.deepEqual(await world.obstacles(3, 0), ['its replica on broker 4 does not respond']);
    }));

  it('fails immediately for partitions with too few replicas, unless their outage is accepted', () =>
    World.run(async (world) => {
      await world.cluster.createTopic('single', [[1]]);
      await world.cluster.createTopic('strict', [[1, 2]], { 'min.insync.replicas': '2' });
      const startMs = world.cluster.sim.nowMs;
      assert.deepEqual(await world.obstacles(1, 60_000), [
        'it has no other replica',
        'it has 2 replicas and min.insync.replicas=2',
      ]);
      assert.ok(world.cluster.sim.nowMs - startMs < 1000);
      assert.deepEqual(await world.obstacles(1, 0, true), []);
    }));
});
