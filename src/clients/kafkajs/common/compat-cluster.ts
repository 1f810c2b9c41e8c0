import { getOrPut } from '../../../base/collections.ts';
import { errorMessage } from '../../../base/error-message.ts';
import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { Draft, Infer, Message } from '../../../wire/kafka/schema/index.ts';
import { AdminCall } from '../../kafka/admin/admin-call.ts';
import { listOffsets } from '../../kafka/admin/list-offsets.ts';
import { Cluster, type RequestOptions, type Target } from '../../kafka/cluster/cluster.ts';
import type { ClusterMetadata, TopicInfo } from '../../kafka/cluster/cluster-metadata.ts';
import type { ClusterOptions } from '../../kafka/cluster/cluster-options.ts';
import { AuthenticationError } from '../../kafka/network/authentication-error.ts';
import type { ApiMessages } from '../../kafka/network/broker-connection.ts';
import type { RequestObserver } from '../../kafka/network/request-observer.ts';
import type { SecurityConfig } from '../../kafka/security/security-config.ts';
import type {
  BrokerMetadata,
  KafkaConfig,
  PartitionMetadata,
  RetryOptions,
  TopicOffsets,
} from '../types/common.ts';
import { EARLIEST_OFFSET, LATEST_OFFSET } from '../types/constants.ts';
import type { CoordinatorMetadata, Cluster as KafkaJSCluster } from '../types/consumer.ts';
import {
  KafkaJSConnectionError,
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSTopicMetadataNotLoaded,
} from '../types/errors.ts';
import type { Logger } from '../types/logging.ts';
import { hasType } from './error-kinds.ts';
import { protocolError, throwIfCode, toKafkaJSError } from './error-types.ts';
import { NEVER_MS } from './numeric-options.ts';
import { type Attempt, Bail, createRetrier, type Retrier } from './retrier.ts';

/** The request and metadata settings of one kafkajs client. */
export interface CompatClusterOptions {
  readonly config: KafkaConfig;
  readonly securityConfig: SecurityConfig | undefined;
  readonly logger: Logger;
  readonly retry: RetryOptions | undefined;
  readonly metadataMaxAge?: number | undefined;
  readonly allowAutoTopicCreation: boolean;
  readonly isolationLevel: number;
  /** Whether calls connect automatically, as in the kafkajs admin client. */
  readonly connectsItself?: boolean;
  readonly observer: RequestObserver;
}

export const DEFAULT_CLIENT_ID = 'kafkajs';
const DEFAULT_METADATA_MAX_AGE_MS = 300_000;
const DEFAULT_CONNECTION_TIMEOUT_MS = 1000;
const DEFAULT_REQUEST_TIMEOUT_MS = 30_000;

export function requestTimeoutOf(config: KafkaConfig): number {
  return config.enforceRequestTimeout === false
    ? NEVER_MS
    : (config.requestTimeout ?? DEFAULT_REQUEST_TIMEOUT_MS);
}

/** Converts kafkajs options to those of the native clients. */
export function clusterOptions(options: CompatClusterOptions, brokers: readonly string[]): ClusterOptions {
  const { config } = options;
  return {
    bootstrapServers: brokers,
    resolveBootstrapServers: typeof config.brokers === 'function' ? () => brokersOf(config) : undefined,
    clientId: config.clientId ?? DEFAULT_CLIENT_ID,
    connectTimeoutMs: config.connectionTimeout ?? DEFAULT_CONNECTION_TIMEOUT_MS,
    requestTimeoutMs: requestTimeoutOf(config),
    metadataMaxAgeMs: options.metadataMaxAge ?? DEFAULT_METADATA_MAX_AGE_MS,
    securityConfig: options.securityConfig,
    observer: options.observer,
  };
}

/** Resolves the configured broker addresses. Rejects with a KafkaJSNonRetriableError if they are invalid. */
async function brokersOf({ brokers }: KafkaConfig): Promise<string[]> {
  let found: unknown;
  try {
    found = typeof brokers === 'function' ? await brokers() : brokers;
  } catch (error) {
    throw new KafkaJSConnectionError(`Failed to connect: "config.brokers" threw: ${errorMessage(error)}`);
  }
  if (!Array.isArray(found))
    throw new KafkaJSNonRetriableError('Failed to connect: brokers should be an array');
  if (found.length === 0) throw new KafkaJSNonRetriableError('Failed to connect: brokers array is empty');
  const strange = found.findIndex((broker) => typeof broker !== 'string' || broker === '');
  if (strange < 0) return found;
  // The test kit's `cluster.brokers` lists servers, which have an address.
  const hint =
    typeof found[strange]?.address === 'string'
      ? ": pass cluster.bootstrapServers.split(','), not cluster.brokers"
      : '';
  throw new KafkaJSNonRetriableError(
    `Failed to connect: broker at index ${strange} is invalid "${typeof found[strange]}"${hint}`,
  );
}

