import { pause } from '../../../base/pause.ts';
import { unlessAborted } from '../../../base/unless-aborted.ts';
import type { Env } from '../../../env/env.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { MetadataRequest, MetadataResponse } from '../../../wire/kafka/messages/03-metadata.ts';
import {
  FindCoordinatorRequest,
  FindCoordinatorResponse,
} from '../../../wire/kafka/messages/10-find-coordinator.ts';
import {
  type Draft,
  type Infer,
  type Message,
  UnsupportedVersionError,
} from '../../../wire/kafka/schema/index.ts';
import { BrokerError, isKafkaError, isRetriable, KafkaError, throwIfError } from '../common/kafka-error.ts';
import type { ApiMessages } from '../network/broker-connection.ts';
import { NetworkError } from '../network/network-error.ts';
import { securitySource } from '../security/security-source.ts';
import { backoffMs } from './backoff.ts';
import { BrokerPool, type Channel, type OpenConnection } from './broker-pool.ts';
import { type BrokerNode, ClusterMetadata, type NewLeader, type TopicInfo } from './cluster-metadata.ts';
import { type ClusterOptions, type ClusterSettings, clusterSettings } from './cluster-options.ts';
import { ConnectionTroubles } from './connection-troubles.ts';
import { type ConnectCandidate, firstReachable } from './first-reachable.ts';
import { metadataAfter } from './metadata-after.ts';

export type CoordinatorType = 'group' | 'transaction' | 'share';

const COORDINATOR_KEY_TYPES: Readonly<Record<CoordinatorType, number>> = {
  group: 0,
  transaction: 1,
  share: 2,
};

/** When as many brokers have been told of for so long, no more are coming. */
const BROKERS_SETTLED_MS = 5000;

/** How long a client that `isImpatient` waits for one broker alone where any would do. */
const HEAD_START_MS = 250;

/** Errors that say: this broker does not coordinate the key, or not any more. */
const COORDINATOR_MOVED: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
]);

/** Whom a request is for: a broker by its id, any broker, the controller, or the coordinator of a key. */
export type Target =
  | number
  | 'any'
  | 'controller'
  | { readonly coordinator: CoordinatorType; readonly key: string };

export interface RequestOptions {
  /** How long the answer may take. Default `requestTimeoutMs`. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** The versions that the caller can make use of. Default: all that the schema has. */
  readonly versions?: { readonly min: number; readonly max: number };
  /** Default: `coordinator` for coordinators, otherwise `data`. */
  readonly channel?: Channel;
  /** Nobody waits for the answer: the process may end before. Default false. */
  readonly inBackground?: boolean;
}

export interface RetryOptions {
  /** Default `apiTimeoutMs`. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Which failures pass. Default: those that are `retriable`. */
  readonly isTransient?: (error: unknown) => boolean;
}

export interface TopicOptions extends RetryOptions {
  /** Whether the brokers may create a topic that is not there, where their configuration allows it. Default false. */
  readonly allowAutoCreate?: boolean;
}

/** An answer, and in which version and by whom it was given. */
export interface BrokerResponse<R> {
  readonly response: R;
  readonly version: number;
  readonly nodeId: number | undefined;
}

/**
 * One client's view of a cluster: connections to its brokers, what is known of topics and leaders, who coordinates
 * what. Producer, consumer and admin client are built upon it.
 *
 * Nothing is tried again unless by {@link retry}: a request fails with what went wrong, and what is known to be
 * outdated then is forgotten, so that the next attempt asks anew.
 */
export class Cluster {
  readonly env: Env;
  readonly settings: ClusterSettings;
  private readonly pool: BrokerPool;
  private readonly troubles: ConnectionTroubles;
  private readonly isImpatient: boolean;
  private known = ClusterMetadata.EMPTY;
  /** Topics that every refresh asks for; `undefined` for all of the cluster. */
  private tracked: Set<string> | undefined = new Set();
  private refreshing: Promise<ClusterMetadata> | undefined;
  private refreshedAtMs = Number.NEGATIVE_INFINITY;
  /** The most brokers that any answer has told of, or that were named at the beginning. */
  private maxBrokers: number;
  /** How many the last answer has told of, and since when that many. */
  private reported = { brokers: 0, sinceMs: Number.NEGATIVE_INFINITY };
  private readonly coordinators = new Map<string, number>();
  private readonly listeners = new Set<(metadata: ClusterMetadata) => void>();
  private closed = false;
  private readonly backoffs = new Set<() => void>();

