import { type Duration, millisecondsOf } from '../base/duration.ts';
import { Admin, type AdminOptions } from '../clients/kafka/admin/admin.ts';
import { CLUSTER_OPTIONS as ADMIN_OPTIONS } from '../clients/kafka/cluster/cluster-options.ts';
import { Consumer } from '../clients/kafka/consumer/consumer.ts';
import { CONSUMER_OPTIONS, type ConsumerOptions } from '../clients/kafka/consumer/state/consumer-options.ts';
import { Producer } from '../clients/kafka/producer/producer.ts';
import {
  PRODUCER_OPTIONS,
  type ProducerOptions,
  type Sendable,
} from '../clients/kafka/producer/producer-options.ts';
import { ShareConsumer } from '../clients/kafka/share/share-consumer.ts';
import {
  NO_AUTO_OFFSET_RESET,
  SHARE_CONSUMER_OPTIONS,
  type ShareConsumerOptions,
} from '../clients/kafka/share/share-options.ts';
import type { Kafka } from '../clients/kafkajs/kafkajs.ts';
import type { KafkaConfig } from '../clients/kafkajs/types/common.ts';
import { CLIENT_OPTIONS, type ZooKeeperClientOptions } from '../clients/zookeeper/core/client-options.ts';
import { ZooKeeperClient } from '../clients/zookeeper/core/zookeeper-client.ts';
import type { Env } from '../env/env.ts';
import type { LogLevel } from '../env/log.ts';
import { createNodeEnv } from '../env/node/create-node-env.ts';
import { unfakedTime } from '../env/node/unfaked-time.ts';
import type { Interference } from './cluster/interference.ts';
import { TestTopic } from './cluster/topic.ts';
import { ClusterGeneration } from './cluster-generation.ts';
import { interferenceOf } from './cluster-interference.ts';
import { Blueprint } from './common/blueprint.ts';
import { refuseUnknown, refuseUnknownOfClient, wholeNumber } from './common/checks.ts';
import { QUICK_RETRIES } from './common/inspector.ts';
import { LAYOUT_OPTIONS, type Layout, type LayoutOptions, layoutOf } from './common/layout.ts';
import { TrackingKafka } from './common/tracking-kafka.ts';
import { Waiting } from './common/waiting.ts';
import type { Faults } from './faults/faults.ts';
import { TestGroup } from './group.ts';
import { type Disks, LoopbackMachines } from './loopback/loopback-machines.ts';
import { checkChoice } from './requests/choices.ts';
import { TestBroker, TestZooKeeper } from './servers.ts';
import type { Traffic } from './traffic/traffic.ts';
import { TestZnode } from './znode.ts';

export interface TestClusterOptions extends LayoutOptions {
  /** Of the first broker; the others take the next ones. Default: free ports. */
  readonly port?: number;
  /** The same for ZooKeeper. */
  readonly zookeeperPort?: number;
  /** For how long assertions wait, in real time. Default 4 s: they fail, and say why, before a runner's 5 s are over. */
  readonly patience?: Duration;
  /** What servers and the cluster's clients log to standard error. Default `error`. */
  readonly logLevel?: LogLevel | 'silent';
}

export const CLUSTER_OPTIONS = [...LAYOUT_OPTIONS, 'port', 'zookeeperPort', 'patience', 'logLevel'];

const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'silent'] as const;

/** The usual 5 s between commits would outlast the patience of `shouldHaveNoLag`. */
const CONSUMER_DEFAULTS = { autoOffsetReset: 'earliest', autoCommitIntervalMs: 200 } as const;

/** The options of a client, without the address. */
type Own<Options> = Omit<Options, 'bootstrapServers' | 'connectString'>;

/** What `producer`, `consumer`, `shareConsumer`, `admin`, `zookeeperClient` or `kafkajs` has made, or a client of the last. */
type Client = { close(): Promise<void> } | { disconnect(): Promise<void> } | Kafka;

/** Who has set a limit wants to see it kept. */
const pollsOf = (options: { maxPollIntervalMs?: number }) => ({
  mindsPolls: options.maxPollIntervalMs !== undefined,
});