/** One attempt of a call of the native admin client. The facade retries it as kafkajs's `retry` option says. */
export class SingleAttempt extends AdminCall {
  constructor(cluster: Cluster) {
    super(cluster, { timeoutMs: 0 });
  }

  override get requestTimeoutMs(): number {
    return this.cluster.settings.requestTimeoutMs;
  }
}

/**
 * The native {@link Cluster} with kafkajs's methods, errors and retries. Connections, metadata and coordinators are the
 * native cluster's; `connect` after `disconnect` creates a new one. The error of a topic fails only calls that name it.
 */
export class CompatCluster implements KafkaJSCluster {
  readonly env: Env;
  readonly options: CompatClusterOptions;
  /** The topics that `refreshMetadata` covers. */
  private readonly targetTopics = new Set<string>();
  private readonly retrier: Retrier;
  private cluster: Cluster | undefined;
  /** The addresses of the last connect. */
  private addresses: readonly string[] = [];
  private connecting: Promise<void> | undefined;
  /** Aborted by `disconnect`, which ends the retries of a connect. */
  private abort = new AbortController();
  /** The cluster until a native producer has taken over its connections. */
  private unclaimed: Cluster | undefined;

  constructor(env: Env, options: CompatClusterOptions) {
    this.env = env;
    this.options = options;
    this.retrier = createRetrier(env, options.retry);
  }

  get brokers(): readonly string[] {
    return this.addresses;
  }

  isConnected(): boolean {
    return this.cluster !== undefined;
  }

  /** `disconnect` ends its retries. The attempt in progress decides the result, so it resolves only if a broker has responded. */
  connect(): Promise<void> {
    if (this.connecting !== undefined) return this.connecting;
    const connecting = this.open(this.abort.signal).catch((error: unknown) => {
      if (this.connecting === connecting) this.connecting = undefined;
      throw error;
    });
    this.connecting = connecting;
    return connecting;
  }

  /** Takes effect at once: a `connect` that follows gets a new cluster, even if this call is not awaited. */
  async disconnect(): Promise<void> {
    const { abort, cluster } = this;
    this.abort = new AbortController();
    this.connecting = undefined;
    this.cluster = undefined;
    this.unclaimed = undefined;
    abort.abort();
    cluster?.close();
  }

  /**
   * Returns the connected cluster to the first native producer, which takes over its connections. A producer with
   * other `acks` opens its own, so that its requests do not queue behind those that wait for replicas.
   */
  claimConnections(): Cluster | undefined {
    const { unclaimed } = this;
    this.unclaimed = undefined;
    return unclaimed;
  }

  /** Sends a request and returns the response. Rejects with kafkajs's errors. */
  async request<Q extends Message, R extends Message>(
    target: Target,
    messages: ApiMessages<Q, R>,
    body: Draft<Q> | ((version: number) => Draft<Q>),
    options: RequestOptions = {},
  ): Promise<Infer<R>> {
    try {
      return await this.live.request(target, messages, body, options);
    } catch (error) {
      throw toKafkaJSError(error);
    }
  }

  /**
   * Retries `attempt` with backoff while `isTransient` holds for its error, and until `disconnect`. Other errors reach the
   * caller unwrapped.
   */
  async retrying<T>(
    attempt: (cluster: Cluster) => Promise<T>,
    isTransient: (error: Error, facts: Attempt) => boolean = isRetriable,
    retrier = this.retrier,
  ): Promise<T> {
    if (this.options.connectsItself === true) await this.connect();
    const cluster = this.live;
    return retrier(async (facts) => {
      // Another attempt of an admin call would connect again.
      if (cluster.isClosed) throw new Bail(new KafkaJSNonRetriableError('the client is closed'));
      try {
        return await attempt(cluster);
      } catch (thrown) {
        const error = toKafkaJSError(thrown);
        throw !cluster.isClosed && isTransient(error, facts) ? error : new Bail(error);
      }
    }, cluster);
  }

