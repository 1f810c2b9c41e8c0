import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { runWithDeadline } from '../../../src/cli/doctor/deadline.ts';
import { isProblem, summaryOf } from '../../../src/cli/doctor/finding.ts';
import { unlistedGroupsWarning } from '../../../src/clients/kafka/admin/unlisted-groups.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { DoctorCluster, WITH_ACLS } from '../../support/doctor/cluster.ts';
import { OUTAGES, writeUnregistered } from '../../support/doctor/outages.ts';
import { doctor, examine, run } from '../../support/doctor/run.ts';
import { WORKING } from '../../support/doctor/working.ts';
import { RUNS_ALL_SEEDS, sweepSize } from '../../support/seeds.ts';

const ONE_BROKER = {
  brokers: 1,
  settings: {
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'transaction.partition.verification.enable': 'false',
  },
};

/** Holds the next request of an API until `change` is complete. */
function beforeNext(cluster: DoctorCluster, api: number, change: () => PromiseLike<unknown>) {
  const once = mock.fn(change);
  cluster.interceptors.push(async (_request, { apiKey }, next) => {
    if (apiKey === api && once.mock.callCount() === 0) {
      await once();
      await cluster.sim.advance(200);
    }
    return next();
  });
  return once.mock;
}

describe('when clients cannot work, the first problem of doctor says why', () => {
  for (const outage of OUTAGES.filter(({ isQuick }) => isQuick || RUNS_ALL_SEEDS)) {
    it(outage.name, () =>
      run(outage, async (cluster) => {
        await outage.arrange?.(cluster);
        await cluster.sim.advance(8000);
        assert.equal(await cluster.clientsWork(), false, 'the clients work');
        const [full, brokersOnly] = await Promise.all([
          doctor(cluster),
          examine(cluster, { withZooKeeper: false }),
        ]);
        const first = full.find(isProblem);
        assert.match(first?.message ?? 'nothing is wrong', outage.first);
        if (outage.symptomOnly) assert.match(first?.remedy ?? '', outage.symptomOnly);
        assert.ok(brokersOnly.some(isProblem), 'nothing is wrong without --zookeeper');
      }),
    );
  }
});

describe('when clients work, doctor reports no problem except reduced redundancy', () => {
  for (const situation of WORKING) {
    it(situation.name, () =>
      run(situation, async (cluster) => {
        const runs = [examine(cluster)];
        const timer = cluster.sim
          .host('doctor')
          .env.timers.every(sweepSize(700, 1400), () => runs.push(examine(cluster)));
        await situation.change(cluster);
        timer.cancel();
        const problems = (await Promise.all(runs))
          .flat()
          .filter((finding) => isProblem(finding) || /abort|unclean|reset/.test(finding.remedy ?? ''));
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

describe('doctor advises aborting a transaction only if it certainly hangs', () => {
  it('a transaction that commits between the requests is not reported', () =>
    run(ONE_BROKER, async (cluster) => {
      const producer = await cluster.transactionalProducer('busy');
      producer.beginTransaction();
      await producer.send({ topic: 'orders', value: 'order' });
      const commit = beforeNext(cluster, ApiKey.ListTransactions, () => producer.commitTransaction());
      assert.equal(summaryOf(await doctor(cluster)), 'nothing is wrong');
      assert.equal(commit.callCount(), 1);
    }));

  it("another producer's transaction at the same offset of a recreated topic is not reported", () =>
    run(ONE_BROKER, async (cluster) => {
      await writeUnregistered(cluster, 1, 7777n);
      const producer = await cluster.transactionalProducer('next');
      const recreation = beforeNext(cluster, ApiKey.ListTransactions, async () => {
        await cluster.admin().deleteTopics(['orders']);
        await cluster.sim.advance(500);
        await cluster.createTopic('orders', [[1]]);
        producer.beginTransaction();
        await producer.send({ topic: 'orders', value: 'order' });
      });
      assert.equal(summaryOf(await examine(cluster)), 'nothing is wrong');
      assert.equal(recreation.callCount(), 1);
    }));

  it('with ACLs, it is reported only if a coordinator lists its producer', () =>
    run({ brokers: 1, settings: { ...ONE_BROKER.settings, ...WITH_ACLS } }, async (cluster) => {
      await cluster.transactionalProducer('lost');
      const [listed] = await cluster.admin().listTransactions();
      assert.ok(listed);
      await writeUnregistered(cluster, 1, listed.producerId);
      assert.match(
        (await doctor(cluster)).find(isProblem)?.remedy ?? '',
        /--max-transaction-timeout 0, and discard its records .* abort --topic orders --partition 0 --start-offset 0$/,
      );
      await cluster.hide('TRANSACTIONAL_ID', 'lost');
      assert.equal(summaryOf(await doctor(cluster)), 'nothing is wrong');
    }));
});

it('doctor finishes in time when two checks each retry a deleted topic', () =>
  run(ONE_BROKER, async (cluster) => {
    await cluster.createTopic('returns', [[1]]);
    const admin = cluster.admin();
    const first = beforeNext(cluster, ApiKey.ListOffsets, () => admin.deleteTopics(['orders']));
    const second = beforeNext(cluster, ApiKey.DescribeProducers, () => admin.deleteTopics(['returns']));
    assert.deepEqual((await examine(cluster)).filter(isProblem), []);
    assert.deepEqual([first.callCount(), second.callCount()], [1, 1]);
  }));

it('doctor and the group list request no missing internal topic by name, because Kafka 2.7 would create it', () =>
  run(ONE_BROKER, async (cluster) => {
    const requested = new Set<string>();
    cluster.interceptors.push((request, { apiKey }, next) => {
      if (apiKey === ApiKey.Metadata)
        for (const { name } of (request as { topics: { name: string }[] | null }).topics ?? [])
          requested.add(name);
      return next();
    });
    await doctor(cluster);
    assert.equal(await unlistedGroupsWarning(cluster.admin(), {}), undefined);
    assert.deepEqual([...requested], ['orders']);
  }));

it('the group list does not fail when the metadata for its warning times out', () =>
  run(ONE_BROKER, async (cluster) => {
    cluster.kill(1);
    assert.equal(await unlistedGroupsWarning(cluster.admin(), { timeoutMs: 100 }), undefined);
  }));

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
        ...WITH_ACLS,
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

it("doctor keeps the reverse lookups that verify the names in ZooKeeper's certificates", async () => {
  const { env } = new DoctorCluster({}).sim.host('doctor');
  const net = { ...env.net, reverse: async () => 'zk1' };
  await runWithDeadline({ ...env, net }, 1000, async (limited) => {
    assert.equal(await limited.net.reverse?.('127.0.0.1'), 'zk1');
  });
});