/** All that a cluster had stored at one moment. It can be restored any number of times, also into others of the same size. */
export class Snapshot {
  /** @internal */
  readonly content: {
    readonly disks: Disks;
    readonly layout: Layout;
    readonly generation: number;
    readonly leadMs: number;
  };
  /** @internal In the place of its disks once it has been restored: a start from these is quicker. */
  tidiedDisks: Disks | undefined;

  /** @internal */
  constructor(content: Snapshot['content']) {
    this.content = content;
  }
}

/** Starts ZooKeeper and brokers in this process, in memory, on ports of 127.0.0.1. See docs/testing/test-kit.md. */
export async function startCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  return new TestCluster(options).open();
}

/**
 * A cluster for tests.
 *
 *     new --open--> renewing --> serving --reset, restore--> renewing;   any --close--> closed
 */
export class TestCluster implements AsyncDisposable {
  readonly #options: TestClusterOptions;
  readonly #layout: Layout;
  readonly #real: Env;
  readonly #waiting: Waiting;
  readonly #machines: LoopbackMachines;
  readonly #interference: Interference;
  #blueprint: Blueprint | undefined;
  #era: ClusterGeneration | undefined;
  #eraNumber = -1;
  /** A client that was made meanwhile would write to a cluster half begun, and into what later resets begin with. */
  #isRenewing = false;
  /** A lone broker starts quicker from this than from nothing. Several would have to catch up and elect leaders. */
  #pristine: Snapshot | undefined;
  /** Starts, resets and the end take their turns. */
  #lastChange: Promise<unknown> = Promise.resolve();
  #closing: Promise<void> | undefined;

