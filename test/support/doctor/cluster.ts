import { completesWithin } from '../../../src/base/within.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import type { ClusterOptions } from '../../../src/clients/kafka/cluster/cluster-options.ts';
import { KafkaError } from '../../../src/clients/kafka/common/kafka-error.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { ClusterSimulation } from '../kafka/cluster-simulation.ts';
import { sweepSize } from '../seeds.ts';
import { ZkEnsemble } from '../zookeeper/zk-ensemble.ts';
// The broker loads these lazily, and virtual time does not wait for files.
import '../../../src/kafka/authentication/secured-listeners.ts';
import '../../../src/security/tls/principal-mapper.ts';
import '../../../src/security/tls/read-stores.ts';

export const ZOOKEEPER = 'zk1:2181,zk2:2181,zk3:2181';
const CLIENT_LIMIT_MS = sweepSize(20_000, 8000);

export const WITH_ACLS = {
  'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};

export interface ClusterLayout {
  /** Default 3. Broker 1 is the controller. */
  readonly brokers?: number;
  /** Whether the brokers have and advertise IPv6 addresses. */
  readonly isIpv6?: boolean;
  readonly settings?: Readonly<Record<string, string>>;
  /** The replicas of each partition of `orders`. By default, each broker leads one partition and follows the others. */
  readonly replicas?: readonly (readonly number[])[];
}

/** Brokers with an ensemble of three servers and the topic `orders`, and the clients that use them. */
export class DoctorCluster extends ClusterSimulation {
  readonly ensemble = new ZkEnsemble({ sim: this.sim });
  /** The connection settings of both the clients and `doctor`. */
  client: ClusterOptions = { bootstrapServers: 'broker-1:9092' };
  topic = 'orders';
  private attempts = 0;
  private readonly isIpv6: boolean;

  constructor({ settings, isIpv6 = false }: ClusterLayout) {
    super(1, {
      'zookeeper.connect': ZOOKEEPER,
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
      'group.initial.rebalance.delay.ms': '0',
      'replica.lag.time.max.ms': '4000',
      'streamkeeper.disk.reserve.bytes': '100000',
      ...settings,
    });
    this.isIpv6 = isIpv6;
    if (isIpv6) this.client.bootstrapServers = '[fd00::1]:9092';
  }

  override startBroker(id: number, settings: Readonly<Record<string, string>> = {}) {
    if (!this.isIpv6) return super.startBroker(id, settings);
    Object.assign(this.host(id), { address: `fd00::${id}` });
    return super.startBroker(id, { listeners: `PLAINTEXT://[fd00::${id}]:9092`, ...settings });
  }

  override async startZooKeeper(): Promise<void> {
    await this.ensemble.startAll();
    await this.ensemble.serving();
  }

  override end(): void {
    for (const name of this.sim.network.hosts.keys())
      if (this.sim.host(name).isUp) this.sim.host(name).kill();
  }

  admin(): Admin {
    return new Admin(this.sim.host('operator').env, this.client);
  }

  /** Denies `doctor` all access to a resource, and allows it to everyone else. Needs {@link WITH_ACLS}. */
  async hide(
    resourceType: 'CLUSTER' | 'TOPIC' | 'GROUP' | 'TRANSACTIONAL_ID',
    resourceName: string,
  ): Promise<void> {
    const acl = {
      resourceType,
      resourceName,
      patternType: 'LITERAL',
      principal: 'User:*',
      operation: 'ALL',
    } as const;
    await this.admin().createAcls([
      { ...acl, host: '*', permissionType: 'ALLOW' },
      { ...acl, host: this.sim.host('doctor').address, permissionType: 'DENY' },
    ]);
    await this.sim.advance(100);
  }

  async transactionalProducer(transactionalId: string): Promise<Producer> {
    const producer = new Producer(this.sim.host('operator').env, { ...this.client, transactionalId });
    await producer.initTransactions();
    return producer;
  }

  /** Does not wait for the end of the start, which some settings prevent. */
  async restart(id: number, settings: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.stop(id);
    await Promise.race([this.startBroker(id, settings), this.sim.advance(5000)]);
  }

  /** Whether new clients can produce to each partition, commit a transaction, and consume it all in a group. */
  async clientsWork(): Promise<boolean> {
    const host = this.sim.host('application');
    const env = host.isUp ? host.env : host.restart();
    const { topic, client } = this;
    const id = `attempt-${this.attempts++}`;
    const work = async (): Promise<void> => {
      const producer = new Producer(env, client);
      const records = (await producer.partitionsFor(topic)).map(({ partition }) => ({
        topic,
        partition,
        value: id,
      }));
      await producer.sendMany(records);
      const transactional = new Producer(env, { ...client, transactionalId: id });
      await transactional.initTransactions();
      await transactional.transaction(() => transactional.sendMany(records));
      const consumer = new Consumer(env, {
        ...client,
        groupId: id,
        autoOffsetReset: 'earliest',
        isolationLevel: 'read_committed',
      });
      consumer.subscribe(topic);
      for (let left = 2 * records.length; left > 0; )
        left -= (await consumer.poll({ timeoutMs: 1000 })).filter(({ value }) => String(value) === id).length;
      await consumer.commit();
    };
    try {
      return await completesWithin(env.timers, CLIENT_LIMIT_MS, work());
    } catch (error) {
      if (error instanceof KafkaError) return false;
      throw error;
    } finally {
      host.kill();
    }
  }
}
