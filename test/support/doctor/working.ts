import assert from 'node:assert/strict';
import { sweep } from '../seeds.ts';
import { type ClusterLayout, type DoctorCluster, WITH_ACLS } from './cluster.ts';

/** A situation in which clients work. */
interface WorkingCluster extends ClusterLayout {
  readonly name: string;
  /** `doctor` runs repeatedly during this, and once afterwards. */
  change(cluster: DoctorCluster): Promise<unknown>;
  /** The problems that report reduced redundancy. */
  readonly allowed?: RegExp;
}

/** Keeps a transaction with yesterday's timestamps open for a while. */
async function importSlowly(cluster: DoctorCluster): Promise<void> {
  const producer = await cluster.transactionalProducer('import');
  await producer.transaction(async () => {
    await producer.send({ topic: 'orders', value: 'order', timestamp: cluster.sim.epochMs - 86_400_000 });
    await cluster.sim.advance(1500);
  });
}

export const WORKING: readonly WorkingCluster[] = [
  { name: 'a transaction is open', change: importSlowly },
  {
    name: 'transactions commit',
    async change(cluster) {
      const producer = await cluster.transactionalProducer('busy');
      for (const endMs = cluster.sim.nowMs + 1500; cluster.sim.nowMs < endMs; )
        await producer.transaction(() => producer.send({ topic: 'orders', value: 'order' }));
    },
  },
  {
    name: 'topics and groups are created and deleted',
    async change(cluster) {
      const admin = cluster.admin();
      for (let round = 0; round < 15; round++) {
        const name = `test-${round}`;
        await admin.createTopics([{ name, partitions: 2 }]);
        await admin.alterConsumerGroupOffsets(name, [{ topic: name, partition: 0, offset: 0 }]);
        await cluster.sim.advance(100);
        await admin.deleteGroups([name]);
        await admin.deleteTopics([name]);
      }
    },
  },
  { name: 'the brokers advertise IPv6 addresses', isIpv6: true, change: (cluster) => cluster.clientsWork() },
  {
    name: 'ACLs hide the cluster, the groups and a running transaction from the user',
    settings: WITH_ACLS,
    async change(cluster) {
      await cluster.hide('CLUSTER', 'kafka-cluster');
      await cluster.hide('GROUP', '*');
      await cluster.hide('TRANSACTIONAL_ID', '*');
      await importSlowly(cluster);
    },
  },
  { name: 'a new cluster gets its first clients', change: (cluster) => cluster.clientsWork() },
  { name: 'a broker starts for the first time', change: (cluster) => cluster.startBroker(4) },
  {
    name: 'the brokers restart one after another',
    async change(cluster) {
      cluster.client.bootstrapServers = 'broker-1:9092,broker-2:9092,broker-3:9092';
      assert.ok(await cluster.clientsWork());
      for (const id of sweep([1, 2, 3])) {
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
