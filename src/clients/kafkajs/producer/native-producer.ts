import { getOrPut } from '../../../base/get-or-put.ts';
import type { Env } from '../../../env/env.ts';
import { ErrorCode, errorOf } from '../../../wire/kafka/errors.ts';
import { EndTxnRequest, EndTxnResponse } from '../../../wire/kafka/messages/26-end-txn.ts';
import type { TopicInfo } from '../../kafka/cluster/cluster-metadata.ts';
import { BrokerError } from '../../kafka/kafka-error.ts';
import { Producer } from '../../kafka/producer/producer.ts';
import type { ProducerIdAndEpoch } from '../../kafka/producer/producer-batch.ts';
import type { ProducerOptions } from '../../kafka/producer/producer-options.ts';
import { isFencing, toKafkaJSError } from '../error-types.ts';
import { KafkaJSMetadataNotLoaded, KafkaJSNumberOfRetriesExceeded } from '../errors.ts';
import { Bail, createRetrier } from '../retrier.ts';
import type { RetryOptions } from '../types/common.ts';

type Options = ProducerOptions & { readonly deliveryTimeoutMs: number };

/** What a transactional producer leaves to the one that replaces it after `disconnect` or a fatal error. */
export interface Predecessor {
  readonly producer: ProducerIdAndEpoch;
  readonly canBumpEpoch: boolean;
  /** Set if it knows that it is fenced. */
  readonly fencedBy: Error | undefined;
}

/** Version 5 would bump the epoch. */
const END_TXN_VERSIONS = { min: 0, max: 4 };

/** The native producer, with what the facade needs beyond its public methods. */
export class NativeProducer extends Producer {
  private readonly given: Options;
  private readonly retry: RetryOptions;
  private readonly lookups = new Map<string, Promise<TopicInfo>>();

  constructor(env: Env, options: Options, retry: RetryOptions) {
    super(env, options);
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
    const fencedBy = this.hasFailed && isFencing(state.error) ? state.error : undefined;
    return { producer: producer.producer, canBumpEpoch: state.canBumpEpoch, fencedBy };
  }

  knownTopic(name: string): TopicInfo | undefined {
    const topic = this.cluster.metadata.topics.get(name);
    return topic?.partitions.length ? topic : undefined;
  }

  /** Retries as kafkajs's `retry` option says, for `deliveryTimeoutMs` at most. Concurrent calls share the requests. */
  lookUpTopic(name: string): Promise<TopicInfo> {
    return getOrPut(this.lookups, name, () =>
      this.askForTopic(name).finally(() => this.lookups.delete(name)),
    );
  }

  /**
   * Ends what the last transaction has left unfinished, and gets an epoch if there is none. A producer that replaces a
   * `predecessor` gets one only if that is not fenced.
   */
  async prepareTransaction(predecessor: Predecessor | undefined): Promise<void> {
    const { transactions } = this;
    await transactions?.finish();
    if (transactions?.state.phase !== 'uninitialized') return;
    if (predecessor !== undefined && !transactions.producer.hasId) {
      await this.throwIfFenced(predecessor);
      // InitProducerId then names the epoch, and fails if another producer has taken over since the check (KIP-360).
      if (predecessor.canBumpEpoch) transactions.producer.setProducer(predecessor.producer);
    }
    await this.initTransactions();
  }

  protected override recordRefused(): void {
    // In kafkajs a send that has failed leaves it to the program whether to commit.
  }

  /**
   * Checks the epoch with an abort, which changes nothing if the epoch is old. InitProducerId cannot do that: the
   * coordinator aborts a successor's open transaction, and fences it, before it compares epochs.
   */
  private async throwIfFenced({ producer, fencedBy }: Predecessor): Promise<void> {
    if (fencedBy !== undefined) throw fencedBy;
    const { cluster } = this;
    const { transactionalId = '' } = this.given;
    await cluster.retry(async () => {
      const { errorCode } = await cluster.request(
        { coordinator: 'transaction', key: transactionalId },
        { request: EndTxnRequest, response: EndTxnResponse },
        { transactionalId, producerId: producer.id, producerEpoch: producer.epoch, committed: false },
        { versions: END_TXN_VERSIONS },
      );
      // Other errors mean that there is nothing to abort, or InitProducerId reports them too.
      const isFenced =
        errorCode === ErrorCode.PRODUCER_FENCED || errorCode === ErrorCode.INVALID_PRODUCER_EPOCH;
      if (!isFenced && !errorOf(errorCode).retriable) return;
      cluster.coordinatorMoved('transaction', transactionalId, errorCode);
      throw new BrokerError(errorCode, `transactional id ${transactionalId}`);
    });
  }

  private askForTopic(name: string): Promise<TopicInfo> {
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
        if (env.clock.monotonicMs() + facts.retryTime < endMs) throw error;
        throw new Bail(new KafkaJSNumberOfRetriesExceeded(error, facts));
      }
    });
  }
}