  /** Connects when the first request is made. Throws a {@link KafkaError} of code INVALID_ARGUMENT. */
  constructor(env: Env, options: ClusterOptions) {
    this.env = env;
    this.settings = clusterSettings(options);
    this.isImpatient = options.isImpatient === true;
    // Callers hear of what is not retriable.
    const warn = (error: NetworkError) => (error.retriable ? env.log.warn(error.message) : undefined);
    this.troubles = new ConnectionTroubles(options.onConnectionTrouble ?? warn);
    this.pool = new BrokerPool(env, this.settings, {
      security: securitySource(env, options),
      troubles: this.troubles,
    });
    this.maxBrokers = this.settings.bootstrap.length;
  }

  /** What was heard last; empty before the first answer. */
  get metadata(): ClusterMetadata {
    return this.known;
  }

  /** For the end of a text on a timeout: what is known of its cause, or nothing. */
  get likelyCause(): string {
    const { latest } = this.troubles;
    return latest === undefined ? '' : ` (${latest.message})`;
  }

  get isClosed(): boolean {
    return this.closed;
  }

  /** The level of a feature such as `transaction.version` (KIP-584); 0 while no broker told of one. */
  finalizedFeature(name: string): number {
    return this.pool.features?.get(name) ?? 0;
  }

  /** Calls back with every new metadata until the returned function is called. */
  onMetadata(listener: (metadata: ClusterMetadata) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** The topics that refreshes ask for, besides those asked for by name meanwhile; 'all' for all of the cluster. */
  track(topics: Iterable<string> | 'all'): void {
    this.tracked = topics === 'all' ? undefined : new Set(topics);
  }

  /** Metadata that is not older than `metadataMaxAgeMs`. */
  async freshMetadata(options: RetryOptions = {}): Promise<ClusterMetadata> {
    const ageMs = this.env.clock.monotonicMs() - this.refreshedAtMs;
    return ageMs < this.settings.metadataMaxAgeMs ? this.known : this.retry(() => this.refresh(), options);
  }

  /** Asks for the metadata of all tracked topics. Calls at the same time share one request. */
  refresh(): Promise<ClusterMetadata> {
    this.refreshing ??= this.askMetadata(
      this.tracked === undefined ? null : [...this.tracked],
      false,
    ).finally(() => {
      this.refreshing = undefined;
    });
    return this.refreshing;
  }

  /** Metadata of these topics and no others (null: of all), whatever is tracked. Fails for none of them: see `topicErrors`. */
  askMetadata(
    topics: readonly string[] | null,
    allowAutoTopicCreation: boolean,
    target: Target = 'any',
  ): Promise<ClusterMetadata> {
    return this.loadMetadata(topics, allowAutoTopicCreation, target);
  }

  /**
   * A topic, known already or asked for until it is there. Rejects with its {@link BrokerError} when it cannot be
   * had, after `timeoutMs` for one that may still come, such as UNKNOWN_TOPIC_OR_PARTITION.
   */
  async topic(name: string, options: TopicOptions = {}): Promise<TopicInfo> {
    const known = this.known.topics.get(name);
    if (known !== undefined) return known;
    this.tracked?.add(name);
    const isTransient = options.isTransient ?? isRetriable;
    const attempt = async (): Promise<TopicInfo> => {
      const metadata = await this.askMetadata([name], options.allowAutoCreate ?? false);
      throwIfError(metadata.topicErrors.get(name) ?? ErrorCode.NONE, `topic ${name}`);
      const topic = metadata.topics.get(name);
      if (topic === undefined) {
        throw new BrokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `topic ${name}`);
      }
      return topic;
    };
    return this.retry(attempt, {
      ...options,
      isTransient: (error) => isTransient(error) || this.isFromStartingBroker(error),
    });
  }

