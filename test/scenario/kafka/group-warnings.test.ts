import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkGroups } from '../../../src/cli/doctor/groups.ts';
import { describeGroups } from '../../../src/cli/subcommands/describe-group.ts';
import { listGroups } from '../../../src/cli/subcommands/group.ts';
import { Output } from '../../../src/cli/subcommands/output.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

const SETTINGS = { 'offsets.topic.num.partitions': '2', 'offsets.topic.replication.factor': '1' };
const SERVER = 'broker-1:9092';

function withCluster(body: (cluster: ClusterSimulation, admin: Admin) => Promise<void>) {
  const cluster = new ClusterSimulation(1, SETTINGS);
  return cluster.run(2, async () => {
    await cluster.createTopic('orders', [[1]]);
    await using admin = new Admin(cluster.sim.host('admin').env, { bootstrapServers: SERVER });
    await body(cluster, admin);
  });
}

const at = (offset: number) => [{ topic: 'orders', partition: 0, offset }];

test('doctor warns of a committed offset beyond the end of the log, but not of one at the end', () =>
  withCluster(async (_, admin) => {
    await admin.alterConsumerGroupOffsets('current', at(0));
    assert.deepEqual(await checkGroups(admin), []);
    await admin.alterConsumerGroupOffsets('ahead', at(1));
    const [finding] = await checkGroups(admin);
    assert.equal(finding?.verdict, 'warning');
    assert.match(finding.message, /beyond the end of the log: ahead in orders-0$/);
  }));

test('group list warns only while a partition of the offsets topic is offline', () =>
  withCluster(async (cluster, admin) => {
    const warnings = async () => {
      const lines: string[] = [];
      const out = { isTerminal: false, write: () => true };
      const err = { isTerminal: false, write: (text: unknown) => lines.push(String(text)) > 0 };
      const output = new Output({ json: false, out, err, environment: {} });
      const { env } = cluster.sim.host('admin');
      const { signal } = new AbortController();
      assert.equal(
        await listGroups({ env, output, flags: { bootstrapServer: SERVER }, args: [], signal }),
        0,
      );
      return lines.join('');
    };
    assert.equal(await warnings(), '');
    await admin.alterConsumerGroupOffsets('readers', at(0));
    assert.equal(await warnings(), '');
    await cluster.stop(2);
    await cluster.sim.advance(1000);
    assert.match(await warnings(), /1 of the 2 partitions of __consumer_offsets have no leader/);
  }));

test('group describe names a member as idle if only other members have partitions', () =>
  withCluster(async (cluster) => {
    const { env } = cluster.sim.host('app');
    const join = (groupId: string, clientId: string) =>
      new Consumer(env, { bootstrapServers: SERVER, groupId, clientId });
    await using first = join('readers', 'first');
    await using second = join('readers', 'second');
    await using unassigned = join('others', 'unassigned');
    first.subscribe(['orders']);
    second.subscribe(['orders']);
    unassigned.subscribe(/missing/);
    await Promise.all([first, second, unassigned].map((consumer) => consumer.poll({ timeoutMs: 15_000 })));
    const lines: string[] = [];
    const out = { isTerminal: false, write: () => true };
    const err = { isTerminal: false, write: (text: unknown) => lines.push(String(text)) > 0 };
    const output = new Output({ json: false, out, err, environment: {} });
    const { signal } = new AbortController();
    const args = ['readers', 'others'];
    assert.equal(await describeGroups({ env, output, flags: { bootstrapServer: SERVER }, args, signal }), 0);
    assert.match(lines.join(''), /^warning: member second-\S+ \(\S+\) of group readers is idle: .*\n$/);
  }));
