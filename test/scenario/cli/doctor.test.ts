import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runWithDeadline } from '../../../src/cli/doctor/deadline.ts';
import { diagnose } from '../../../src/cli/doctor/diagnose.ts';
import { type Finding, isProblem, summaryOf } from '../../../src/cli/doctor/finding.ts';
import { comparedTopics } from '../../../src/cli/doctor/metadata.ts';
import type { ClusterMetadata } from '../../../src/clients/kafka/cluster/cluster-metadata.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { type ClusterLayout, DoctorCluster, ZOOKEEPER } from '../../support/doctor/cluster.ts';
import { OUTAGES } from '../../support/doctor/outages.ts';
import { sweep } from '../../support/seeds.ts';

function run(layout: ClusterLayout, test: (cluster: DoctorCluster) => Promise<void>): Promise<void> {
  return new DoctorCluster(layout).run(layout.brokers ?? 3, async (cluster) => {
    const ids = [...cluster.brokers.keys()];
    const replicas = layout.replicas ?? ids.map((leader) => [leader, ...ids.filter((id) => id !== leader)]);
    await cluster.createTopic('orders', replicas);
    await cluster.sim.advance(500);
    await test(cluster);
  });
}

/** Any problem among the findings makes the command exit with 1. */
async function doctor({ sim, client }: DoctorCluster, { withZooKeeper = true } = {}): Promise<Finding[]> {
  const startMs = sim.nowMs;
  const zookeeper = withZooKeeper ? { connectString: ZOOKEEPER, security: {}, probeClock: false } : undefined;
  const findings = await diagnose(sim.host('doctor').env, { kafka: client, zookeeper });
  assert.ok(sim.nowMs - startMs < 18_000, `doctor took ${sim.nowMs - startMs} ms`);
  return findings;
}

describe('when clients cannot work, the first problem of doctor says why', () => {
  for (const outage of sweep(OUTAGES, 3)) {
    it(outage.name, () =>
      run(outage, async (cluster) => {
        await outage.arrange?.(cluster);
        await cluster.sim.advance(8000);
        assert.equal(await cluster.clientsWork(), false, 'the clients work');
        const [full, brokersOnly] = await Promise.all([
          doctor(cluster),
          doctor(cluster, { withZooKeeper: false }),
        ]);
        const first = full.find(isProblem);
        assert.match(first?.message ?? 'nothing is wrong', outage.first);
        if (outage.symptomOnly) assert.match(first?.remedy ?? '', outage.symptomOnly);
        assert.ok(brokersOnly.some(isProblem), 'nothing is wrong without --zookeeper');
      }),
    );
  }
});

interface WorkingCluster extends ClusterLayout {
  readonly name: string;
  /** `doctor` runs repeatedly during this, and once afterwards. */
  change(cluster: DoctorCluster): Promise<unknown>;
  /** The problems that report reduced redundancy. */
  readonly allowed?: RegExp;
}

const WORKING: readonly WorkingCluster[] = [
  {
    name: 'a transaction is open',
    async change({ sim, client }) {
      const producer = new Producer(sim.host('operator').env, { ...client, transactionalId: 'slow' });
      await producer.initTransactions();
      await producer.transaction(async () => {
        await producer.send({ topic: 'orders', value: 'order' });
        await sim.advance(1500);
      });
    },
  },
  { name: 'a new cluster gets its first clients', change: (cluster) => cluster.clientsWork() },
  { name: 'a broker starts for the first time', change: (cluster) => cluster.startBroker(4) },
  {
    name: 'the brokers restart one after another',
    async change(cluster) {
      cluster.client.bootstrapServers = 'broker-1:9092,broker-2:9092,broker-3:9092';
      assert.ok(await cluster.clientsWork());
      for (const id of [1, 2, 3]) {
        await cluster.stop(id);
        assert.ok(await cluster.clientsWork());
        await cluster.startBroker(id);
        await cluster.sim.advance(6000);
      }
    },
    allowed: /ECONNREFUSED|^broker \d is offline|are under-replicated/,
  },
  {
    name: 'a partition is reassigned',
    replicas: [[1, 2]],
    async change(cluster) {
      await cluster
        .admin()
        .alterPartitionReassignments([{ topic: 'orders', partition: 0, replicas: [3, 2] }]);
      await cluster.sim.advance(3000);
    },
    allowed: /are under-replicated/,
  },
  {
    name: 'a broker gets an update from the controller one second late',
    async change(cluster) {
      cluster.sim.network.partition(['broker-1'], ['broker-2']);
      await cluster.createTopic('returns', [[1]]);
      await cluster.sim.advance(1000);
      cluster.sim.network.heal();
    },
  },
];

