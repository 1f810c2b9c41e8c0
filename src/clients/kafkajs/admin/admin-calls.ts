import type { Env } from '../../../env/env.ts';
import type { Cluster } from '../../kafka/cluster/cluster.ts';
import type { CompatCluster } from '../common/compat-cluster.ts';
import { hasType } from '../common/error-kinds.ts';
import { type Attempt, createRetrier, type Retrier } from '../common/retrier.ts';
import type { RetryOptions } from '../types/common.ts';
import { KafkaJSNonRetriableError } from '../types/errors.ts';
import type { Logger } from '../types/logging.ts';

export interface AdminDependencies {
  readonly env: Env;
  readonly cluster: CompatCluster;
  readonly logger: Logger;
  readonly retry: RetryOptions;
}

/** Runs the admin client's calls with kafkajs's retry rules, such as a retry after a controller change. */
export class AdminCalls {
  readonly cluster: CompatCluster;
  readonly logger: Logger;
  private readonly retrier: Retrier;

  constructor({ env, cluster, logger, retry }: AdminDependencies) {
    this.cluster = cluster;
    this.logger = logger;
    this.retrier = createRetrier(env, retry);
  }

  /** Retries `attempt` after every retriable error, as the admin client's `retry` option says. */
  retrying<T>(attempt: (cluster: Cluster) => Promise<T>): Promise<T> {
    return this.cluster.retrying(attempt, undefined, this.retrier);
  }

  /** As {@link retrying}, but a final error is wrapped in a KafkaJSNonRetriableError, as kafkajs does for some calls. */
  retryingWrapped<T>(attempt: (cluster: Cluster) => Promise<T>): Promise<T> {
    return this.cluster.retrying(
      attempt,
      (error) => !(error instanceof KafkaJSNonRetriableError),
      this.retrier,
    );
  }

  /** Retries `attempt` after these errors only, with a warning: repeating a change after a lost response is not safe. */
  retryingAfter<T>(types: readonly string[], what: string, attempt: () => Promise<T>): Promise<T> {
    const isTransient = (error: Error, facts: Attempt): boolean => {
      if (!hasType(error, ...types)) return false;
      this.logger.warn(`Could not ${what}`, { error: error.message, ...facts });
      return true;
    };
    return this.cluster.retrying(attempt, isTransient, this.retrier);
  }

  /** Looks up the controller before each attempt. Errors other than NOT_CONTROLLER and `transient` are final. */
  atController<T>(what: string, attempt: () => Promise<T>, transient: readonly string[] = []): Promise<T> {
    return this.retryingAfter(['NOT_CONTROLLER', ...transient], what, async () => {
      await this.cluster.refreshMetadata();
      return attempt();
    });
  }

  /** The current partition numbers of a topic, ascending. */
  async partitionsOf(topic: string): Promise<number[]> {
    const { topics } = await this.cluster.fetchTopics([topic]);
    return (topics.get(topic)?.partitions ?? []).map(({ partition }) => partition);
  }
}

/** Throws a KafkaJSNonRetriableError unless the condition holds. */
export function check(isSo: boolean, problem: string): void {
  if (!isSo) throw new KafkaJSNonRetriableError(problem);
}

/** Throws for the first item that is not valid. kafkajs applies each rule to all items before the next rule. */
export function checkEach<T>(
  items: readonly T[],
  isValid: (item: T) => boolean,
  problem: (item: T) => string,
): void {
  for (const item of items) if (!isValid(item)) throw new KafkaJSNonRetriableError(problem(item));
}

export function checkGroupAndTopic(groupId: unknown, topic: unknown): void {
  check(Boolean(groupId), `Invalid groupId ${groupId}`);
  check(Boolean(topic), `Invalid topic ${topic}`);
}

/** Checks that every entry names a topic and that no topic appears twice. */
export function checkTopicEntries(entries: unknown, what: string): void {
  check(Array.isArray(entries), `Invalid ${what} array ${entries}`);
  const topics = (entries as readonly { topic: unknown }[]).map((entry) => entry?.topic);
  check(
    topics.every((topic) => typeof topic === 'string'),
    `Invalid ${what} array, the topic names have to be a valid string`,
  );
  check(
    new Set(topics).size === topics.length,
    `Invalid ${what} array, it cannot have multiple entries for the same topic`,
  );
}
