import { getOrPut } from '../../../../base/collections.ts';
import type { Env } from '../../../../env/env.ts';
import { ErrorCode, errorOf } from '../../../../wire/kafka/errors.ts';
import {
  WriteTxnMarkersRequest,
  WriteTxnMarkersResponse,
} from '../../../../wire/kafka/messages/27-write-txn-markers.ts';
import { PartitionMap } from '../../../../wire/kafka/partition-map.ts';
import type { Infer } from '../../../../wire/kafka/schema/index.ts';
import { byTopic, type TopicPartition } from '../../../../wire/kafka/topic-partition.ts';
import type { MarkedEnd } from '../../../api/27-write-txn-markers.ts';
import type { TransactionMarkers } from '../../../coordinator/transaction/transaction-coordinator.ts';
import type { BrokerLinks } from '../../../inter-broker/broker-links.ts';
import type { MetadataCache } from '../../../metadata/metadata-cache.ts';
import { BatchingChannel } from './batching-channel.ts';
import type { EndErrors, TransactionEnds } from './transaction-ends.ts';

/** Backoff before resending markers that were not written. */
const RETRY_MS = 100;
/** The WriteTxnMarkers version that carries the transaction protocol. */
const PROTOCOL_2_VERSION = 2;

export interface MarkerSenderOptions {
  readonly brokerId: number;
  readonly metadata: MetadataCache;
  /** For the partitions that this broker leads itself. */
  readonly ends: Pick<TransactionEnds, 'write'>;
  readonly links: BrokerLinks;
  /** The WriteTxnMarkers version that all brokers support. */
  readonly version: () => number;
  /**
   * Looks up a topic's partitions when the metadata cache lacks some. Empty if the topic is being deleted.
   */
  readonly partitionsOf: (topic: string) => Promise<ReadonlySet<number>>;
}

type Ended = Parameters<TransactionMarkers['write']>[0];

/** Errors meaning that a newer coordinator or producer has written to the partition. */
const FENCED: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.TRANSACTION_COORDINATOR_FENCED,
]);
/** Errors meaning that the partition cannot contain transactions. */
const WITHOUT_TRANSACTIONS: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
  ErrorCode.UNSUPPORTED_VERSION,
]);

/**
 * Sends transaction markers to partition leaders until all have written them
 * (`TransactionMarkerChannelManager`). Markers for a broker are batched while a request to it is in flight.
 */
export class MarkerSender implements TransactionMarkers {
  private readonly env: Env;
  private readonly options: MarkerSenderOptions;
  private readonly channels = new Map<number, BatchingChannel<bigint, Marker, MarkerResponse>>();
  /** One object per period in which this broker leads a `__transaction_state` partition. */
  private readonly terms = new Map<number, { isOver: boolean }>();

  constructor(env: Env, options: MarkerSenderOptions) {
    this.env = env;
    this.options = options;
  }

  forget(statePartition: number): void {
    const term = this.terms.get(statePartition);
    if (term !== undefined) term.isOver = true;
    this.terms.delete(statePartition);
  }

  async write(ended: Ended): Promise<boolean> {
    const term = this.terms.get(ended.statePartition) ?? { isOver: false };
    this.terms.set(ended.statePartition, term);
    let open: TopicPartition[] = [];
    for (const [topic, partitions] of ended.partitions)
      for (const partition of partitions) open.push({ topic, partition });
    for (;;) {
      if (term.isOver) return false;
      if (open.length === 0) return true;
      const errors = await this.sendToLeaders(ended, open);
      const fenced = open.find((each) => FENCED.has(errors.get(each) ?? ErrorCode.NONE));
      if (fenced !== undefined) {
        const { transactionalId, producerId, producerEpoch } = ended;
        const error = errorOf(errors.get(fenced) ?? ErrorCode.NONE).name;
        this.env.log.info('a transaction marker was fenced', {
          ...{ transactionalId, producerId, producerEpoch, ...fenced, error },
        });
        return false;
      }
      open = open.filter((each) => {
        const error = errors.get(each);
        return error !== ErrorCode.NONE && (error === undefined || !WITHOUT_TRANSACTIONS.has(error));
      });
      if (open.length > 0)
        await new Promise<void>((resolve) => void this.env.timers.after(RETRY_MS, resolve));
    }
  }

