import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ArgValues } from '../../../src/cli/argparse/parse-args.ts';
import { diagnose } from '../../../src/cli/doctor/diagnose.ts';
import { findHanging } from '../../../src/cli/kafka/hanging-transactions.ts';
import type { Refuse } from '../../../src/cli/kafka/refusal.ts';
import { resetApplication } from '../../../src/cli/subcommands/streams.ts';
import { reasonToKeep } from '../../../src/clients/kafka/admin/service-topics.ts';
import { reasonForUnlistedGroups } from '../../../src/clients/kafka/admin/unlisted-groups.ts';
import { readCluster } from '../../../src/migration/verify/read-cluster.ts';
import { confirmGuess } from '../../../src/streams/assignment/application-topics.ts';
import { coordinatorPartition } from '../../../src/wire/kafka/coordinator-partition.ts';
import { overwriteDurably } from '../../support/damage-block.ts';
import { DoctorCluster } from '../../support/doctor/cluster.ts';
import { subcommandContext } from '../../support/subcommand-context.ts';

/** Restarts broker 2 with a wrong checksum in the partition's first batch. */
async function damage(cluster: DoctorCluster, partition: string) {
  await cluster.stop(2);
  const file = cluster.host(2).disk.tree.file(`/kafka/${partition}/${'0'.repeat(20)}.log`);
  assert.ok(file);
  overwriteDurably(file, 70, Buffer.from('damage'));
  await cluster.startBroker(2);
  await cluster.sim.advance(2000);
}

/** By default, only broker 2 has the transaction log. A running producer has a transaction open in `orders`. */
function withTransaction(test: (cluster: DoctorCluster) => Promise<void>, replicas = [[2]]) {
  const cluster = new DoctorCluster({
    settings: {
      'transaction.state.log.min.isr': '1',
      'transaction.state.log.num.partitions': `${replicas.length}`,
    },
  });
  return cluster.run(2, async () => {
    await cluster.createTopic('orders', [[1]]);
    await cluster.createTopic('__transaction_state', replicas, { 'cleanup.policy': 'compact' });
    const producer = await cluster.transactionalProducer('billing');
    await producer.beginTransaction();
    await producer.send({ topic: 'orders', value: 'v' });
    await cluster.sim.advance(100);
    await test(cluster);
  });
}

function runFindHanging(cluster: DoctorCluster, admin = cluster.admin()) {
  const values = { number: () => undefined, text: () => 'orders', has: () => false, required: () => '0' };
  const refuse = (message: string) => new Error(message);
  const { clock } = cluster.sim.host('operator').env;
  return findHanging(admin, values as unknown as ArgValues, refuse as unknown as Refuse, clock);
}

describe('while a partition of the transaction log cannot be loaded', () => {
  const cause = /broker 2 could not load a partition of __transaction_state/;

  it('listTransactions and find-hanging fail at once, and describeTransactions does not call the id unknown', () =>
    withTransaction(async (cluster) => {
      await damage(cluster, '__transaction_state-0');
      const { clock } = cluster.sim.host('operator').env;
      const startMs = clock.monotonicMs();
      const admin = cluster.admin();
      await assert.rejects(async () => admin.listTransactions(), { code: 'NOT_COORDINATOR', message: cause });
      await assert.rejects(runFindHanging(cluster), cause);
      assert.ok(clock.monotonicMs() - startMs < 1000);
      await assert.rejects(async () => admin.describeTransactions(['billing'], { timeoutMs: 1000 }), {
        code: 'NOT_COORDINATOR',
      });
    }));

  it('doctor reports the damage, says that it cannot check transactions, and advises no abort', () =>
    withTransaction(async (cluster) => {
      await damage(cluster, '__transaction_state-0');
      const findings = await diagnose(cluster.sim.host('doctor').env, { kafka: cluster.client });
      const text = findings.map((one) => `${one.verdict} ${one.message} ${one.remedy}`).join('\n');
      assert.match(text, /^problem broker 2: records are damaged in \/kafka\/__transaction_state-0/m);
      assert.match(text, /^unknown cannot check for hanging transactions: .*could not load/m);
      assert.doesNotMatch(text, /abort/);
    }));
});

it('find-hanging fails while a partition of the transaction log has no leader', () =>
  withTransaction(async (cluster) => {
    await cluster.stop(2);
    await cluster.sim.advance(1000);
    await assert.rejects(runFindHanging(cluster), /__transaction_state-0 has no leader/);
  }));

it('find-hanging works while a partition of the transaction log has no leader, if all producers are listed', (t) =>
  withTransaction(
    async (cluster) => {
      await cluster.stop(2);
      await cluster.sim.advance(1000);
      const printed = t.mock.method(console, 'log', () => undefined);
      await runFindHanging(cluster);
      assert.equal(printed.mock.callCount(), 1, 'only the headings are printed');
    },
    [0, 1].map((index) => [index === coordinatorPartition('billing', 2) ? 1 : 2]),
  ));

