import { Admin } from '../../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { Simulation } from '../../../../src/env/sim/simulation.ts';
import { APACHE_DURABILITY } from '../../../../src/kafka/config/apache-defaults.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  OffsetCommitRequest,
  type OffsetCommitResponse,
} from '../../../../src/wire/kafka/messages/08-offset-commit.ts';
import { SyncGroupRequest } from '../../../../src/wire/kafka/messages/14-sync-group.ts';
import { ApiVersionsRequest } from '../../../../src/wire/kafka/messages/18-api-versions.ts';
import type { Infer } from '../../../../src/wire/kafka/schema/index.ts';
import { ClusterSimulation, type Servers } from '../../../support/kafka/cluster-simulation.ts';
import { keyedBatch } from '../../../support/kafka/compaction.ts';
import { Produce } from '../../../support/kafka/pairs.ts';
import { Gateway } from './gateway.ts';
import { CLIENT_ID, type Place, type Writer } from './libraries.ts';

export const BOOTSTRAP = 1;
export const LEADER = 2;
/** Also the controller, and the follower of the topics. */
export const COORDINATOR = 3;
export const BROKERS = [COORDINATOR, LEADER, BOOTSTRAP];
export const REPLICAS = [LEADER, COORDINATOR];
export const ORDERS: Place = { topic: 'orders', partition: 0 };
export const REFUNDS: Place = { topic: 'refunds', partition: 0 };
export const OFFSETS: Place = { topic: '__consumer_offsets', partition: 0 };
/** A longer wait is reported as this long. */
const MAX_WAIT_MS = 60_000;

const messageValue = (number: number): string => `<message ${number}>`;
const VALUES = /<message \d+>/g;

const SETTINGS = {
  'auto.create.topics.enable': 'false',
  'group.initial.rebalance.delay.ms': '0',
  'log.cleaner.enable': 'false',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
};

/** Three brokers, each with one role for the application. */
export class Site {
  readonly cluster: ClusterSimulation;
  readonly sim: Simulation;
  readonly gateway: Gateway;
  /** The values that a broker has acknowledged for {@link ORDERS}, each with its position in their order. */
  readonly acknowledged = new Map<string, number>();
  private lastMessage = 0;
  /** The number of requests that brokers have received from the application. */
  requests = 0;
  /** The number of SyncGroup requests among them. */
  syncs = 0;
  /** The number of ApiVersions requests among them. Each connection starts with one. */
  handshakes = 0;
  /** The number of commits that a coordinator has accepted. */
  commits = 0;
  /** The end of an outage that the application does not wait for. */
  recovery: Promise<void> | undefined;

  constructor(seed: number, servers: Servers, keepAliveMs: number, hasDefaultFlushing = false) {
    const settings = hasDefaultFlushing ? SETTINGS : { ...SETTINGS, ...APACHE_DURABILITY };
    this.cluster = new ClusterSimulation(seed, settings, servers);
    this.sim = this.cluster.sim;
    this.gateway = new Gateway(this.sim.host(CLIENT_ID).env, keepAliveMs);
    this.cluster.interceptors.push((_request, { apiKey, clientId }, next) => {
      if (clientId === CLIENT_ID) this.requests += 1;
      if (apiKey === SyncGroupRequest.key) this.syncs += 1;
      if (clientId === CLIENT_ID && apiKey === ApiVersionsRequest.key) this.handshakes += 1;
      const response = next();
      if (apiKey === OffsetCommitRequest.key) void this.countCommit(response);
      return response;
    });
  }

  private async countCommit(response: unknown): Promise<void> {
    const [result] = await Promise.allSettled([response as Infer<typeof OffsetCommitResponse>]);
    if (result.status === 'fulfilled' && result.value.topics[0]?.partitions[0]?.errorCode === ErrorCode.NONE)
      this.commits += 1;
  }

  async start(leaderSettings: Record<string, string> = {}): Promise<void> {
    for (const id of BROKERS) await this.cluster.startBroker(id, id === LEADER ? leaderSettings : {});
    await this.sim.advance(500);
    await this.cluster.createTopic(OFFSETS.topic, [[COORDINATOR, BOOTSTRAP]]);
    await this.cluster.createTopic(ORDERS.topic, [REPLICAS, REPLICAS]);
    await this.cluster.createTopic(REFUNDS.topic, [REPLICAS]);
  }

  freeze(id: number): void {
    this.cluster.host(id).suspend();
    this.cluster.brokers.delete(id);
  }