  /** Returns the result per partition, omitting partitions whose leader is unreachable. */
  private async sendToLeaders(ended: Ended, partitions: readonly TopicPartition[]): Promise<EndErrors> {
    const { metadata } = this.options;
    const { image } = metadata;
    const errors = new Map<TopicPartition, ErrorCode>();
    const byLeader = new Map<number, TopicPartition[]>();
    const unknown: TopicPartition[] = [];
    for (const each of partitions) {
      const leader = image.partition(each.topic, each.partition)?.leader;
      if (leader === undefined) unknown.push(each);
      else if (image.broker(leader) !== undefined) getOrPut(byLeader, leader, () => []).push(each);
    }
    // Deleted partitions need no marker.
    for (const each of await this.gone(unknown)) errors.set(each, ErrorCode.NONE);
    const { producerId, producerEpoch, committed, coordinatorEpoch, protocol } = ended;
    const end = { producerId, producerEpoch, committed, coordinatorEpoch, protocol };
    const responses = await Promise.all(
      Array.from(byLeader, ([leader, led]) => this.sendToLeader(leader, end, led)),
    );
    for (const response of responses) for (const [key, error] of response) errors.set(key, error);
    return errors;
  }

  private async gone(unknown: readonly TopicPartition[]): Promise<readonly TopicPartition[]> {
    const present = new Map<string, ReadonlySet<number>>();
    try {
      for (const topic of new Set(unknown.map((each) => each.topic)))
        present.set(topic, await this.options.partitionsOf(topic));
    } catch (error) {
      this.env.log.info('cannot check whether the partitions of a transaction still exist', { error });
      return [];
    }
    return unknown.filter(({ topic, partition }) => present.get(topic)?.has(partition) !== true);
  }

  private async sendToLeader(
    leader: number,
    end: MarkedEnd,
    partitions: readonly TopicPartition[],
  ): Promise<EndErrors> {
    if (leader === this.options.brokerId) return this.options.ends.write(end, partitions);
    const channel = getOrPut(
      this.channels,
      leader,
      () =>
        new BatchingChannel<bigint, Marker, MarkerResponse>({
          keyOf: ({ producerId }) => producerId,
          ask: (markers) => this.query(leader, markers),
        }),
    );
    const { committed: transactionResult, protocol, ...producer } = end;
    const topics = Array.from(byTopic(partitions), ([name, each]) => ({
      name,
      partitionIndexes: each.map(({ partition }) => partition),
    }));
    const transactionVersion = protocol === 2 ? 2 : 0;
    const response = await channel.send({ transactionResult, transactionVersion, topics, ...producer });
    return errorsIn(response, partitions);
  }

  private async query(leader: number, markers: Marker[]): Promise<ReadonlyMap<bigint, MarkerResponse>> {
    const link = this.options.links.to(leader);
    const messages = { request: WriteTxnMarkersRequest, response: WriteTxnMarkersResponse };
    try {
      // A protocol 2 transaction may remain after the protocol has been turned off.
      const namesProtocol =
        markers.some(({ transactionVersion }) => transactionVersion > 0) &&
        (await link.serves(WriteTxnMarkersRequest, PROTOCOL_2_VERSION));
      const version = namesProtocol ? PROTOCOL_2_VERSION : this.options.version();
      const response = await link.request(messages, version, { markers });
      return new Map(response.markers.map((each) => [each.producerId, each]));
    } catch (error) {
      this.env.log.info('could not send transaction markers to a broker', {
        broker: leader,
        error: String(error),
      });
      return new Map();
    }
  }
}

type Marker = Infer<typeof WriteTxnMarkersRequest>['markers'][number];
type MarkerResponse = Infer<typeof WriteTxnMarkersResponse>['markers'][number];

function errorsIn(response: MarkerResponse | undefined, sent: readonly TopicPartition[]): EndErrors {
  const received = new PartitionMap<ErrorCode>();
  for (const { name: topic, partitions } of response?.topics ?? []) {
    for (const { partitionIndex: partition, errorCode } of partitions)
      received.set({ topic, partition }, errorCode as ErrorCode);
  }
  const errors = new Map<TopicPartition, ErrorCode>();
  for (const each of sent) {
    const error = received.get(each.topic, each.partition);
    if (error !== undefined) errors.set(each, error);
  }
  return errors;
}
