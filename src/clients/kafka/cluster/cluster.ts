import { unlessAborted } from '../../../base/abort.ts';
import { OutageLog } from '../../../base/outage-log.ts';
import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { MetadataRequest, MetadataResponse } from '../../../wire/kafka/messages/03-metadata.ts';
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
import { retryBackoffOf } from './backoff.ts';
import { BootstrapList } from './bootstrap-list.ts';
import { BrokerPool, type Channel, type OpenConnection } from './broker-pool.ts';
import { type BrokerNode, ClusterMetadata, type NewLeader, type TopicInfo } from './cluster-metadata.ts';
import { type ClusterOptions, type ClusterSettings, clusterSettings } from './cluster-options.ts';
import { connectCandidates, hasEqualCandidates } from './connect-candidates.ts';
import { ConnectionTroubles } from './connection-troubles.ts';
import { type CoordinatorKey, Coordinators, type CoordinatorType, coordinatorName } from './coordinators.ts';
import { firstReachable } from './first-reachable.ts';
import { hedged } from './hedged-request.ts';
import { hasSameTopics, isRefreshOf, metadataAfter } from './metadata-after.ts';
import { MissingLeaders } from './missing-leaders.ts';
import { Waits } from './waits.ts';

/** If the broker count has not changed for this long, no more brokers are expected. */
const BROKERS_SETTLED_MS = 5000;

/** With `isImpatient`, how long to wait for one broker before also trying the next. */
const HEAD_START_MS = 250;

/** The destination of a request: a broker id, any broker, the controller, or the coordinator of a key. */
export type Target = number | 'any' | 'controller' | CoordinatorKey;

export interface RequestOptions {
  /** The response timeout. Default `requestTimeoutMs`. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** The versions that the caller supports. Default: all versions of the schema. */
  readonly versions?: { readonly min: number; readonly max: number };
  /** Default: `coordinator` for coordinators, otherwise `data`. */
  readonly channel?: Channel;
  /** Lets the process exit before the response arrives. Default false. */
  readonly inBackground?: boolean;
  /** With the target `any`, also asks a second broker if the response is late. Default false. */
  readonly isHedged?: boolean;
  /** @internal With the target `any`, asks a random one of the least loaded brokers instead of the first. */
  readonly isSpread?: boolean;
}

export interface RetryOptions {
  /** Default `apiTimeoutMs`. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Selects the errors to retry. Default: those that are `retriable`. */
  readonly isTransient?: (error: unknown) => boolean;
}

export interface TopicOptions extends RetryOptions {
  /** Whether brokers may auto-create a missing topic, if they are configured to. Default false. */
  readonly allowAutoCreate?: boolean;
}

/** A response with its API version and the broker that sent it. */
export interface BrokerResponse<R> {
  readonly response: R;
  readonly version: number;
  readonly nodeId: number | undefined;
}

/**
 * One client's view of a cluster: broker connections, topic metadata and coordinators. The producer, consumer
 * and admin client are built on it.
 *
 * Only {@link retry} retries. A failed request invalidates whatever proved stale, so that the next attempt
 * looks it up again.
 */
export class Cluster {
  /** Its log names the client, if the options have a `clientId`. */
  readonly env: Env;
  readonly settings: ClusterSettings;
  readonly missingLeaders: MissingLeaders;
  /** @internal */
  readonly waits: Waits;
  /**
   * @internal Whether lookups go to a random one of the least loaded brokers, so that a broker with stale metadata does
   * not get them all. An admin client keeps to the first, so that successive calls see each change once it has appeared.
   */
  spreadsLookups = false;
  private pool: BrokerPool;
  private readonly bootstrapList: BootstrapList | undefined;
  private troubles: ConnectionTroubles;
  private readonly isImpatient: boolean;
  private known = ClusterMetadata.EMPTY;
  /** The topics that every refresh requests; `undefined` means all topics. */
  private tracked: Set<string> | undefined = new Set();
  /** The topics given to {@link track}. They stay tracked even if they do not exist. */
  private subscribed: ReadonlySet<string> = new Set();
  private prunedAtMs: number;
  private refreshing: Promise<ClusterMetadata> | undefined;
  private refreshedAtMs = Number.NEGATIVE_INFINITY;
  /** The highest broker count seen in a response or in the bootstrap list. */
  private maxBrokers: number;
  /** The broker count of the last response, and since when it has been unchanged. */
  private reported = { brokers: 0, sinceMs: Number.NEGATIVE_INFINITY };
  private readonly coordinators: Coordinators;
  private readonly listeners = new Set<(metadata: ClusterMetadata) => void>();
  private closed = false;
  private readonly backoffs = new Set<() => void>();

