import assert from 'node:assert/strict';
import {
  type AclBinding,
  type Admin,
  type ClusterOptions,
  createAdmin,
  createConsumer,
  createProducer,
  createShareConsumer,
  type DelegationToken,
  isKafkaError,
  stringSerde,
} from '../../../src/clients/kafka/index.ts';
import { until } from '../../../tools/until.ts';
import type { User } from '../../support/security/listener-users.ts';

type GroupKind = 'classic' | 'consumer' | 'share';

interface WorkloadOptions {
  readonly replicationFactor: number;
  /** Each group is named after its kind. */
  readonly groups: readonly GroupKind[];
  /** With ACLs, SCRAM users and a delegation token. `broker` must be a super user. */
  readonly isSecured: boolean;
  readonly connectAs: (user: User) => ClusterOptions;
}

const TOPICS = ['orders', 'prices', 'ledger'] as const;
const PARTITIONS = 3;
const RECORDS = 30;
const CAROL = { mechanism: 'scram-sha-512', username: 'carol', password: 'secret-of-carol' } as const;

function acl(principal: string, rule: Partial<AclBinding>): AclBinding {
  const base = { resourceType: 'TOPIC', resourceName: '*', patternType: 'LITERAL', host: '*' } as const;
  return { principal, operation: 'ALL', permissionType: 'ALLOW', ...base, ...rule };
}

/** Clients that use a cluster in rounds, and check in each round that they continue where the last one ended. */
export class Workload {
  private readonly options: WorkloadOptions;
  /** The committed values that the groups have not read yet. */
  private unread: string[] = [];
  private readonly topics: string[] = [...TOPICS];
  private readonly producerIds = new Set<bigint>();
  private token: DelegationToken | undefined;
  private batches = 0;
  /** The number of committed records. */
  written = 0;

  constructor(options: WorkloadOptions) {
    this.options = options;
  }

  /** Creates the topics, configs, quotas and credentials, and runs the first round. */
  async prepare(): Promise<void> {
    const { replicationFactor, groups, isSecured, connectAs } = this.options;
    await using admin = createAdmin(connectAs('broker'));
    const size = { partitions: PARTITIONS, replicationFactor };
    await admin.createTopics([
      { name: 'orders', configs: { 'retention.ms': '864000000' }, ...size },
      { name: 'prices', configs: { 'cleanup.policy': 'compact' }, ...size },
      { name: 'ledger', ...size },
    ]);
    await set(admin, 'BROKER', '', { 'message.max.bytes': '2000000' });
    await set(admin, 'BROKER', '0', { 'log.cleaner.backoff.ms': '20000' });
    if (groups.includes('share')) {
      const config = { 'share.auto.offset.reset': 'earliest', 'share.isolation.level': 'read_committed' };
      await set(admin, 'GROUP', 'share', config);
    }
    await admin.alterClientQuotas([
      { entity: { user: 'alice' }, quotas: { producer_byte_rate: 50_000_000, request_percentage: 750.5 } },
      { entity: { user: 'CN=Zoë,O=a+b/c', 'client-id': null }, quotas: { consumer_byte_rate: 1024 } },
      { entity: { 'client-id': 'batch jobs' }, quotas: { consumer_byte_rate: 2048 } },
      { entity: { ip: '127.0.0.2' }, quotas: { connection_creation_rate: 10 } },
    ]);
    if (isSecured) await this.secure(admin);
    await this.round();
  }

  /** Writes, reads in every group exactly what is unread, and leaves new unread records for the next round. */
  async round(): Promise<void> {
    await this.settled();
    if (this.options.isSecured) await this.checkAccess();
    await this.write();
    const expected = this.unread.sort();
    this.unread = [];
    await Promise.all(
      this.options.groups.map(async (kind) => {
        const values = await (kind === 'share' ? this.acquire(expected) : this.consume(kind, expected));
        assert.deepEqual(values.sort(), expected, `the ${kind} group continues at its offsets`);
      }),
    );
    await this.write();
  }

  /** Changes metadata of each kind, so that the next conversion reads more than the last one wrote. */
  async changeMetadata(): Promise<void> {
    const { replicationFactor, isSecured, connectAs } = this.options;
    await using admin = createAdmin(connectAs('broker'));
    await admin.createTopics(
      ['added', 'removed'].map((name) => ({ name, partitions: 2, replicationFactor })),
    );
    this.topics.push('added');
    await this.settled();
    await admin.deleteTopics(['removed']);
    await admin.createPartitions([{ topic: 'added', totalCount: 4 }]);
    await set(admin, 'TOPIC', 'orders', { 'retention.ms': '1728000000', 'compression.type': 'gzip' });
    await admin.alterClientQuotas([{ entity: { user: 'alice' }, quotas: { request_percentage: null } }]);
    if (!isSecured) return;
    await admin.deleteAcls([{ principal: 'User:dave' }]);
    await admin.createAcls([acl('User:erin', { operation: 'READ' })]);
    await admin.alterUserScramCredentials([{ user: 'bob', mechanism: 'SCRAM-SHA-256', remove: true }]);
  }

  /**
   * Waits until every partition has all replicas in sync and its preferred leader. The controller would otherwise move
   * leaders during a round, and a new leader redelivers the records that a share group has acquired.
   */
  async settled(): Promise<void> {
    await using admin = createAdmin(this.options.connectAs('broker'));
    const isSettled = async (): Promise<boolean> => {
      const topics = await admin.listTopics({ includeInternal: true });
      const partitions = [...topics.values()].flatMap((topic) => topic.partitions);
      const isInSync =
        this.topics.every((name) => topics.has(name)) &&
        partitions.every(({ leader, isr, replicas }) => leader >= 0 && isr.length === replicas.length);
      if (!isInSync) return false;
      if (partitions.every(({ leader, replicas }) => leader === replicas[0])) return true;
      // The next check shows whether the election has succeeded.
      await admin.electLeaders('PREFERRED').settled();
      return false;
    };
    await until('all replicas are in sync, and the preferred ones lead', isSettled, {
      withinMs: 90_000,
      everyMs: 250,
    });
  }