  /**
   * A broker that has just started knows few others yet, and finds too few for the replicas of a topic. So it may go on where
   * one broker was named by two addresses, or others have gone for good.
   */
  private isFromStartingBroker(error: unknown): boolean {
    const { brokers, sinceMs } = this.reported;
    if (!isKafkaError(error, 'INVALID_REPLICATION_FACTOR')) return false;
    // One that knows not even itself has heard from no controller, however long that takes, and knows no topic either.
    if (brokers === 0) return true;
    return brokers < this.maxBrokers && this.env.clock.monotonicMs() - sinceMs < BROKERS_SETTLED_MS;
  }

  /** Sends a request to its target and gives the answer, whatever errors stand in that. Rejects with a {@link KafkaError}. */
  async request<Q extends Message, R extends Message>(
    target: Target,
    messages: ApiMessages<Q, R>,
    body: Draft<Q> | ((version: number) => Draft<Q>),
    options: RequestOptions = {},
  ): Promise<Infer<R>> {
    return (await this.ask(target, messages, body, options)).response;
  }

  /** As {@link request}, with the version that was spoken and the broker that answered. */
  async ask<Q extends Message, R extends Message>(
    target: Target,
    messages: ApiMessages<Q, R>,
    body: Draft<Q> | ((version: number) => Draft<Q>),
    options: RequestOptions = {},
  ): Promise<BrokerResponse<Infer<R>>> {
    const { signal, timeoutMs, inBackground = false } = options;
    signal?.throwIfAborted();
    const nodeId = await unlessAborted(this.nodeOf(target), signal);
    const channel = options.channel ?? (typeof target === 'object' ? 'coordinator' : 'data');
    try {
      const connecting = this.connectWithTimeout(nodeId, channel, timeoutMs);
      const { connection, versions } = await unlessAborted(connecting, signal);
      const version = versions.highest(messages.request, options.versions);
      const draft = typeof body === 'function' ? (body as (version: number) => Draft<Q>)(version) : body;
      const result = connection.request(
        messages,
        version,
        draft,
        timeoutMs === undefined ? { inBackground } : { timeoutMs, inBackground },
      );
      return { response: await unlessAborted(result, signal), version, nodeId };
    } catch (error) {
      if (error instanceof UnsupportedVersionError) throw new NetworkError('unsupported', error.message);
      if (typeof target === 'object' && isKafkaError(error, 'BROKER_NOT_AVAILABLE')) {
        // It has died since: another will coordinate the key.
        this.forget(target);
        const what = `the ${target.coordinator} coordinator of ${target.key}`;
        throw new BrokerError(ErrorCode.COORDINATOR_NOT_AVAILABLE, what, error.message);
      }
      if (error instanceof NetworkError && error.retriable) {
        if (typeof target === 'object') this.forget(target);
        else if (target === 'controller') this.forgetController();
      }
      throw error;
    }
  }

  /** The connection to a broker, for those who pipeline. Rejects with a {@link NetworkError} or BROKER_NOT_AVAILABLE. */
  async connectTo(nodeId: number, channel: Channel = 'data'): Promise<OpenConnection> {
    return this.connect(nodeId, channel);
  }

  /** Rejects with a {@link NetworkError} of kind `unsupported` when the brokers do not serve a request at all. */
  async requireServed(request: Message): Promise<void> {
    const { versions } = await this.connect(undefined, 'data');
    versions.highest(request);
  }

  /**
   * Forgets who coordinates a key when an error code of its answer says that it is not that broker: the next request
   * finds it anew. Returns whether it did.
   */
  coordinatorMoved(coordinator: CoordinatorType, key: string, errorCode: number): boolean {
    if (!COORDINATOR_MOVED.has(errorCode)) return false;
    this.forget({ coordinator, key });
    return true;
  }

  /** Has the next request to the controller ask who that is. */
  forgetController(): void {
    this.known = this.known.withoutController();
  }

