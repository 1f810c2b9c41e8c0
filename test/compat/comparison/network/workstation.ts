import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import type * as Clients from '../../../../src/clients/kafka/index.ts';
import type * as ZooKeeper from '../../../../src/clients/zookeeper/index.ts';
import { until } from '../../../../tools/until.ts';
import { repositoryPath } from '../../../support/paths.ts';
import { addressList, type Deployment, fullName, SASL_USER, ZOOKEEPER_PORT } from './configuration.ts';
import { CLIENTS, PARTITIONS } from './traffic.ts';

// The bundles load several times faster than the modules.
const load = createRequire(repositoryPath('package.json'));
const { createAdmin, createConsumer, KafkaError }: typeof Clients = load('streamkeeper/clients');
const zookeeper: typeof ZooKeeper = load('streamkeeper/zookeeper-client');

const TOPICS = [
  ...['__consumer_offsets', '__transaction_state'].map((name) => ({
    name,
    assignments: [[3, 1, 2]],
    configs: { 'cleanup.policy': 'compact' },
  })),
  ...CLIENTS.map((name) => ({
    name,
    assignments: [
      [1, 2, 3],
      [2, 3, 1],
      [3, 1, 2],
    ],
  })),
];

/** The administrator's view of the cluster. Each call opens its own connections, so that no earlier event affects it. */
export class Workstation {
  private readonly security: { ssl?: { ca: string; cert: string; key: string } };

  constructor({ setup, certificates }: Deployment) {
    const pem = (name: string): string => readFileSync(`${certificates}/${name}.pem`, 'utf8');
    this.security =
      setup === 'plaintext' ? {} : { ssl: { ca: pem('ca'), cert: pem('admin'), key: pem('admin') } };
  }

  async zooKeeperServes(hosts: readonly { name: string }[]): Promise<boolean> {
    const { ssl } = this.security;
    for (const { name } of hosts) {
      const target = { host: name, port: ZOOKEEPER_PORT };
      const socket = ssl === undefined ? connect(target) : connectTls({ ...target, ...ssl });
      socket.setTimeout(5000, () => socket.destroy()).write('srvr');
      if (!(await text(socket).catch(String)).includes('Mode: ')) return false;
    }
    return true;
  }

  /** Whether this many brokers respond, and one is the controller. */
  async hasBrokers(count: number): Promise<boolean> {
    await using admin = this.admin();
    try {
      const { brokers, controllerId } = await admin.describeCluster();
      return controllerId >= 0 && brokers.length === count && (await admin.apiVersions()).size === count;
    } catch (error) {
      if (error instanceof KafkaError && error.retriable) return false;
      throw error;
    }
  }

  async authorizeClients(): Promise<void> {
    if (this.security.ssl === undefined) return;
    await using admin = this.admin();
    const { username: user, password } = SASL_USER;
    await admin.alterUserScramCredentials([{ user, password, mechanism: 'SCRAM-SHA-512', iterations: 4096 }]);
    const all = {
      resourceName: '*',
      patternType: 'LITERAL',
      host: '*',
      operation: 'ALL',
      permissionType: 'ALLOW',
    } as const;
    await admin.createAcls(
      (['TOPIC', 'GROUP', 'TRANSACTIONAL_ID'] as const).flatMap((resourceType) =>
        ['User:CN=app', `User:${user}`].map((principal) => ({ ...all, resourceType, principal })),
      ),
    );
  }

  async createTopics(): Promise<void> {
    await using admin = this.admin();
    await admin.createTopics(TOPICS);
  }

  /** Asks ZooKeeper, because a broker that was cut off can still report the ISRs from before the cut. */
  async allReplicasAreInSync(): Promise<boolean> {
    try {
      await using client = await zookeeper.connectZooKeeper({
        connectString: `${addressList(ZOOKEEPER_PORT)}/kafka`,
        ...this.security,
      });
      for (const { name, assignments } of TOPICS) {
        for (const [partition, replicas] of assignments.entries()) {
          const { data } = await client.getData(`/brokers/topics/${name}/partitions/${partition}/state`);
          if (JSON.parse(String(data)).isr.length < replicas.length) return false;
        }
      }
      return true;
    } catch (error) {
      if (zookeeper.isZooKeeperError(error, 'CONNECTIONLOSS')) return false;
      throw error;
    }
  }

  /** All committed records, as `CLIENT PARTITION VALUE`. */
  async readLogs(): Promise<string[]> {
    await using consumer = createConsumer({
      // No event affects this host, so its metadata is current.
      bootstrapServers: `${fullName('two')}:9093`,
      ...this.security,
      autoOffsetReset: 'earliest',
      isolationLevel: 'read_committed',
    });
    const partitions = CLIENTS.flatMap((topic) => PARTITIONS.map((partition) => ({ topic, partition })));
    consumer.assign(partitions);
    const records: string[] = [];
    for (const { offset, ...each } of await consumer.endOffsets(partitions)) {
      await until(`${each.topic}-${each.partition} is read to its end`, async () => {
        if ((await consumer.position(each)) >= offset) return true;
        for (const { topic, partition, value } of await consumer.poll({ timeoutMs: 500 }))
          records.push(`${topic} ${partition} ${value}`);
        return false;
      });
    }
    return records;
  }

  private admin(): Clients.Admin {
    return createAdmin({ bootstrapServers: `${fullName('three')}:9093`, ...this.security });
  }
}