  private async secure(admin: Admin): Promise<void> {
    await admin.createAcls([
      ...(['TOPIC', 'GROUP', 'TRANSACTIONAL_ID'] as const).map((resourceType) =>
        acl('User:alice', { resourceType }),
      ),
      acl('User:bob', {}),
      acl('User:bob', { resourceName: 'ord', patternType: 'PREFIXED', permissionType: 'DENY' }),
      acl('User:carol', { resourceName: 'prices', operation: 'DESCRIBE', host: '127.0.0.1' }),
      acl('User:dave', { resourceType: 'CLUSTER', resourceName: 'kafka-cluster', operation: 'DESCRIBE' }),
    ]);
    const { username: user, password } = CAROL;
    await admin.alterUserScramCredentials([{ user, password, mechanism: 'SCRAM-SHA-512', iterations: 5000 }]);
    await using alice = createAdmin(this.options.connectAs('alice'));
    this.token = await alice.createDelegationToken({ renewers: ['User:bob'] });
  }

  private async checkAccess(): Promise<void> {
    assert.ok(this.token);
    const { connectAs } = this.options;
    const [username, password] = [this.token.tokenId, this.token.hmac.toString('base64')];
    const byToken = { mechanism: 'scram-sha-256', username, password, tokenAuth: true } as const;
    for (const [who, options, expected] of [
      ['bob', connectAs('bob'), 'prices,ledger'],
      ['carol', { ...connectAs('bob'), sasl: CAROL }, 'prices'],
      ["alice's token", { ...connectAs('bob'), sasl: byToken }, 'orders,prices,ledger'],
    ] as const) {
      // Brokers learn of new credentials and ACLs asynchronously.
      await until(`${who} sees ${expected}`, async () => {
        await using admin = createAdmin(options);
        try {
          const topics = await admin.listTopics();
          return TOPICS.filter((name) => topics.has(name)).join() === expected;
        } catch (error) {
          if (this.batches === 0 && isKafkaError(error, 'SASL_AUTHENTICATION_FAILED')) return false;
          throw error;
        }
      });
    }
  }

  private async write(): Promise<void> {
    const connection = this.options.connectAs('alice');
    const batch = this.batches++;
    const records = (topic: string, label = topic) =>
      Array.from({ length: RECORDS }, (_, i) => {
        return { topic, partition: i % PARTITIONS, key: `key-${i}`, value: `${label} ${batch}.${i}` };
      });
    const [plain, committed] = [[...records('orders'), ...records('prices')], records('ledger')];
    await using producer = createProducer(connection);
    await producer.sendMany(plain);
    await using transactional = createProducer({ transactionalId: 'billing', ...connection });
    await transactional.initTransactions();
    const aborted = transactional.transaction(async () => {
      await transactional.sendMany(records('ledger', 'aborted'));
      throw new Error('abort');
    });
    await assert.rejects(aborted, { message: 'abort' });
    await transactional.transaction(() => transactional.sendMany(committed));
    this.unread.push(...[...plain, ...committed].map(({ value }) => value));
    this.written += plain.length + committed.length;
    await using admin = createAdmin(connection);
    const [producers = []] = (await admin.describeProducers([{ topic: 'orders', partition: 0 }])).values();
    const added = producers.filter(({ producerId }) => !this.producerIds.has(producerId));
    assert.equal(added.length, 1, 'a new producer gets an id that was never used');
    for (const { producerId } of added) this.producerIds.add(producerId);
  }

  private async consume(
    groupProtocol: 'classic' | 'consumer',
    expected: readonly string[],
  ): Promise<string[]> {
    await using consumer = createConsumer({
      groupId: groupProtocol,
      groupProtocol,
      autoOffsetReset: 'earliest',
      enableAutoCommit: false,
      isolationLevel: 'read_committed',
      valueDeserializer: stringSerde,
      ...this.options.connectAs('alice'),
    });
    consumer.subscribe([...TOPICS]);
    return await readAndCommit(groupProtocol, consumer, expected);
  }

  private async acquire(expected: readonly string[]): Promise<string[]> {
    const connection = this.options.connectAs('alice');
    await using consumer = createShareConsumer({
      groupId: 'share',
      valueDeserializer: stringSerde,
      ...connection,
    });
    consumer.subscribe([...TOPICS]);
    return await readAndCommit('share', consumer, expected);
  }
}

interface Reader {
  poll(options: { timeoutMs: number }): Promise<readonly { readonly value: string | null }[]>;
  commit(): Promise<unknown>;
}

/** Returns everything that arrives until all expected values have arrived. */
async function readAndCommit(
  kind: GroupKind,
  reader: Reader,
  expected: readonly string[],
): Promise<string[]> {
  const values: string[] = [];
  await until(`the ${kind} group reads ${expected.length} records`, async () => {
    for (const { value } of await reader.poll({ timeoutMs: 200 })) values.push(`${value}`);
    return expected.every((value) => values.includes(value));
  });
  await reader.commit();
  return values;
}

async function set(
  admin: Admin,
  type: 'BROKER' | 'GROUP' | 'TOPIC',
  name: string,
  config: Readonly<Record<string, string>>,
): Promise<void> {
  const changes = Object.entries(config).map(([name, value]) => ({ name, value, operation: 'SET' as const }));
  await admin.incrementalAlterConfigs([{ type, name, changes }]);
}