  /** Connects when the first request is made. Throws a {@link KafkaError} of code INVALID_ARGUMENT. */
  constructor(env: Env, options: ClusterOptions) {
    const { clientId, onConnectionProblem } = options;
    const fields = clientId === undefined ? {} : { clientId };
    // JavaScript programs pass logs without `child`, such as `console`.
    this.env = clientId === undefined ? env : { ...env, log: env.log.child?.(fields) ?? env.log };
    this.settings = clusterSettings(options);
    const resolve = options.resolveBootstrapServers;
    this.bootstrapList = resolve && new BootstrapList(this.env, this.settings, resolve);
    this.isImpatient = options.isImpatient === true;
    this.troubles = new ConnectionTroubles(env, fields, onConnectionProblem);
    const isLogged = onConnectionProblem === undefined || env.waitLog !== undefined;
    this.missingLeaders = new MissingLeaders(env, fields, isLogged);
    this.waits = new Waits({
      env,
      outages: isLogged ? new OutageLog(env, fields) : undefined,
      retryBackoffMaxMs: this.settings.retryBackoffMaxMs,
      idleConnection: () => this.pool.idleConnection(),
    });
    this.coordinators = new Coordinators({
      waits: this.waits,
      brokerOf: (nodeId) => this.known.brokers.get(nodeId),
      addBroker: (node) => {
        this.known = this.known.withBroker(node);
      },
      request: (messages, body, versions) =>
        this.request('any', messages, body, { versions, isHedged: true, isSpread: this.spreadsLookups }),
    });
    this.pool = new BrokerPool(env, this.settings, {
      security: securitySource(env, options),
      troubles: this.troubles,
    });
    this.maxBrokers = this.settings.bootstrap.length;
    this.prunedAtMs = env.clock.monotonicMs();
  }

  /** The latest metadata; empty before the first response. */
  get metadata(): ClusterMetadata {
    return this.known;
  }

  /** A suffix for timeout messages that names the likely cause, or an empty string. */
  get likelyCause(): string {
    const cause = [this.missingLeaders.cause, this.troubles.cause].filter(Boolean).join('; ');
    return cause === '' ? '' : ` (${cause})`;
  }

  get isClosed(): boolean {
    return this.closed;
  }

  /** The level of a feature such as `transaction.version` (KIP-584), or 0 if no broker has reported it. */
  finalizedFeature(name: string): number {
    return this.pool.features?.get(name) ?? 0;
  }