  freezeAll(): void {
    for (const id of BROKERS) this.freeze(id);
  }

  killAll(): void {
    for (const id of BROKERS) this.cluster.kill(id);
  }

  async outage(ms: number): Promise<void> {
    this.killAll();
    await this.sim.advance(ms);
    // The first replica to return becomes the leader. In this order, each broker regains its role with every seed.
    for (const id of [LEADER, COORDINATOR, BOOTSTRAP]) await this.cluster.startBroker(id);
  }

  async administer(work: (admin: Admin) => Promise<unknown>): Promise<void> {
    const admin = new Admin(this.sim.host('operator').env, { bootstrapServers: 'broker-1:9092' });
    await work(admin).finally(() => admin.close());
  }

  moveLeader(place: Place, replicas: number[]): Promise<void> {
    return this.administer(async (admin) => {
      await admin.alterPartitionReassignments([{ ...place, replicas }]);
      await admin.electLeaders('PREFERRED', { partitions: [place] });
    });
  }

  /** Sends a message with a unique value through the client that is compared. */
  async send(writer: Writer, place: Place): Promise<boolean> {
    const number = ++this.lastMessage;
    const isAcknowledged = await writer.send(place, messageValue(number));
    if (isAcknowledged && place === ORDERS) this.acknowledged.set(messageValue(number), number);
    return isAcknowledged;
  }

  acknowledgedInOrder(): string[] {
    return [...this.acknowledged].sort(([, a], [, b]) => a - b).map(([value]) => value);
  }

  /** The values in the longest log of {@link ORDERS}. Ends the brokers and reads their disks, because they may be down. */
  stored(): string[] {
    const running = REPLICAS.filter((id) => this.cluster.brokers.has(id));
    const logs = (running.length > 0 ? running : REPLICAS).map((id) => {
      const host = this.cluster.host(id);
      host.kill();
      const log = host.restart().disk.readFile(`/kafka/${ORDERS.topic}-0/00000000000000000000.log`);
      return [...(log.toString('latin1').match(VALUES) ?? [])];
    });
    return logs.reduce((a, b) => (b.length > a.length ? b : a));
  }

  /** Writes a record as soon as the partition has a leader, without any of the clients that are compared. */
  async write(place: Place, key: string): Promise<void> {
    const { topic, partition } = place;
    const { cluster, sim } = this;
    const isWritten = async (): Promise<boolean> => {
      if (cluster.brokers.size === 0) return false;
      const leader = (await cluster.partitions(topic))[partition]?.leader ?? -1;
      if (!cluster.brokers.has(leader)) return false;
      const value = messageValue(++this.lastMessage);
      const records = keyedBatch({ records: [[key, value]], timestamp: Math.floor(sim.epochMs + sim.nowMs) });
      const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }];
      const { responses } = await cluster.ask(leader, Produce, 9, { acks: -1, timeoutMs: 30_000, topicData });
      const result = responses[0]?.partitionResponses[0];
      if (result?.errorCode !== ErrorCode.NONE) return false;
      if (place === ORDERS) this.acknowledged.set(value, Number(result.baseOffset));
      return true;
    };
    await cluster.until(`${topic} accepts a record`, isWritten, 5 * MAX_WAIT_MS);
  }

  /** Commits a record in a transaction. Each one has its own producer, so that calls can overlap. */
  async writeInTransaction(place: Place, key: string): Promise<void> {
    const number = ++this.lastMessage;
    const value = messageValue(number);
    const options = { bootstrapServers: 'broker-1:9092', transactionalId: `upstream-${number}` };
    const producer = new Producer(this.sim.host('upstream').env, options);
    await producer.initTransactions();
    const { offset } = await producer.transaction(() => producer.send({ ...place, key, value }));
    if (place === ORDERS) this.acknowledged.set(value, offset);
    await producer.close();
  }

  /** The time until a condition holds. */
  async timeUntil(isDone: () => boolean, maxMs = MAX_WAIT_MS): Promise<number> {
    const startMs = this.sim.nowMs;
    await this.sim.runUntil(() => isDone() || this.sim.nowMs - startMs >= maxMs);
    return Math.min(maxMs, Math.round(this.sim.nowMs - startMs));
  }

  /** The time until a promise resolves or rejects. */
  timeOf(promise: Promise<unknown>, maxMs?: number): Promise<number> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    return this.timeUntil(() => isSettled, maxMs);
  }
}