it('find-hanging reports a producer that no coordinator lists, also if broker 0 is a coordinator', (t) =>
  withTransaction(async (cluster) => {
    await cluster.startBroker(0);
    const admin = cluster.admin();
    await admin.alterPartitionReassignments([{ topic: '__transaction_state', partition: 0, replicas: [0] }]);
    await cluster.sim.advance(3000);
    assert.equal((await cluster.partitions('__transaction_state'))[0]?.leader, 0);
    t.mock.method(admin, 'listTransactions', async () => []);
    const printed = t.mock.method(console, 'log', () => undefined);
    await runFindHanging(cluster, admin);
    assert.deepEqual(
      printed.mock.calls.map(({ arguments: [row] }) => row.split(/\s/)[0]),
      ['Topic', 'orders'],
    );
  }));

describe('a group that is missing from the list', () => {
  const CHANGELOG = 'shop-eu-totals-changelog';
  const partition = coordinatorPartition('shop-eu', 3);

  /** Only broker 2 has the offsets of `shop-eu`. Broker 1 has those of `shop`. */
  function withGroups(test: (cluster: DoctorCluster) => Promise<void>) {
    const cluster = new DoctorCluster({ settings: { 'offsets.topic.num.partitions': '3' } });
    return cluster.run(2, async () => {
      assert.notEqual(coordinatorPartition('shop', 3), partition);
      const replicas = [0, 1, 2].map((index) => [index === partition ? 2 : 1]);
      await cluster.createTopic('__consumer_offsets', replicas, { 'cleanup.policy': 'compact' });
      await cluster.createTopic(CHANGELOG, [[1]]);
      await cluster.createTopic('orders', [[1]]);
      for (const group of ['shop', 'shop-eu'])
        await cluster
          .admin()
          .alterConsumerGroupOffsets(group, [{ topic: 'orders', partition: 0, offset: 0 }]);
      await test(cluster);
    });
  }

  it('is not suspected while all partitions of the offsets topic are served', () =>
    withGroups(async (cluster) => {
      assert.equal(await reasonForUnlistedGroups(cluster.admin()), undefined);
      assert.equal((await cluster.admin().listGroups()).length, 2);
    }));

  it('does not prevent the reset of an application that has no topics to delete', () =>
    withGroups(async (cluster) => {
      await cluster.stop(2);
      await cluster.sim.advance(1000);
      await assert.doesNotReject(confirmGuess(cluster.admin(), []));
    }));

  it('is not suspected if broker 0 serves its partition', () =>
    withGroups(async (cluster) => {
      await cluster.startBroker(0);
      await cluster
        .admin()
        .alterPartitionReassignments([{ topic: '__consumer_offsets', partition, replicas: [0] }]);
      await cluster.sim.advance(3000);
      assert.equal((await cluster.partitions('__consumer_offsets'))[partition]?.leader, 0);
      assert.equal(await reasonForUnlistedGroups(cluster.admin()), undefined);
    }));

  async function expectNoDeletion(cluster: DoctorCluster, cause: RegExp): Promise<void> {
    const { env } = cluster.sim.host('operator');
    const admin = cluster.admin();
    const context = subcommandContext(env, { bootstrapServer: 'broker-1:9092' }, ['shop']);
    await assert.rejects(resetApplication(context), cause);
    assert.ok((await admin.listTopics()).has(CHANGELOG));
    const surroundings = { env, admin, registryUrls: [], signal: context.signal };
    assert.match(`${await reasonToKeep('connect-offsets', 'connect', surroundings).catch(String)}`, cause);
  }

  it('permits no deletion, and is noted by migrate verify, if its partition is offline', () =>
    withGroups(async (cluster) => {
      await cluster.stop(2);
      await cluster.sim.advance(1000);
      const cause = `__consumer_offsets-${partition} has no leader`;
      assert.deepEqual(
        (await cluster.admin().listGroups()).map(({ groupId }) => groupId),
        ['shop'],
      );
      await expectNoDeletion(cluster, new RegExp(`because ${cause}`));
      const { unread } = await readCluster(cluster.admin());
      assert.ok(unread.some(({ section, reason }) => section === 'group offset' && reason.startsWith(cause)));
    }));

  it('fails the list of its broker at once, and permits no deletion, if its partition is damaged', () =>
    withGroups(async (cluster) => {
      await damage(cluster, `__consumer_offsets-${partition}`);
      const cause = /broker 2 could not load a partition of __consumer_offsets/;
      const startMs = cluster.sim.nowMs;
      const lists = await cluster.admin().listGroups().settled();
      assert.ok(cluster.sim.nowMs - startMs < 1000);
      assert.match(String(lists.get(2)), cause);
      assert.match(JSON.stringify(lists.get(1)), /"shop"/);
      assert.match(`${await reasonForUnlistedGroups(cluster.admin())}`, /broker 2 has not loaded/);
      await expectNoDeletion(cluster, cause);
    }));
});