  /** The broker that coordinates a key. Rejects with a {@link BrokerError}. */
  async coordinatorOf(coordinator: CoordinatorType, key: string): Promise<number> {
    const id = `${coordinator} ${key}`;
    const known = this.coordinators.get(id);
    if (known !== undefined) return known;
    const keyType = COORDINATOR_KEY_TYPES[coordinator];
    const response = await this.request(
      'any',
      { request: FindCoordinatorRequest, response: FindCoordinatorResponse },
      (version) => {
        if (version >= 4) return { keyType, coordinatorKeys: [key] };
        return version >= 1 ? { key, keyType } : { key };
      },
      { versions: { min: coordinator === 'group' ? 0 : 1, max: FindCoordinatorRequest.versions.max } },
    );
    const found = response.coordinators[0] ?? response;
    throwIfError(found.errorCode, `the ${coordinator} coordinator of ${key}`, found.errorMessage);
    const { nodeId, host, port } = found;
    // A coordinator may be younger than the metadata.
    if (!this.known.brokers.has(nodeId)) this.learnBroker({ id: nodeId, host, port, rack: null });
    this.coordinators.set(id, nodeId);
    return nodeId;
  }

  /** Repeats an attempt with growing pauses while its failures pass, until `timeoutMs` are over; then its last failure. */
  async retry<T>(attempt: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
    const { clock, random, timers } = this.env;
    const { retryBackoffMs, retryBackoffMaxMs, apiTimeoutMs } = this.settings;
    const isTransient = options.isTransient ?? isRetriable;
    const endMs = clock.monotonicMs() + (options.timeoutMs ?? apiTimeoutMs);
    for (let failures = 1; ; failures++) {
      options.signal?.throwIfAborted();
      try {
        return await attempt();
      } catch (error) {
        const leftMs = endMs - clock.monotonicMs();
        if (!isTransient(error) || leftMs <= 0 || this.closed) throw error;
        const waitMs = backoffMs(random, retryBackoffMs, retryBackoffMaxMs, failures);
        const delayMs = Math.min(waitMs, leftMs);
        await (options.signal === undefined ? this.backOff(delayMs) : pause(timers, delayMs, options.signal));
      }
    }
  }