  /** Calls `listener` after each metadata update. Returns a function that removes it. */
  onMetadata(listener: (metadata: ClusterMetadata) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Sets the topics that refreshes request. Topics looked up by name later are added. */
  track(topics: Iterable<string> | 'all'): void {
    this.tracked = topics === 'all' ? undefined : new Set(topics);
    this.subscribed = new Set(this.tracked);
  }

  /** Adds a topic to those that refreshes request, until it is found to be deleted. */
  trackAlso(name: string): void {
    this.tracked?.add(name);
  }

  /** Metadata that is not older than `metadataMaxAgeMs`. */
  async freshMetadata(options: RetryOptions = {}): Promise<ClusterMetadata> {
    const ageMs = this.env.clock.monotonicMs() - this.refreshedAtMs;
    return ageMs < this.settings.metadataMaxAgeMs ? this.known : this.retry(() => this.refresh(), options);
  }

  /** Requests the metadata of all tracked topics. Concurrent calls share one request. */
  refresh(): Promise<ClusterMetadata> {
    this.refreshing ??= this.askMetadata(
      this.tracked === undefined ? null : [...this.tracked],
      false,
    ).finally(() => {
      this.refreshing = undefined;
    });
    return this.refreshing;
  }

  /**
   * Requests metadata for exactly these topics (null: all), whatever is tracked. Topic errors go to
   * `topicErrors` and do not reject.
   */
  async askMetadata(
    topics: readonly string[] | null,
    allowAutoTopicCreation: boolean,
    target: Target = 'any',
  ): Promise<ClusterMetadata> {
    const ask = (isSpread: boolean) =>
      this.request(
        target,
        { request: MetadataRequest, response: MetadataResponse },
        (version) => ({
          // In version 0 an empty list means all topics, and there is no way to request none.
          topics: topics === null ? (version === 0 ? [] : null) : topics.map((name) => ({ name })),
          ...(version >= 4 ? { allowAutoTopicCreation } : {}),
        }),
        { isHedged: true, isSpread },
      );
    const isSpread =
      this.spreadsLookups &&
      target === 'any' &&
      isRefreshOf(this.known, topics) &&
      hasEqualCandidates(this.pool, this.known.brokers.values());
    let response = await ask(isSpread);
    // Unlike leaders, topics have no epoch. Between two brokers that disagree, one would be recreated again and again.
    if (isSpread && !hasSameTopics(this.known, response, topics === null)) response = await ask(false);
    this.troubles.responded(response.brokers);
    throwIfError(response.errorCode, 'metadata of the cluster');
    const requested = topics === null ? undefined : new Set(topics);
    this.known = metadataAfter(
      this.known,
      response,
      (topic) => requested !== undefined && !requested.has(topic),
    );
    const nowMs = this.env.clock.monotonicMs();
    const brokers = response.brokers.length;
    this.waits.brokersListed(brokers);
    this.maxBrokers = Math.max(this.maxBrokers, brokers);
    if (brokers !== this.reported.brokers) this.reported = { brokers, sinceMs: nowMs };
    if (topics === null || topics.length === this.tracked?.size) this.refreshedAtMs = nowMs;
    this.notifyListeners();
    if (requested !== undefined && nowMs - this.prunedAtMs >= this.settings.metadataMaxAgeMs) {
      this.prunedAtMs = nowMs;
      void this.pruneTopics(requested);
    }
    return this.known;
  }

  /** Drops the metadata of deleted topics and stops tracking them, unless they were given to {@link track}. */
  forgetTopics(names: readonly string[]): void {
    const unused = names.filter((name) => !this.subscribed.has(name));
    if (unused.length === 0) return;
    for (const name of unused) this.tracked?.delete(name);
    this.known = this.known.withoutTopics(unused);
  }

  /**
   * Forgets the topics that no longer exist. A response replaces only the topics that were requested, so a
   * long-running client would otherwise keep every topic that it has ever used.
   */
  private async pruneTopics(justRequested: ReadonlySet<string>): Promise<void> {
    const { topics, topicErrors } = this.known;
    const isIdle = (name: string) => !justRequested.has(name) && !this.subscribed.has(name);
    const missing = [...topicErrors].filter(([, code]) => code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    for (const [name] of missing) if (!this.subscribed.has(name)) this.tracked?.delete(name);
    // The caller has yet to read the errors of the topics that it just requested.
    this.forgetTopics([...topicErrors.keys()].filter((name) => isIdle(name) && !this.tracked?.has(name)));
    const idle = [...topics.keys()].filter(isIdle);
    if (idle.length === 0) return;
    try {
      const response = await this.request(
        'any',
        { request: MetadataRequest, response: MetadataResponse },
        { topics: idle.map((name) => ({ name })), allowAutoTopicCreation: false },
        // An older version would recreate a deleted topic.
        { versions: { min: 4, max: MetadataRequest.versions.max }, inBackground: true },
      );
      const gone = response.topics.filter(
        ({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      );
      const isUnchanged = (name: string) => this.known.topics.get(name) === topics.get(name);
      this.forgetTopics(gone.flatMap(({ name }) => name ?? []).filter(isUnchanged));
    } catch (error) {
      this.env.log.debug('cannot check for deleted topics; retrying after metadataMaxAgeMs', { error });
    }
  }

  /**
   * Returns a topic's metadata, from the cache or by retrying until it exists. Rejects with the topic's
   * {@link BrokerError}; a retriable one, such as UNKNOWN_TOPIC_OR_PARTITION, only after `timeoutMs`.
   */
  async topic(name: string, options: TopicOptions = {}): Promise<TopicInfo> {
    const known = this.known.topics.get(name);
    if (known !== undefined) return known;
    this.trackAlso(name);
    const isTransient = options.isTransient ?? isRetriable;
    const attempt = async (): Promise<TopicInfo> => {
      const metadata = await this.askMetadata([name], options.allowAutoCreate ?? false);
      throwIfError(metadata.topicErrors.get(name) ?? ErrorCode.NONE, `topic ${name}`);
      const topic = metadata.topics.get(name);
      if (topic === undefined) {
        throw new BrokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `topic ${name}`);
      }
      // It may have been pruned while it did not exist.
      this.trackAlso(name);
      return topic;
    };
    return this.retry(attempt, {
      ...options,
      isTransient: (error) => isTransient(error) || this.isFromStartingBroker(error),
    });
  }

  /**
   * A broker that has just started knows too few other brokers to place a topic's replicas. This is retried
   * only for a while, because the count also stays low if one broker is listed twice or others are gone for
   * good.
   */
  private isFromStartingBroker(error: unknown): boolean {
    const { brokers, sinceMs } = this.reported;
    if (!isKafkaError(error, 'INVALID_REPLICATION_FACTOR')) return false;
    // A broker that does not even list itself has had no metadata from a controller yet, so keep retrying.
    if (brokers === 0) return true;
    return brokers < this.maxBrokers && this.env.clock.monotonicMs() - sinceMs < BROKERS_SETTLED_MS;
  }

  /**
   * Sends a request and returns the response without checking its error codes. Rejects with a
   * {@link KafkaError}.
   */
  async request<Q extends Message, R extends Message>(
    target: Target,
    messages: ApiMessages<Q, R>,
    body: Draft<Q> | ((version: number) => Draft<Q>),
    options: RequestOptions = {},
  ): Promise<Infer<R>> {
    return (await this.ask(target, messages, body, options)).response;
  }

  /** Like {@link request}, but also returns the API version and the broker id. */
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
      const connecting = this.connectWithTimeout(nodeId, channel, options);
      const open = await unlessAborted(connecting, signal);
      const version = open.versions.highest(messages.request, options.versions);
      const draft = typeof body === 'function' ? (body as (version: number) => Draft<Q>)(version) : body;
      const result = open.connection.request(
        messages,
        version,
        draft,
        timeoutMs === undefined ? { inBackground } : { timeoutMs, inBackground },
      );
      if (target !== 'any' || options.isHedged !== true)
        return { response: await unlessAborted(result, signal), version, nodeId };
      const first = unlessAborted(result, signal).then((response) => ({ response, version, nodeId }));
      const askAgain = (id: number) => this.ask(id, messages, body, options);
      return await hedged(first, {
        env: this.env,
        pool: this.pool,
        brokers: this.known.brokers,
        open,
        askAgain,
      });
    } catch (error) {
      if (error instanceof UnsupportedVersionError) throw new NetworkError('unsupported', error.message);
      if (typeof target === 'object' && isKafkaError(error, 'BROKER_NOT_AVAILABLE')) {
        // The coordinator has died since the lookup, and another broker will take over.
        this.coordinators.forget(target);
        throw new BrokerError(ErrorCode.COORDINATOR_NOT_AVAILABLE, coordinatorName(target), error.message);
      }
      if (error instanceof NetworkError && error.retriable) {
        if (typeof target === 'object') this.coordinators.forget(target);
        else if (target === 'controller') this.forgetController();
      }
      throw error;
    }
  }

  /**
   * Returns the connection to a broker, for callers that pipeline requests. Rejects with a
   * {@link NetworkError} or BROKER_NOT_AVAILABLE.
   */
  async connectTo(nodeId: number, channel: Channel = 'data'): Promise<OpenConnection> {
    return this.connect(nodeId, channel);
  }

  /** @internal Closes one connection. Its requests in flight reject. */
  disconnect(nodeId: number, channel: Channel): void {
    this.pool.disconnect(nodeId, channel);
  }

  /** Rejects with a {@link NetworkError} of kind `unsupported` when the brokers do not serve a request at all. */
  async requireServed(request: Message): Promise<void> {
    const { versions } = await this.connect(undefined, 'data');
    versions.highest(request);
  }

  /**
   * Invalidates the cached coordinator of a key if the error code shows that it has moved. Returns whether it
   * did.
   */
  coordinatorMoved(coordinator: CoordinatorType, key: string, errorCode: number): boolean {
    return this.coordinators.forgetIfMoved({ coordinator, key }, errorCode);
  }

  /** Invalidates the cached controller. */
  forgetController(): void {
    this.known = this.known.withoutController();
  }

  /** The broker that coordinates a key. Rejects with a {@link BrokerError}. */
  coordinatorOf(coordinator: CoordinatorType, key: string): Promise<number> {
    return this.coordinators.find({ coordinator, key });
  }

  /**
   * Retries `attempt` with backoff after transient errors. After `timeoutMs` it rejects with the last error.
   */
  async retry<T>(attempt: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
    const { clock, timers } = this.env;
    const isTransient = options.isTransient ?? isRetriable;
    const endMs = clock.monotonicMs() + (options.timeoutMs ?? this.settings.apiTimeoutMs);
    const waitedFor = new Set<string | undefined>();
    for (let failures = 1; ; failures++) {
      options.signal?.throwIfAborted();
      try {
        const result = await attempt();
        for (const subject of waitedFor) this.waits.ended(subject);
        return result;
      } catch (error) {
        const leftMs = endMs - clock.monotonicMs();
        if (!isTransient(error) || leftMs <= 0 || this.closed) throw error;
        waitedFor.add(this.waits.failed(error));
        const delayMs = Math.min(retryBackoffOf(this, failures), leftMs);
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

  /** Applies the leader hints and broker addresses of a response (KIP-951). */
  learnLeaders(leaders: readonly NewLeader[], nodes: readonly BrokerNode[]): void {
    this.known = this.known.withLeaders(leaders, nodes);
    this.notifyListeners();
  }

  /** Uses each open bootstrap connection for the broker that advertises its address, as kafkajs does. */
  reuseBootstrapConnections(): void {
    for (const node of this.known.brokers.values()) this.pool.reuseBootstrapConnection(node);
  }

  /**
   * Before the first request, takes over the connections and metadata of a cluster with the same client id and
   * security, which makes no more requests. Closing either cluster then closes the connections.
   */
  takeOver(other: Cluster): void {
    this.pool.close();
    this.pool = other.pool;
    this.pool.settings = this.settings;
    this.troubles = other.troubles;
    this.known = other.known;
    this.missingLeaders.metadataChanged(this.known);
  }

  /** Closes all connections. Requests in flight reject. */
  close(): void {
    this.closed = true;
    this.pool.close();
    this.bootstrapList?.close();
    this.listeners.clear();
    for (const end of this.backoffs) end();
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

  /**
   * The connection attempt continues after the timeout, so that a slow authentication can serve a later
   * request.
   */
  private connectWithTimeout(nodeId: number | undefined, channel: Channel, options: RequestOptions) {
    const { timeoutMs, isSpread } = options;
    const connecting = this.connect(nodeId, channel, isSpread);
    if (!this.isImpatient || nodeId === undefined || timeoutMs === undefined) return connecting;
    // Wait out the reconnect backoff: the connection error that follows is more informative than a timeout.
    const node = this.known.brokers.get(nodeId);
    const isPausing = node !== undefined && this.pool.isBackingOff(node);
    const withinMs = Math.max(timeoutMs, isPausing ? 2 * this.settings.reconnectBackoffMaxMs : 0);
    return new Promise<OpenConnection>((resolve, reject) => {
      const timer = this.env.timers.after(withinMs, () =>
        reject(new NetworkError('timed-out', `broker ${nodeId} did not respond within ${withinMs} ms`)),
      );
      connecting.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  private async connect(
    nodeId: number | undefined,
    channel: Channel,
    isSpread = false,
  ): Promise<OpenConnection> {
    if (this.closed) throw new KafkaError('CLOSED', 'the client is closed');
    if (nodeId === undefined) return this.connectToAny(isSpread);
    const node = this.known.brokers.get(nodeId) ?? (await this.refresh()).brokers.get(nodeId);
    if (node !== undefined) return this.pool.toBroker(node, channel);
    const gone = new BrokerError(
      ErrorCode.BROKER_NOT_AVAILABLE,
      `broker ${nodeId}`,
      'the broker is not in the cluster metadata',
    );
    // Retriable, unlike the broker's own error of that name: a leader has died since the lookup and will be
    // replaced.
    throw Object.assign(gone, { retriable: true });
  }

  private connectToAny(isSpread: boolean): Promise<OpenConnection> {
    const connect = (): Promise<OpenConnection> => {
      const { env, pool, isImpatient } = this;
      const candidates = connectCandidates({
        random: env.random,
        pool,
        nodes: [...this.known.brokers.values()],
        bootstrap: () => this.bootstrapList?.addresses ?? this.settings.bootstrap,
        isImpatient,
        isSpread,
      });
      return firstReachable(env.timers, candidates, isImpatient ? HEAD_START_MS : undefined);
    };
    return this.bootstrapList?.connectWith(connect) ?? connect();
  }

  private notifyListeners(): void {
    this.missingLeaders.metadataChanged(this.known);
    this.waits.metadataChanged(this.known);
    for (const listener of [...this.listeners]) listener(this.known);
  }
}
