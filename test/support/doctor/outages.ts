import assert from 'node:assert/strict';
import { parseAdminConfig } from '../../../src/clients/kafka/node-config.ts';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { keyedBatch } from '../kafka/compaction.ts';
import { removeTree } from '../kafka/lose-log.ts';
import { Produce } from '../kafka/pairs.ts';
import { ALICE, PASSWORD, PLAIN_LOGIN } from '../security/client-bed.ts';
import { Pki } from '../security/pki.ts';
import { type ClusterLayout, type DoctorCluster, ZOOKEEPER } from './cluster.ts';

/** A situation in which clients cannot work. */
export interface Outage extends ClusterLayout {
  readonly name: string;
  /** Whether `npm test` runs it. Each check that can report a problem has one such outage. */
  readonly isQuick?: true;
  arrange?(cluster: DoctorCluster): unknown;
  /** The message of the first problem. It names the cause and the server, unless `symptomOnly` is set. */
  readonly first: RegExp;
  /** `doctor` cannot tell the cause from others. This matches it among those that the remedy lists. */
  readonly symptomOnly?: RegExp;
}

const ENSEMBLE = ['zk1', 'zk2', 'zk3'];
const CLIENTS = ['application', 'doctor'];
const ON_BROKER_2 = { replicas: [[2]] };
const MIN_ISR_2 = { replicas: [[1, 2]], settings: { 'min.insync.replicas': '2' } };
const SMALL_TRANSACTION_LOG = {
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
};

function fillDisk(cluster: DoctorCluster, id: number): void {
  const { disk } = cluster.host(id);
  disk.faults.capacityBytes = disk.usedBytes() + 20_000;
}

async function stopOnlyReplica(cluster: DoctorCluster, topic: string): Promise<void> {
  await cluster.createTopic(topic, [[2]]);
  assert.ok(await cluster.clientsWork());
  await cluster.stop(2);
}

/** Opens a transaction in `orders-0` without telling a coordinator. */
export async function writeUnregistered(
  cluster: DoctorCluster,
  leader: number,
  producerId: bigint,
): Promise<void> {
  const records = keyedBatch({
    records: [['key', 'value']],
    timestamp: cluster.sim.epochMs,
    producerId,
    baseSequence: 0,
    transactional: true,
  });
  const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
  await cluster.ask(leader, Produce, 9, { transactionalId: 'lost', acks: -1, timeoutMs: 2000, topicData });
}

/** Moves the clients to a second listener. */
async function addListener(
  cluster: DoctorCluster,
  protocol: string,
  settingsOf: (id: number) => Record<string, string>,
): Promise<void> {
  for (const id of [1, 2, 3]) {
    const listeners = `PLAINTEXT://broker-${id}:9092,${protocol}://broker-${id}:9093`;
    await cluster.restart(id, { listeners, ...settingsOf(id) });
  }
  cluster.client = { bootstrapServers: 'broker-1:9093' };
}

async function useTls(
  cluster: DoctorCluster,
  faulty: number,
  fault: { validForMs?: number; hosts?: string[] },
): Promise<void> {
  const pki = new Pki(cluster.sim.host('authority').env);
  await addListener(cluster, 'SSL', (id) =>
    pki.inlineProperties(
      pki.issue({ subject: 'CN=broker', hosts: [`broker-${id}`], ...(id === faulty && fault) }),
    ),
  );
  const properties = {
    'bootstrap.servers': 'broker-1:9093',
    'security.protocol': 'SSL',
    ...pki.inlineProperties(),
  };
  cluster.client = parseAdminConfig(new Map(Object.entries(properties))).options;
}