describe('when clients work, doctor reports no problem except reduced redundancy', () => {
  for (const situation of sweep(WORKING)) {
    it(situation.name, () =>
      run(situation, async (cluster) => {
        const runs = [doctor(cluster)];
        const timer = cluster.sim.host('doctor').env.timers.every(700, () => runs.push(doctor(cluster)));
        await situation.change(cluster);
        timer.cancel();
        const problems = (await Promise.all(runs)).flat().filter(isProblem);
        assert.deepEqual(
          problems.filter(({ message }) => !situation.allowed?.test(message)),
          [],
        );
        assert.ok(await cluster.clientsWork());
        assert.deepEqual((await doctor(cluster)).filter(isProblem), []);
      }),
    );
  }
});

it('doctor creates no internal topic, and only warns if the default transaction log needs more brokers', () =>
  run({ brokers: 1, settings: { 'offsets.topic.replication.factor': '1' } }, async (cluster) => {
    const findings = await doctor(cluster);
    assert.deepEqual(
      (await cluster.metadata(1)).topics.map(({ name }) => name),
      ['orders'],
    );
    assert.equal(await cluster.clientsWork(), false);
    assert.deepEqual(findings.filter(isProblem), []);
    assert.match(
      findings.find(({ verdict }) => verdict === 'warning')?.message ?? '',
      /^transactions cannot be used/,
    );
    assert.equal(summaryOf(findings), 'transactions cannot be used, 1 warning');
  }));

for (const [enabled, summary] of [
  ['true', 'automatic topic creation cannot be used, 1 warning'],
  ['false', 'nothing is wrong'],
] as const) {
  const settings = { 'default.replication.factor': '4', 'auto.create.topics.enable': enabled };
  it(`doctor warns of a high default.replication.factor only with auto-creation (${enabled})`, () =>
    run({ settings }, async (cluster) => {
      assert.equal(summaryOf(await doctor(cluster)), summary);
    }));
}

it('doctor only warns of a topic with fewer replicas than min.insync.replicas', () =>
  run({ replicas: [[1]], settings: { 'min.insync.replicas': '2' } }, async (cluster) => {
    assert.ok(await cluster.clientsWork());
    const findings = await doctor(cluster);
    assert.deepEqual(findings.filter(isProblem), []);
    assert.ok(findings.some(({ message }) => message.endsWith('than min.insync.replicas: orders')));
  }));

it('doctor reports its findings so far at the deadline', () =>
  run({ brokers: 1 }, async (cluster) => {
    cluster.sim.network.setLink('doctor', 'broker-1', { minDelayMs: 900, maxDelayMs: 900 });
    const findings = await doctor(cluster);
    assert.match(findings[0]?.message ?? '', /is reachable/);
    assert.equal(
      findings.findLast(isProblem)?.message,
      'the checks of the brokers did not finish within 17 s',
    );
  }));

it('doctor reports no problem about an offsets topic that ACLs hide', () =>
  run(
    {
      brokers: 1,
      settings: {
        'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
        'allow.everyone.if.no.acl.found': 'true',
        'offsets.topic.replication.factor': '3',
      },
    },
    async (cluster) => {
      await cluster.createTopic('__consumer_offsets', [[1]]);
      await cluster.admin().createAcls([
        {
          resourceType: 'TOPIC',
          resourceName: '__',
          patternType: 'PREFIXED',
          principal: 'User:operator',
          host: '*',
          operation: 'ALL',
          permissionType: 'ALLOW',
        },
      ]);
      await cluster.sim.advance(500);
      assert.deepEqual(
        (await cluster.metadata(1)).topics.map(({ name }) => name),
        ['orders'],
      );
      assert.deepEqual((await doctor(cluster)).filter(isProblem), []);
    },
  ));

it('doctor compares only some topics of a large cluster', () => {
  const topics = new Map(['a', 'b', 'c'].map((name) => [name, { name, partitions: { length: 1000 } }]));
  const withBrokers = (size: number) =>
    comparedTopics({ brokers: { size }, topics } as unknown as ClusterMetadata);
  assert.deepEqual([0, 3, 50].map(withBrokers), [null, null, ['a', 'b']]);
});

it("doctor keeps the reverse lookups that verify the names in ZooKeeper's certificates", async () => {
  const { env } = new DoctorCluster({}).sim.host('doctor');
  const net = { ...env.net, reverse: async () => 'zk1' };
  await runWithDeadline({ ...env, net }, 1000, async (limited) => {
    assert.equal(await limited.net.reverse?.('127.0.0.1'), 'zk1');
  });
});
