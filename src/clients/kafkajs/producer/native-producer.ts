import { getOrPut } from '../../../base/collections.ts';
import type { Env } from '../../../env/env.ts';
import { ErrorCode, errorOf } from '../../../wire/kafka/errors.ts';
import { EndTxnRequest, EndTxnResponse } from '../../../wire/kafka/messages/26-end-txn.ts';
import type { Cluster } from '../../kafka/cluster/cluster.ts';
import type { TopicInfo } from '../../kafka/cluster/cluster-metadata.ts';
import { BrokerError, isKafkaError, isRetriable } from '../../kafka/common/kafka-error.ts';
import { OutageRetries } from '../../kafka/producer/outage-retries.ts';
import { Producer } from '../../kafka/producer/producer.ts';
import type { ProducerOptions } from '../../kafka/producer/producer-options.ts';
import type { ProducerIdAndEpoch } from '../../kafka/producer/state/producer-batch.ts';
import { isFencing, toKafkaJSError } from '../common/error-types.ts';
import { Bail, createRetrier } from '../common/retrier.ts';
import type { RetryOptions } from '../types/common.ts';
import { KafkaJSMetadataNotLoaded, KafkaJSNumberOfRetriesExceeded } from '../types/errors.ts';
import { SizeLimits } from './size-limits.ts';

type Options = ProducerOptions & { readonly deliveryTimeoutMs: number };

/** The state that a transactional producer passes to its replacement after `disconnect` or a fatal error. */
export interface Predecessor {
  readonly producer: ProducerIdAndEpoch;
  readonly canBumpEpoch: boolean;
  /** Set if the producer knows that it is fenced, and its own transaction timeout cannot be the cause. */
  readonly fencedBy: Error | undefined;
  /**
   * Whether its transaction is past its timeout and was certainly open at the coordinator. The next epoch can
   * then only come from the coordinator's abort: a newer producer would get the epoch after that.
   */
  readonly mayHaveTimedOut: boolean;
}

/** Version 5 would bump the epoch. */
const END_TXN_VERSIONS = { min: 0, max: 4 };

/** The native producer, with what the facade needs beyond its public methods. */
export class NativeProducer extends Producer {
  readonly sizeLimits: SizeLimits = new SizeLimits(this.cluster);
  private readonly given: Options;
  private readonly retry: RetryOptions;
  private readonly lookups = new Map<string, Promise<TopicInfo>>();
  /** How many records were acknowledged before the last transaction. */
  private acknowledgedBefore = 0;

  constructor(env: Env, options: Options, retry: RetryOptions, connected: Cluster | undefined) {
    super(env, options);
    if (connected !== undefined) this.cluster.takeOver(connected);
    this.given = options;
    this.retry = retry;
  }

  /** Whether a fatal error keeps it from any further transaction. */
  get hasFailed(): boolean {
    return this.transactions?.state.phase === 'fatal';
  }

  /** Undefined until it has a producer id. */
  get asPredecessor(): Predecessor | undefined {
    if (this.transactions?.producer.hasId !== true) return undefined;
    const { producer, state } = this.transactions;
    const wasOpen = state.isNew ? this.metrics().recordsAcknowledged > this.acknowledgedBefore : true;
    const mayHaveTimedOut = state.hasBegun && wasOpen && !state.mayHaveEnded && state.isOverdue;
    const fencedBy = this.hasFailed && isFencing(state.error) && !mayHaveTimedOut ? state.error : undefined;
    return { producer: producer.producer, canBumpEpoch: state.canBumpEpoch, fencedBy, mayHaveTimedOut };
  }

  /** Undefined also while earlier records may need another partition, because later ones must not overtake them. */
  knownTopic(name: string): TopicInfo | undefined {
    return this.sender.missingPartitions.has(name) ? undefined : this.latestTopic(name);
  }

  latestTopic(name: string): TopicInfo | undefined {
    const topic = this.cluster.metadata.topics.get(name);
    return topic?.partitions.length ? topic : undefined;
  }

  /** Retries as kafkajs's `retry` option says, for `deliveryTimeoutMs` at most. Concurrent calls share the requests. */
  async lookUpTopic(name: string): Promise<TopicInfo> {
    const topic = await getOrPut(this.lookups, name, () =>
      this.requestTopic(name).finally(() => this.lookups.delete(name)),
    );
    const { missingPartitions } = this.sender;
    if (!missingPartitions.has(name)) return topic;
    await missingPartitions.resolved(name);
    return this.latestTopic(name) ?? topic;
  }