export const OUTAGES: readonly Outage[] = [
  {
    name: 'the controller has lost ZooKeeper and still serves clients',
    isQuick: true,
    replicas: [[1]],
    arrange: ({ sim }) => sim.network.partition(['broker-1'], ENSEMBLE),
    first: /^broker 1 has left the cluster/,
  },
  {
    name: 'a transaction hangs',
    isQuick: true,
    ...ON_BROKER_2,
    settings: { 'transaction.partition.verification.enable': 'false' },
    arrange: (cluster) => writeUnregistered(cluster, 2, 7777n),
    first: /^broker 2: a hanging transaction blocks .* orders-0 at offset 0/,
  },
  {
    name: 'ZooKeeper has no quorum when a leader fails',
    isQuick: true,
    arrange(cluster) {
      cluster.ensemble.kill(2, 3);
      cluster.kill(2);
    },
    first: /^ZooKeeper at zk1.* has no quorum/,
  },
  {
    name: 'ZooKeeper stops before the first group exists',
    arrange: ({ ensemble }) => ensemble.kill(1, 2, 3),
    first: /^ZooKeeper at zk1.* has no quorum/,
  },
  {
    name: 'all servers are paused',
    arrange({ sim }) {
      for (const name of [...ENSEMBLE, 'broker-1', 'broker-2', 'broker-3']) sim.host(name).suspend();
    },
    first: /^no broker responds: .*broker-1:9092/,
    symptomOnly: /paused/,
  },
  {
    name: 'all brokers have lost ZooKeeper',
    arrange: ({ sim }) => sim.network.partition(['broker-1', 'broker-2', 'broker-3'], ENSEMBLE),
    first: /^broker 1 is not registered in ZooKeeper/,
  },
  {
    name: 'another broker has lost ZooKeeper and still serves clients',
    ...ON_BROKER_2,
    arrange(cluster) {
      cluster.client.bootstrapServers = 'broker-2:9092';
      cluster.sim.network.partition(['broker-2'], ENSEMBLE);
    },
    first: /^broker 2 has left the cluster/,
  },
  {
    name: 'the controller cannot connect to the leader of a new topic',
    async arrange(cluster) {
      cluster.sim.network.partition(['broker-1'], ['broker-2']);
      cluster.topic = 'returns';
      await cluster.createTopic('returns', [[2]]);
    },
    first: /^broker 2 gets no updates from a controller.*returns-0/,
  },
  {
    name: 'the controller cannot connect to a restarted broker',
    ...ON_BROKER_2,
    async arrange(cluster) {
      await cluster.stop(2);
      cluster.sim.network.partition(['broker-1'], ['broker-2']);
      void cluster.startBroker(2);
    },
    first: /^broker 2 gets no updates from a controller, and has no metadata/,
  },
  {
    name: 'there is no controller',
    isQuick: true,
    async arrange({ sim }) {
      const client = await ZooKeeperClient.connect(sim.host('operator').env, { connectString: ZOOKEEPER });
      await client.setData('/controller', Buffer.from('{"version":1,"brokerid":9,"timestamp":"0"}'));
    },
    first: /^there is no controller: .* broker 9/,
  },
  {
    name: 'the offsets topic has no leader',
    arrange: (cluster) => stopOnlyReplica(cluster, '__consumer_offsets'),
    first: /^broker 2 is offline/,
  },
  {
    name: 'the transaction log has no leader',
    arrange: (cluster) => stopOnlyReplica(cluster, '__transaction_state'),
    first: /^broker 2 is offline/,
  },
  {
    name: 'the offsets topic needs more brokers',
    isQuick: true,
    brokers: 1,
    settings: SMALL_TRANSACTION_LOG,
    first: /__consumer_offsets needs 3 replicas/,
  },
  {
    name: 'the transaction log is configured for more brokers',
    settings: { 'transaction.state.log.replication.factor': '4' },
    first: /__transaction_state needs 4 replicas/,
  },
  {
    name: 'a stopped follower leaves too few in-sync replicas',
    ...MIN_ISR_2,
    arrange: (cluster) => cluster.stop(2),
    first: /^broker 2 is offline/,
  },
  {
    name: 'a follower cannot reach its leader',
    isQuick: true,
    ...MIN_ISR_2,
    replicas: [[2, 3]],
    arrange: ({ sim }) => sim.network.partition(['broker-2'], ['broker-3']),
    first: /^broker 3 is running, but is not in sync with the leader on broker 2/,
  },
  {
    name: 'the only replica is killed',
    ...ON_BROKER_2,
    arrange: (cluster) => cluster.kill(2),
    first: /^broker 2 is offline/,
  },
  {
    name: 'the bootstrap server is stopped',
    isQuick: true,
    arrange: (cluster) => cluster.stop(1),
    first: /^bootstrap server broker-1:9092: .*ECONNREFUSED/,
  },
  {
    name: 'a firewall drops the packets from clients to one of their bootstrap servers',
    arrange({ sim, client }) {
      client.bootstrapServers = 'broker-1:9092,broker-2:9092';
      sim.network.partition(CLIENTS, ['broker-2']);
    },
    first: /^bootstrap server broker-2:9092: .*ETIMEDOUT/,
  },
  {
    name: 'the name server does not respond',
    arrange({ sim }) {
      sim.network.dns = { delayMs: 60_000 };
    },
    first: /DNS lookup of broker-1 timed out/,
  },
  {
    name: 'a broker advertises an unknown name',
    ...ON_BROKER_2,
    arrange: (cluster) => cluster.restart(2, { 'advertised.listeners': 'PLAINTEXT://kafka.invalid:9092' }),
    first: /^broker 2, advertised as kafka.invalid:9092: cannot resolve/,
  },
  {
    name: 'a broker advertises the wrong port',
    isQuick: true,
    ...ON_BROKER_2,
    arrange: (cluster) => cluster.restart(2, { 'advertised.listeners': 'PLAINTEXT://broker-2:19092' }),
    first: /^broker 2, advertised as broker-2:19092: cannot connect/,
  },
  {
    name: "a broker is at its connection limit for the clients' addresses",
    ...ON_BROKER_2,
    arrange: (cluster) =>
      cluster.restart(2, {
        'max.connections.per.ip.overrides': CLIENTS.map(
          (name) => `${cluster.sim.host(name).address}:0`,
        ).join(),
      }),
    first: /^broker 2: broker-2:9092 accepts connections but does not respond/,
    symptomOnly: /max.connections.per.ip/,
  },
  {
    name: 'the disk of the only replica is full',
    isQuick: true,
    ...ON_BROKER_2,
    arrange: (cluster) => fillDisk(cluster, 2),
    first: /^broker 2: .*free/,
  },
  {
    name: 'a full follower leaves too few in-sync replicas',
    ...MIN_ISR_2,
    arrange: (cluster) => fillDisk(cluster, 2),
    first: /^broker 2: .*free/,
  },
  {
    name: 'one of two disks fails',
    isQuick: true,
    ...ON_BROKER_2,
    settings: { 'log.dirs': '/first,/second' },
    arrange: (cluster) => cluster.host(2).disk.faults.brokenDirectories.add('/first'),
    first: /^broker 2: log directory \/first is offline/,
  },
  {
    name: 'the last in-sync replica has lost its files',
    isQuick: true,
    replicas: [[2, 3]],
    async arrange(cluster) {
      assert.ok(await cluster.clientsWork());
      for (const id of [3, 2]) await cluster.stop(id);
      removeTree(cluster.host(2).disk, '/kafka');
      for (const id of [2, 3]) await cluster.startBroker(id);
    },
    first: /^orders-0 has no leader: .* on broker 2 may have lost records/,
  },
  {
    name: "the bootstrap server's certificate has expired",
    isQuick: true,
    arrange: (cluster) => useTls(cluster, 1, { validForMs: 1000 }),
    first: /^broker-1:9093: .*expired/,
  },
  {
    name: "another broker's certificate has expired",
    ...ON_BROKER_2,
    arrange: (cluster) => useTls(cluster, 2, { validForMs: 1000 }),
    first: /^broker 2: .*expired/,
  },
  {
    name: 'a certificate is for another host',
    ...ON_BROKER_2,
    arrange: (cluster) => useTls(cluster, 2, { hosts: ['elsewhere.invalid'] }),
    first: /^broker 2: .*elsewhere.invalid/,
  },
  {
    name: 'one broker has another password',
    ...ON_BROKER_2,
    async arrange(cluster) {
      await addListener(cluster, 'SASL_PLAINTEXT', (id) => ({
        'sasl.enabled.mechanisms': 'PLAIN',
        'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${PLAIN_LOGIN} user_alice="${id === 2 ? 'old' : PASSWORD}";`,
      }));
      cluster.client.sasl = ALICE;
    },
    first: /^broker 2: .*Invalid username or password/,
  },
];
