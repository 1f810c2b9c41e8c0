import { getOrPut } from '../../../../base/collections.ts';
import type { Env } from '../../../../env/env.ts';
import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
} from '../../../../wire/kafka/messages/24-add-partitions-to-txn.ts';
import { PartitionMap } from '../../../../wire/kafka/partition-map.ts';
import type { Infer } from '../../../../wire/kafka/schema/index.ts';
import { transactionStateTopic } from '../../../../wire/kafka/topic-name.ts';
import { byTopic, type TopicPartition } from '../../../../wire/kafka/topic-partition.ts';
import type { TransactionCoordinator } from '../../../coordinator/transaction/transaction-coordinator.ts';
import type { ProtocolRequest, TransactionRequest } from '../../../coordinator/transaction/verdicts.ts';
import type { BrokerLinks } from '../../../inter-broker/broker-links.ts';
import type { MetadataCache } from '../../../metadata/metadata-cache.ts';
import { BatchingChannel } from './batching-channel.ts';

/** First AddPartitionsToTxn version that brokers send. */
const BROKERS_VERSION = 4;
/**
 * Backoffs for adding partitions while the coordinator completes the previous transaction or serves another
 * leader. After these the producer retries. The total is close to
 * `add.partitions.to.txn.retry.backoff.max.ms` in Apache 4.3.
 */
const ADD_RETRY_BACKOFFS_MS = [1, 2, 4, 8, 15, 20, 25, 25];

export interface TransactionVerifierOptions {
  readonly brokerId: number;
  readonly metadata: MetadataCache;
  readonly coordinator: Pick<TransactionCoordinator, 'partitionFor' | 'verify' | 'addPartitions'>;
  readonly verifyingLinks: BrokerLinks;
  /** Responses on these connections wait for replication of `__transaction_state`. */
  readonly addingLinks: BrokerLinks;
}

/** Errors for partitions that are not in the transaction. The keys are the caller's objects. */
export type VerificationErrors = ReadonlyMap<TopicPartition, ErrorCode>;

interface VerificationRequest extends TransactionRequest {
  readonly verifyOnly: boolean;
  readonly topics: { name: string; partitions: number[] }[];
}

type ErrorOf = (partition: TopicPartition) => number;
type Channel = BatchingChannel<string, VerificationRequest, ErrorOf>;

/**
 * Verifies with the coordinator that partitions belong to a transaction before their first append. In
 * protocol 2 it adds them instead (KIP-890).
 */
export class TransactionVerifier {
  private readonly env: Env;
  private readonly options: TransactionVerifierOptions;
  /** By protocol and broker. */
  private readonly channels = { 1: new Map<number, Channel>(), 2: new Map<number, Channel>() };

  constructor(env: Env, options: TransactionVerifierOptions) {
    this.env = env;
    this.options = options;
  }

  async verify(request: ProtocolRequest, partitions: readonly TopicPartition[]): Promise<VerificationErrors> {
    let errorOf = await this.query(request, partitions);
    for (const pauseMs of request.protocol === 2 ? ADD_RETRY_BACKOFFS_MS : []) {
      if (!partitions.some((each) => errorOf(each) === ErrorCode.CONCURRENT_TRANSACTIONS)) break;
      await new Promise<void>((resolve) => void this.env.timers.after(pauseMs, resolve));
      errorOf = await this.query(request, partitions);
    }
    const errors = new Map<TopicPartition, ErrorCode>();
    for (const each of partitions) {
      const error = forProducers(errorOf(each) as ErrorCode);
      if (error !== ErrorCode.NONE) errors.set(each, error);
    }
    return errors;
  }

  private async query(request: ProtocolRequest, partitions: readonly TopicPartition[]): Promise<ErrorOf> {
    const { brokerId, metadata, coordinator, verifyingLinks, addingLinks } = this.options;
    const { protocol, ...transaction } = request;
    const statePartition = coordinator.partitionFor(transaction.transactionalId);
    const leader = metadata.image.partition(transactionStateTopic, statePartition)?.leader;
    if (leader === brokerId && protocol === 1)
      return ({ topic, partition }) => coordinator.verify(request, topic, partition);
    const topics = Array.from(byTopic(partitions), ([name, each]) => ({
      name,
      partitions: each.map(({ partition }) => partition),
    }));
    if (leader === brokerId) {
      const added = new Map(topics.map((topic) => [topic.name, new Set(topic.partitions)]));
      const error = await coordinator.addPartitions(request, added);
      return () => error;
    }
    if (leader === undefined || metadata.image.broker(leader) === undefined)
      return () => ErrorCode.COORDINATOR_NOT_AVAILABLE;
    const links = protocol === 1 ? verifyingLinks : addingLinks;
    const channel = getOrPut(
      this.channels[protocol],
      leader,
      (): Channel =>
        new BatchingChannel({
          keyOf: ({ transactionalId }) => transactionalId,
          ask: (questions) => this.askBroker(links, leader, questions),
        }),
    );
    const errorOf = await channel.send({ verifyOnly: protocol === 1, topics, ...transaction });
    return errorOf ?? (() => ErrorCode.NETWORK_EXCEPTION);
  }

  private async askBroker(
    links: BrokerLinks,
    brokerId: number,
    transactions: VerificationRequest[],
  ): Promise<ReadonlyMap<string, ErrorOf>> {
    const link = links.to(brokerId);
    const toAll = (errorOf: (question: VerificationRequest) => number) =>
      new Map(transactions.map((each) => [each.transactionalId, () => errorOf(each)]));
    try {
      // Apache's brokers before 3.5 do not support this version, so verification is skipped.
      if (!(await link.serves(AddPartitionsToTxnRequest, BROKERS_VERSION)))
        return toAll(({ verifyOnly }) => (verifyOnly ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE));
      const messages = { request: AddPartitionsToTxnRequest, response: AddPartitionsToTxnResponse };
      const response = await link.request(messages, BROKERS_VERSION, { transactions });
      if (response.errorCode !== ErrorCode.NONE) return toAll(() => response.errorCode);
      return new Map(response.resultsByTransaction.map((each) => [each.transactionalId, errorsIn(each)]));
    } catch (error) {
      this.env.log.info('the transaction coordinator is not responding', {
        broker: brokerId,
        error: String(error),
      });
      return new Map();
    }
  }
}

function errorsIn({
  topicResults,
}: Infer<typeof AddPartitionsToTxnResponse>['resultsByTransaction'][number]): ErrorOf {
  const errors = new PartitionMap<number>();
  for (const { name: topic, resultsByPartition } of topicResults) {
    for (const { partitionIndex: partition, partitionErrorCode } of resultsByPartition)
      errors.set({ topic, partition }, partitionErrorCode);
  }
  return ({ topic, partition }) => errors.get(topic, partition) ?? ErrorCode.INVALID_TXN_STATE;
}

function forProducers(error: ErrorCode): ErrorCode {
  // Producers expect a different error code for fencing here.
  if (error === ErrorCode.PRODUCER_FENCED) return ErrorCode.INVALID_PRODUCER_EPOCH;
  // The coordinator denied this broker, and logs that. Given this error, the producer would assume that it is
  // unauthorized itself.
  if (error === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return ErrorCode.INVALID_TXN_STATE;
  // Another partition in the request is not yet known to the coordinator. Return a retriable error for this
  // one.
  return error === ErrorCode.OPERATION_NOT_ATTEMPTED ? ErrorCode.COORDINATOR_NOT_AVAILABLE : error;
}
