import { Admin } from '../../clients/kafka/admin/admin.ts';
import type { NewTopic } from '../../clients/kafka/admin/topics.ts';
import type { ClusterOptions } from '../../clients/kafka/cluster/cluster-options.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { Producer } from '../../clients/kafka/producer/producer.ts';
import { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError } from '../../clients/zookeeper/core/zookeeper-error.ts';
import type { Env } from '../../env/env.ts';
import type { ClusterImage } from '../../kafka/metadata/cluster-image.ts';
import { NO_BROKERS } from './layout.ts';
import type { Nodes } from './nodes.ts';
import type { Waiting, WaitOptions } from './waiting.ts';

/** Client id of the test kit's own clients. */
export const KIT_CLIENT_ID = 'streamkeeper-testkit';

/** Timeout for server operations. They take milliseconds, but the host may be heavily loaded. */
export const SERVER_TIMEOUT = { within: 30_000 } as const;

/** Below the brokers' default request limit, and above any usual `max.message.bytes`. */
export const MAX_RECORD_BYTES = 64 * 2 ** 20;

/** Short backoffs, because all servers are local. */
export const QUICK_RETRIES = {
  retryBackoffMs: 2,
  retryBackoffMaxMs: 100,
  reconnectBackoffMs: 2,
  reconnectBackoffMaxMs: 100,
} as const;

const NO_QUORUM = 'ZooKeeper has no quorum: start, resume or heal its servers';
const CLEANS_ANONYMOUSLY = 'ACLs apply to cleaning because of keepProtectedZnodes: omit that option';
const NO_SUPER_USER =
  'ACLs apply to the test kit because zookeeperConfig configures DigestAuthenticationProvider: ' +
  'omit those settings, or use a client with credentials';

/** Keeps the error's class and code. Test runners print the stack, which has a copy of the message. */
function explain(error: Error, cause: string): void {
  const message = `${error.message}. ${cause}`;
  if (error.stack !== undefined) error.stack = error.stack.replace(error.message, () => message);
  error.message = message;
}

/** The test kit's own access to a cluster. The topic, group and znode helpers are built on it. */
export class Inspector {
  readonly env: Env;
  readonly nodes: Nodes;
  readonly waiting: Waiting;
  readonly clientOptions: ClusterOptions;
  private readonly ownAdmin: Admin | undefined;
  private sharedProducer: Producer | undefined;
  /** By topic name, the id at the last write, and the topic's own producer if it has been recreated. */
  private readonly written = new Map<
    string,
    { readonly topicId: string | undefined; readonly producer?: Producer }
  >();

  constructor(env: Env, nodes: Nodes, waiting: Waiting) {
    this.env = env;
    this.nodes = nodes;
    this.waiting = waiting;
    const bootstrapServers = nodes.blueprint.internalServers;
    this.clientOptions = { bootstrapServers, clientId: KIT_CLIENT_ID, ...QUICK_RETRIES };
    if (bootstrapServers !== '') this.ownAdmin = new Admin(env, this.clientOptions);
  }

  get admin(): Admin {
    if (this.ownAdmin === undefined) throw new Error(NO_BROKERS);
    this.requireBroker();
    return this.ownAdmin;
  }

  /** A recreated topic gets a new producer, because the previous one has cached partitions that may be gone. */
  producerFor(topic: string): Producer {
    const create = (): Producer =>
      new Producer(this.env, {
        lingerMs: 0,
        maxRequestBytes: MAX_RECORD_BYTES,
        bufferBytes: MAX_RECORD_BYTES,
        ...this.clientOptions,
      });
    const topicId = this.image.topic(topic)?.id;
    const before = this.written.get(topic);
    if (before === undefined) this.written.set(topic, { topicId });
    else if (before.topicId !== topicId) {
      void before.producer?.close({ timeoutMs: 0 });
      this.written.set(topic, { topicId, producer: create() });
    }
    this.sharedProducer ??= create();
    return this.written.get(topic)?.producer ?? this.sharedProducer;
  }

  /** For calls that brokers pass on to ZooKeeper. They wait for it, because the test may be about to start it. */
  async changeMetadata<T>(change: (admin: Admin) => PromiseLike<T>): Promise<T> {
    try {
      return await change(this.admin);
    } catch (error) {
      if (error instanceof KafkaError && !this.nodes.hasQuorum) explain(error, NO_QUORUM);
      throw error;
    }
  }

  /** Runs `work` as the super user, if any, in a new session, because a test may have ended the previous one. */
  async inZooKeeper<T>(work: (client: ZooKeeperClient) => Promise<T>, isAnonymous = false): Promise<T> {
    const { blueprint } = this.nodes;
    const [serving] = this.nodes.servingZooKeepers;
    if (serving === undefined) throw new Error('no ZooKeeper server is serving: start a quorum first');
    const connectString = blueprint.addressOf({ role: 'zookeeper', id: serving });
    const client = await ZooKeeperClient.connect(this.env, { connectString });
    const { zookeeperSuperUser } = blueprint.layout;
    try {
      if (zookeeperSuperUser && !isAnonymous) await client.addAuth('digest', zookeeperSuperUser);
      return await work(client);
    } catch (error) {
      if (isZooKeeperError(error, 'NOAUTH')) explain(error, isAnonymous ? CLEANS_ANONYMOUSLY : NO_SUPER_USER);
      throw error;
    } finally {
      await client.close();
    }
  }

  /** The cluster metadata of one running broker. */
  get image(): ClusterImage {
    return this.requireBroker();
  }

  /**
   * Waits until the check passes on the metadata of every running broker, so that clients get the same view
   * from each.
   */
  agreed(
    expected: string,
    findProblem: (image: ClusterImage) => string | undefined,
    options?: WaitOptions,
  ): Promise<void> {
    const check = () => this.nodes.images().map(findProblem).find(Boolean);
    return this.waiting.until(expected, check, options);
  }

  /** Creates topics and waits until all brokers know them. */
  async create(topics: readonly NewTopic[]): Promise<void> {
    await this.changeMetadata((admin) => admin.createTopics(topics));
    const unknown = (image: ClusterImage) =>
      topics.find(({ name }) => image.topic(name) === undefined)?.name.concat(' is not known');
    await this.agreed('the topics should be known to all brokers', unknown, SERVER_TIMEOUT);
  }

  async close(): Promise<void> {
    const producers = [this.sharedProducer, ...[...this.written.values()].map(({ producer }) => producer)];
    await Promise.all([this.ownAdmin?.close(), ...producers.map((each) => each?.close({ timeoutMs: 0 }))]);
  }

  /**
   * Fails fast if no broker is running. A client would retry for a minute, and the test would time out with
   * no explanation.
   */
  private requireBroker(): ClusterImage {
    const [image] = this.nodes.images();
    if (image !== undefined) return image;
    if (this.ownAdmin === undefined) throw new Error(NO_BROKERS);
    if (this.nodes.blueprint.layout.brokerIds.some((id) => this.nodes.isRunning({ role: 'broker', id })))
      throw new Error('every running broker is paused or isolated: resume or heal one first');
    throw new Error('no broker is running: start one first');
  }
}