  /** Invalidates the cached coordinator of a group if this error shows that it has moved. */
  coordinatorMoved(groupId: string, errorCode: number): void {
    this.cluster?.coordinatorMoved('group', groupId, errorCode);
  }

  /** Creates no topic. A topic that has been deleted has no partitions afterwards. */
  async refreshMetadata(): Promise<void> {
    await this.retrying((cluster) => cluster.askMetadata([...this.targetTopics], false));
  }

  async refreshMetadataIfNecessary(): Promise<void> {
    await this.retrying((cluster) => {
      const isComplete = [...this.targetTopics].every((name) =>
        hasLeaders(cluster.metadata.topics.get(name)),
      );
      return isComplete ? cluster.freshMetadata({ timeoutMs: 0 }) : cluster.refresh();
    });
  }

  addTargetTopic(topic: string): Promise<void> {
    return this.addMultipleTargetTopics([topic]);
  }

  /** Rejects with the first error among the new topics, and then adds none of them. */
  async addMultipleTargetTopics(topics: string[]): Promise<void> {
    const added = topics.filter((topic) => !this.targetTopics.has(topic));
    if (added.length === 0) return;
    await this.fetchTopics(added);
    for (const topic of added) this.targetTopics.add(topic);
    this.cluster?.track(this.targetTopics);
  }

  /** Fetches the current metadata of these topics. Rejects with the first topic error. */
  fetchTopics(topics: readonly string[]): Promise<ClusterMetadata> {
    return this.retrying((cluster) => this.requestTopics(cluster, topics), isRetriableUnlessMissing);
  }

  /** Metadata of all topics, or of the named ones once their partitions have leaders. */
  async metadata({
    topics = [],
  }: {
    topics?: readonly string[];
  } = {}): Promise<BrokerMetadata & { clusterId: string; controllerId: number }> {
    const found = await this.retrying(async (cluster) => {
      if (topics.length === 0) return cluster.askMetadata(null, false);
      const named = await this.requestTopics(cluster, topics);
      if (topics.every((topic) => hasLeaders(named.topics.get(topic)))) return named;
      throw protocolError(ErrorCode.LEADER_NOT_AVAILABLE);
    }, isRetriableUnlessMissing);
    return {
      brokers: [...found.brokers.values()].map(({ id, host, port, rack }) => ({
        nodeId: id,
        host,
        port,
        ...(rack !== null && { rack }),
      })),
      clusterId: found.clusterId ?? '',
      controllerId: found.controllerId,
      topicMetadata: (topics.length === 0 ? [...found.topics.keys()] : topics).map((topic) => ({
        topicErrorCode: 0,
        topic,
        partitionMetadata: partitionsOf(found.topics.get(topic)),
      })),
    };
  }

  getNodeIds(): number[] {
    return [...this.live.metadata.brokers.keys()];
  }

  findTopicPartitionMetadata(topic: string): PartitionMetadata[] {
    const { brokers, topics } = this.live.metadata;
    if (brokers.size === 0) throw new KafkaJSTopicMetadataNotLoaded('Topic metadata not loaded', { topic });
    return partitionsOf(topics.get(topic));
  }

  findLeaderForPartitions(topic: string, partitions: readonly number[]): { [leader: string]: number[] } {
    const wanted = new Set(partitions.map(Number));
    const byLeader = new Map<number, number[]>();
    for (const { partitionId, leader } of this.findTopicPartitionMetadata(topic)) {
      if (wanted.has(partitionId)) getOrPut(byLeader, leader, () => []).push(partitionId);
    }
    return Object.fromEntries(byLeader);
  }

  async findGroupCoordinatorMetadata({ groupId }: { groupId: string }): Promise<CoordinatorMetadata> {
    const nodeId = await this.coordinatorOf(groupId);
    const node = this.live.metadata.brokers.get(nodeId);
    return { errorCode: 0, coordinator: { nodeId, host: node?.host ?? '', port: node?.port ?? -1 } };
  }

  coordinatorOf(groupId: string): Promise<number> {
    return this.retrying((cluster) => cluster.coordinatorOf('group', groupId));
  }

  defaultOffset({ fromBeginning }: { fromBeginning: boolean }): number {
    return fromBeginning ? EARLIEST_OFFSET : LATEST_OFFSET;
  }