  /** Waits before a retry. It ends early on `close`, so that it does not keep the process alive. */
  backOff(delayMs: number): Promise<void> {
    if (this.closed) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.backoffs.delete(end);
        resolve();
      };
      const timer = this.env.timers.after(delayMs, end);
      this.backoffs.add(end);
    });
  }

  /** Takes in leaders that an answer has told of (KIP-951), and the brokers that they are. */
  learnLeaders(leaders: readonly NewLeader[], nodes: readonly BrokerNode[]): void {
    this.known = this.known.withLeaders(leaders, nodes);
    this.notifyListeners();
  }

  /** Closes all connections; what is under way rejects. */
  close(): void {
    this.closed = true;
    this.pool.close();
    this.listeners.clear();
    for (const end of this.backoffs) end();
  }

  private async loadMetadata(
    topics: readonly string[] | null,
    autoCreate: boolean,
    target: Target,
  ): Promise<ClusterMetadata> {
    const response = await this.request(
      target,
      { request: MetadataRequest, response: MetadataResponse },
      (version) => ({
        // Version 0 says all topics by an empty list, and cannot ask for none.
        topics: topics === null ? (version === 0 ? [] : null) : topics.map((name) => ({ name })),
        ...(version >= 4 ? { allowAutoTopicCreation: autoCreate } : {}),
      }),
    );
    this.troubles.responded();
    throwIfError(response.errorCode, 'metadata of the cluster');
    const asked = topics === null ? undefined : new Set(topics);
    this.known = metadataAfter(this.known, response, (topic) => asked !== undefined && !asked.has(topic));
    const nowMs = this.env.clock.monotonicMs();
    const brokers = response.brokers.length;
    this.maxBrokers = Math.max(this.maxBrokers, brokers);
    if (brokers !== this.reported.brokers) this.reported = { brokers, sinceMs: nowMs };
    if (topics === null || topics.length === this.tracked?.size) this.refreshedAtMs = nowMs;
    this.notifyListeners();
    return this.known;
  }

  private async nodeOf(target: Target): Promise<number | undefined> {
    if (typeof target === 'number') return target;
    if (target === 'any') return undefined;
    if (typeof target === 'object') return this.coordinatorOf(target.coordinator, target.key);
    const known = this.known.controllerId;
    if (known >= 0 && this.known.brokers.has(known)) return known;
    const { controllerId } = await this.refresh();
    if (controllerId >= 0) return controllerId;
    throw new BrokerError(ErrorCode.NOT_CONTROLLER, 'the cluster has no controller at the moment');
  }

  /** Connecting goes on after the time is over, so that a slow login serves a later request. */
  private connectWithTimeout(nodeId: number | undefined, channel: Channel, timeoutMs: number | undefined) {
    const connecting = this.connect(nodeId, channel);
    if (!this.isImpatient || nodeId === undefined || timeoutMs === undefined) return connecting;
    // A refusal says more than a timeout, and is heard only after the pause between attempts.
    const node = this.known.brokers.get(nodeId);
    const isPausing = node !== undefined && this.pool.isBackingOff(node);
    const withinMs = Math.max(timeoutMs, isPausing ? 2 * this.settings.reconnectBackoffMaxMs : 0);
    return new Promise<OpenConnection>((resolve, reject) => {
      const timer = this.env.timers.after(withinMs, () =>
        reject(new NetworkError('timed-out', `broker ${nodeId} has not answered within ${withinMs} ms`)),
      );
      connecting.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  private async connect(nodeId: number | undefined, channel: Channel): Promise<OpenConnection> {
    if (this.closed) throw new KafkaError('CLOSED', 'the client is closed');
    if (nodeId === undefined) return this.connectToAny();
    const node = this.known.brokers.get(nodeId) ?? (await this.refresh()).brokers.get(nodeId);
    if (node !== undefined) return this.pool.toBroker(node, channel);
    const gone = new BrokerError(
      ErrorCode.BROKER_NOT_AVAILABLE,
      `broker ${nodeId}`,
      'no such broker is alive',
    );
    // Unlike a broker's own answer of that name: a leader has died since it was looked up, and another one will come.
    throw Object.assign(gone, { retriable: true });
  }

  private connectToAny(): Promise<OpenConnection> {
    return firstReachable(
      this.env.timers,
      this.connectCandidates(),
      this.isImpatient ? HEAD_START_MS : undefined,
    );
  }

  /** Brokers that are connected, the least busy first; those that may be connected to; the bootstrap servers again. */
  private *connectCandidates(): Generator<ConnectCandidate, void> {
    const { pool, isImpatient } = this;
    const { random } = this.env;
    const way = (isBootstrap: boolean, connect: ConnectCandidate['connect']): ConnectCandidate => ({
      isBootstrap,
      connect: isImpatient ? async () => pool.ensureResponsive(await connect()) : connect,
    });
    const nodes = [...this.known.brokers.values()];
    const connected = nodes
      .map((node) => ({ node, load: pool.loadOf(node) }))
      .filter((entry): entry is { node: BrokerNode; load: number } => entry.load !== undefined)
      .sort((a, b) => a.load - b.load)
      .map(({ node }) => node);
    for (const node of connected) yield way(false, () => pool.toBroker(node, 'data'));
    const others = nodes.filter((node) => !connected.includes(node) && !pool.isBackingOff(node));
    while (others.length > 0)
      for (const node of others.splice(random.below(others.length), 1))
        yield way(false, () => pool.toBroker(node, 'data'));
    const { bootstrap } = this.settings;
    const start = random.below(bootstrap.length);
    for (const address of [...bootstrap.slice(start), ...bootstrap.slice(0, start)])
      yield way(true, () => pool.toBootstrap(address));
  }

  private notifyListeners(): void {
    for (const listener of [...this.listeners]) listener(this.known);
  }

  private learnBroker(node: BrokerNode): void {
    this.known = this.known.withBroker(node);
  }

  private forget(target: { readonly coordinator: CoordinatorType; readonly key: string }): void {
    this.coordinators.delete(`${target.coordinator} ${target.key}`);
  }
}