  /** @internal */
  constructor(options: TestClusterOptions) {
    refuseUnknown('startCluster', options, CLUSTER_OPTIONS);
    this.#options = options;
    this.#layout = layoutOf(options);
    const { logLevel = 'error' } = options;
    checkChoice('logLevel', logLevel, LOG_LEVELS);
    this.#real = { ...createNodeEnv({ logLevel }), ...unfakedTime };
    const patienceMs = millisecondsOf(options.patience ?? 4000, 'patience');
    this.#waiting = new Waiting(this.#real, patienceMs);
    const eras = { current: () => this.#era, now: this.#now };
    this.#interference = interferenceOf({ real: this.#real, layout: this.#layout, patienceMs, ...eras });
    this.#machines = new LoopbackMachines(this.#real);
  }

  /** `host:port` of all brokers, with commas between them. */
  get bootstrapServers(): string {
    return this.#started().bootstrapServers;
  }

  /** The same for ZooKeeper. */
  get zookeeperConnect(): string {
    return this.#started().zookeeperConnect;
  }

  /** Errors, delays and worse for chosen requests. See docs/testing/fault-injection.md. */
  get faults(): Faults {
    return this.#interference.faults;
  }

  /** The requests of clients, once `traffic.record()` has been called. */
  get traffic(): Traffic {
    return this.#interference.traffic;
  }

  get brokers(): TestBroker[] {
    return this.#layout.brokerIds.map((id) => this.broker(id));
  }

  get zookeepers(): TestZooKeeper[] {
    return this.#layout.zookeeperIds.map((id) => this.zookeeper(id));
  }

  broker(id: number): TestBroker {
    return new TestBroker(this.#now, { role: 'broker', id });
  }

  zookeeper(id = 1): TestZooKeeper {
    return new TestZooKeeper(this.#now, { role: 'zookeeper', id });
  }

  topic(name: string): TestTopic {
    return new TestTopic(() => this.#now().inspector, name);
  }

  group(id: string): TestGroup {
    return new TestGroup(() => this.#now().inspector, id);
  }

  znode(path: string): TestZnode {
    return new TestZnode(() => this.#now().inspector, path);
  }

  /** Like all clients that the cluster makes, it is closed by `reset`, `restore` and `close`. It does not linger. */
  producer<K = Sendable, V = Sendable>(options: Own<ProducerOptions<K, V>> = {}): Producer<K, V> {
    refuseUnknownOfClient('a producer', options, PRODUCER_OPTIONS);
    const all = { ...this.#clientOptions(), lingerMs: 0, ...options };
    return this.#now().client(
      (env) => new Producer(env, all),
      (client) => client.close({ timeoutMs: 0 }),
    );
  }

  /** It begins at the earliest offset and commits every 200 ms, unless it is told otherwise. */
  consumer<K = Buffer, V = Buffer>(options: Own<ConsumerOptions<K, V>> = {}): Consumer<K, V> {
    refuseUnknownOfClient('a consumer', options, CONSUMER_OPTIONS);
    const all = { ...this.#clientOptions(), ...CONSUMER_DEFAULTS, ...options };
    const close = (client: Consumer<K, V>) =>
      client.close({ timeoutMs: 0, commit: false, leaveGroup: false });
    return this.#now().client((env) => new Consumer(env, all), close, pollsOf(options));
  }

  shareConsumer<K = Buffer, V = Buffer>(options: Own<ShareConsumerOptions<K, V>>): ShareConsumer<K, V> {
    if (Object.hasOwn(options ?? {}, 'autoOffsetReset')) throw new TypeError(NO_AUTO_OFFSET_RESET);
    refuseUnknownOfClient('a share consumer', options, SHARE_CONSUMER_OPTIONS);
    const all = { ...this.#clientOptions(), ...options };
    return this.#now().client(
      (env) => new ShareConsumer(env, all),
      (client) => client.close({ timeoutMs: 0 }),
      pollsOf(options),
    );
  }

  admin(options: Own<AdminOptions> = {}): Admin {
    refuseUnknownOfClient('an admin client', options, ADMIN_OPTIONS);
    const all = { ...this.#clientOptions(), ...options };
    return this.#now().client(
      (env) => new Admin(env, all),
      (client) => client.close(),
    );
  }

  /** What `new Kafka(config)` of `streamkeeper/kafkajs` gives, on the cluster's clock. */
  kafkajs(config: Omit<KafkaConfig, 'brokers' | 'socketFactory'> = {}): Kafka {
    const all = { ...config, brokers: this.bootstrapServers.split(',') };
    return this.#now().client(
      (env) => new TrackingKafka(env, all),
      (kafka) => kafka.disconnectAll(),
    );
  }

  async zookeeperClient(options: Own<ZooKeeperClientOptions> = {}): Promise<ZooKeeperClient> {
    refuseUnknown('a client of ZooKeeper', options, Object.keys(CLIENT_OPTIONS));
    const all = { connectString: this.zookeeperConnect, ...options };
    return this.#now().client(
      (env) => ZooKeeperClient.connect(env, all),
      async (client) => (await client).close(),
    );
  }

  /** The cluster's `Date.now()`. */
  now(): number {
    return this.#machines.time.clock.nowMs();
  }

  /** Lets time pass at once: what would have expired has, and what lives stays alive. See docs/testing/virtual-time.md. */
  advance(duration: Duration): Promise<void> {
    return this.#inTurn(() => this.#machines.time.advance(duration));
  }

  /** A client of this cluster does nothing and hears nothing until `thaw`; its connections stay open. */
  freeze(client: Client): void {
    this.#now().clients.machineOf(client).freeze();
  }

  thaw(client: Client): void {
    this.#now().clients.machineOf(client).thaw();
  }

  /** A client of this cluster ends without a word: its session and its place in a group stay until they run out. */
  async kill(client: Client): Promise<void> {
    await this.#now().clients.kill(client);
  }

  /** Makes it as it was at the start, at the same addresses, whatever has happened since. */
  reset(): Promise<void> {
    return this.#inTurn(() => this.#renew(this.#pristine));
  }

  /** What all servers have stored, at this very moment. It takes no memory until they change it. */
  snapshot(): Promise<Snapshot> {
    return this.#inTurn(async () => {
      this.#now();
      return this.#snapshotNow();
    });
  }

  /** As `reset`, but all servers start with what they had stored then. */
  async restore(snapshot: Snapshot): Promise<void> {
    if (!(snapshot instanceof Snapshot)) throw new TypeError('restore takes what snapshot() resolves to');
    const sizeOf = ({ brokerIds, zookeeperIds }: Layout) =>
      `brokers: ${brokerIds.length}, zookeeper: ${zookeeperIds.length}`;
    const [its, own] = [sizeOf(snapshot.content.layout), sizeOf(this.#layout)];
    if (its !== own) throw new RangeError(`the snapshot needs a cluster with ${its}; this one has ${own}`);
    await this.#inTurn(() => this.#renew(snapshot));
  }

  /** Another cluster, on free ports, with all that this one has stored. It is closed by itself. */
  async fork(): Promise<TestCluster> {
    const snapshot = await this.snapshot();
    return new TestCluster({ ...this.#options, port: 0, zookeeperPort: 0 }).open(snapshot);
  }

  /** Ends servers and the cluster's clients, and frees ports and memory. */
  close(): Promise<void> {
    this.#closing ??= this.#inTurn(async () => {
      await this.#endEra();
      this.#machines.replaceDisks(new Map());
      await this.#machines.ports.close();
    });
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal */
  async open(snapshot?: Snapshot): Promise<this> {
    try {
      await this.#inTurn(async () => {
        const { port = 0, zookeeperPort = 0 } = this.#options;
        const broker = wholeNumber('port', port, 0, 65_536 - this.#layout.brokerIds.length);
        const zookeeper = wholeNumber(
          'zookeeperPort',
          zookeeperPort,
          0,
          65_536 - this.#layout.zookeeperIds.length,
        );
        await this.#machines.takePorts(this.#layout, { broker, zookeeper });
        this.#blueprint = new Blueprint(this.#layout, this.#machines);
        await this.#renew(snapshot);
      });
    } catch (error) {
      await this.close();
      throw error;
    }
    return this;
  }

  async #renew(snapshot: Snapshot | undefined): Promise<void> {
    const machines = this.#machines;
    const blueprint = this.#started();
    // The snapshot with which a fork opens is used once.
    const kept = this.#eraNumber < 0 ? undefined : snapshot;
    machines.ports.detain();
    this.#isRenewing = true;
    try {
      await this.#endEra();
      machines.time.leadMs = snapshot?.content.leadMs ?? 0;
      machines.replaceDisks(snapshot?.tidiedDisks ?? snapshot?.content.disks ?? new Map());
      this.#eraNumber = Math.max(this.#eraNumber, snapshot?.content.generation ?? -1) + 1;
      const generation = new ClusterGeneration({
        real: this.#real,
        blueprint,
        machines,
        waiting: this.#waiting,
        hooks: this.#interference,
      });
      this.#era = generation;
      await generation.startZooKeeper(this.#eraNumber);
      if (kept !== undefined) kept.tidiedDisks ??= await generation.tidiedDisks();
      await generation.startBrokers(snapshot === undefined);
      if (snapshot === undefined && this.#layout.brokerIds.length === 1) this.#pristine = this.#snapshotNow();
    } finally {
      this.#isRenewing = false;
      machines.ports.admit();
    }
  }

  #snapshotNow(): Snapshot {
    return new Snapshot({
      disks: this.#machines.copyDisks(),
      layout: this.#layout,
      generation: this.#eraNumber,
      leadMs: this.#machines.time.leadMs,
    });
  }

  async #endEra(): Promise<void> {
    const generation = this.#era;
    this.#era = undefined;
    this.#interference.reset();
    await generation?.end();
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    if (this.#closing !== undefined) return Promise.reject(new Error('the cluster is closed'));
    const done = this.#lastChange.then(change);
    // Its failure goes to its own caller.
    this.#lastChange = done.catch(() => undefined);
    return done;
  }

  readonly #now = (): ClusterGeneration => {
    this.#started();
    if (this.#closing !== undefined) throw new Error('the cluster is closed');
    if (this.#era === undefined || this.#isRenewing)
      throw new Error('the cluster is being reset: await that first');
    return this.#era;
  };

  #started(): Blueprint {
    if (this.#blueprint !== undefined) return this.#blueprint;
    throw new Error(
      'the cluster has not started yet: use it in a test or a hook, not while the file is loaded',
    );
  }

  #clientOptions() {
    return { bootstrapServers: this.bootstrapServers, ...QUICK_RETRIES };
  }
}