  /**
   * Finishes the last transaction if necessary, and gets an epoch if there is none. A producer that replaces
   * a `predecessor` gets an epoch only if the predecessor is not fenced.
   */
  async prepareTransaction(predecessor: Predecessor | undefined): Promise<void> {
    const { transactions } = this;
    await transactions?.finish();
    this.acknowledgedBefore = this.metrics().recordsAcknowledged;
    if (transactions?.state.phase !== 'uninitialized') return;
    if (predecessor !== undefined && !transactions.producer.hasId) {
      const producer = await this.currentEpochOf(predecessor);
      // InitProducerId then names the epoch, and fails if another producer has taken over since the check (KIP-360).
      if (predecessor.canBumpEpoch) transactions.producer.setProducer(producer);
    }
    await this.initTransactions();
  }

  /** Fails the pending calls with this message, also while `close` waits for them. */
  abandon(message: string): void {
    this.closeNow(message);
    void this.close({ timeoutMs: 0 });
  }

  /** Fails the open transaction, as the broker's rejection of an oversized message would. */
  messageTooLarge(): void {
    this.transactions?.fail(new BrokerError(ErrorCode.MESSAGE_TOO_LARGE, 'a message of the transaction'));
  }

  protected override recordRefused(): void {
    // In kafkajs a failed send does not fail the transaction: the program decides whether to commit.
  }

  /** Rejects if another producer has taken over. */
  private async currentEpochOf({
    producer,
    fencedBy,
    mayHaveTimedOut,
  }: Predecessor): Promise<ProducerIdAndEpoch> {
    if (fencedBy !== undefined) throw fencedBy;
    if (mayHaveTimedOut) {
      const afterTimeout = { id: producer.id, epoch: producer.epoch + 1 };
      try {
        return await this.checkEpoch(afterTimeout);
      } catch (error) {
        if (!isFencing(error)) throw error;
      }
    }
    return this.checkEpoch(producer);
  }

  /**
   * Checks the epoch with an abort, which changes nothing if the epoch is wrong. InitProducerId cannot do that: Apache's
   * coordinator (3.9) aborts a successor's open transaction, and fences it, before it compares epochs.
   */
  private async checkEpoch(producer: ProducerIdAndEpoch): Promise<ProducerIdAndEpoch> {
    const { cluster } = this;
    const { transactionalId = '' } = this.given;
    const retries = new OutageRetries(this.given.pace);
    const isTransient = (error: unknown): boolean =>
      isKafkaError(error, 'UNREACHABLE')
        ? retries.mayRetry(cluster.env.clock.monotonicMs())
        : isRetriable(error);
    const attempt = async (): Promise<ProducerIdAndEpoch> => {
      const { errorCode } = await cluster.request(
        { coordinator: 'transaction', key: transactionalId },
        { request: EndTxnRequest, response: EndTxnResponse },
        { transactionalId, producerId: producer.id, producerEpoch: producer.epoch, committed: false },
        { versions: END_TXN_VERSIONS },
      );
      // Other errors mean that there is nothing to abort, or InitProducerId reports them too.
      const isFenced =
        errorCode === ErrorCode.PRODUCER_FENCED || errorCode === ErrorCode.INVALID_PRODUCER_EPOCH;
      if (!isFenced && !errorOf(errorCode).retriable) return producer;
      cluster.coordinatorMoved('transaction', transactionalId, errorCode);
      throw new BrokerError(errorCode, `transactional id ${transactionalId}`);
    };
    return cluster.retry(attempt, { isTransient });
  }

  private requestTopic(name: string): Promise<TopicInfo> {
    const { cluster, given } = this;
    const { env } = cluster;
    const endMs = env.clock.monotonicMs() + given.deliveryTimeoutMs;
    const allowAutoCreate = given.allowAutoTopicCreation === true;
    const retrier = createRetrier(env, this.retry);
    return retrier(async (facts) => {
      try {
        const topic = await cluster.topic(name, { timeoutMs: 0, allowAutoCreate });
        if (topic.partitions.length > 0) return topic;
        await cluster.refresh();
        throw new KafkaJSMetadataNotLoaded('Producing to topic without metadata');
      } catch (thrown) {
        const error = toKafkaJSError(thrown);
        if (cluster.isClosed) throw new Bail(error);
        if (env.clock.monotonicMs() + facts.retryTime < endMs) throw error;
        throw new Bail(new KafkaJSNumberOfRetriesExceeded(error, facts));
      }
    }, cluster);
  }
}