  /** The offsets of partitions at a timestamp, or at the start or end of their logs. */
  fetchTopicsOffset(
    topics: readonly {
      topic: string;
      partitions: readonly { partition: number }[];
      fromBeginning?: boolean | undefined;
      fromTimestamp?: number | undefined;
    }[],
  ): Promise<TopicOffsets[]> {
    const isolationLevel = this.options.isolationLevel === 0 ? 'read_uncommitted' : 'read_committed';
    return Promise.all(
      topics.map(async ({ topic, partitions, fromBeginning = false, fromTimestamp }) => {
        const at = { timestampMs: fromTimestamp ?? this.defaultOffset({ fromBeginning }) };
        const queries = partitions.map(({ partition }) => ({ topic, partition: Number(partition), at }));
        const listed = await this.retrying((cluster) =>
          listOffsets(new SingleAttempt(cluster), queries, { isolationLevel }),
        );
        return {
          topic,
          partitions: [...listed.values()].map(({ partition, offset }) => ({
            partition,
            offset: String(offset),
          })),
        };
      }),
    );
  }

  /** Throws a KafkaJSError while there is no connection. */
  get live(): Cluster {
    if (this.cluster === undefined)
      throw new KafkaJSError('The client is not connected: call connect() first');
    return this.cluster;
  }

  private async open(signal: AbortSignal): Promise<void> {
    const log = this.options.logger.namespace('BrokerPool');
    let failure: Error | undefined;
    const attempt = async (facts: Attempt): Promise<void> => {
      if (signal.aborted && failure !== undefined) throw new Bail(failure);
      if (facts.retryCount > 0) this.addresses = await brokersOf(this.options.config);
      try {
        await this.openOnce(signal);
      } catch (thrown) {
        const error = toKafkaJSError(thrown);
        if (thrown instanceof AuthenticationError && !isRetriable(error)) {
          log.error(error.message, { ...facts });
          throw new Bail(error);
        }
        log.error(`Failed to connect to seed broker, trying another broker from the list: ${error.message}`, {
          ...facts,
        });
        failure = new KafkaJSNumberOfRetriesExceeded(error, facts);
        throw error;
      }
    };
    this.addresses = await brokersOf(this.options.config);
    // The pause rejects only if it is aborted, which the next attempt reports.
    await this.retrier(attempt, {
      backOff: (ms) => pause(this.env.timers, ms, signal).catch(() => undefined),
    });
  }

  private async openOnce(signal: AbortSignal): Promise<void> {
    const native = clusterOptions(this.options, this.addresses);
    const resolve = native.resolveBootstrapServers;
    const cluster = new Cluster(this.env, {
      ...native,
      // Each attempt to connect has just called the function.
      resolveBootstrapServers: resolve && (() => (this.isConnected() ? resolve() : this.addresses)),
    });
    cluster.track(this.targetTopics);
    try {
      await cluster.refresh();
    } catch (error) {
      cluster.close();
      throw error;
    }
    if (signal.aborted) return cluster.close();
    cluster.reuseBootstrapConnections();
    this.cluster = cluster;
    this.unclaimed = cluster;
  }

  private async requestTopics(cluster: Cluster, topics: readonly string[]): Promise<ClusterMetadata> {
    const found = await cluster.askMetadata(topics, this.options.allowAutoTopicCreation);
    for (const topic of topics) throwIfCode(found.topicErrors.get(topic) ?? ErrorCode.NONE);
    return found;
  }
}

export function partitionsOf(topic: TopicInfo | undefined): PartitionMetadata[] {
  return (topic?.partitions ?? []).map(({ partition, leader, replicas, isr, offlineReplicas }) => ({
    partitionErrorCode: leader < 0 ? ErrorCode.LEADER_NOT_AVAILABLE : 0,
    partitionId: partition,
    leader,
    replicas: [...replicas],
    isr: [...isr],
    offlineReplicas: [...offlineReplicas],
  }));
}

export function hasLeaders(topic: TopicInfo | undefined): boolean {
  return topic?.partitions.every(({ leader }) => leader >= 0) === true;
}

function isRetriable(error: Error): boolean {
  return error instanceof KafkaJSError && error.retriable;
}

function isRetriableUnlessMissing(error: Error): boolean {
  return isRetriable(error) && !hasType(error, 'UNKNOWN_TOPIC_OR_PARTITION');
}
