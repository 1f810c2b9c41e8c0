import { getOrPut } from '../../base/collections.ts';
import { errorMessage } from '../../base/error-message.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { NewPartitions } from '../../clients/kafka/admin/topics.ts';
import { isKafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { RequestContext } from '../../kafka/api/common/handler.ts';
import type { RequestInterceptor } from '../../kafka/network/request-dispatcher.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { MetadataRequest, MetadataResponse } from '../../wire/kafka/messages/03-metadata.ts';
import type {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
} from '../../wire/kafka/messages/24-add-partitions-to-txn.ts';
import type { Draft, Infer } from '../../wire/kafka/schema/index.ts';
import type { BrokerInternals } from '../requests/broker-internals.ts';

type AddedTopics = Infer<typeof AddPartitionsToTxnRequest>['v3AndBelowTopics'];

/**
 * Auto-creates the topics that cleaning has deleted, for producers that still have them cached. A producer retries
 * AddPartitionsToTxn without refreshing its metadata, so this sends the Metadata request that a new producer would
 * send. It has the producer's principal, so ACLs and `auto.create.topics.enable` apply. If the new topic lacks a
 * partition that the producer has cached, the topic is extended.
 */
export class DeletedTopics {
  private readonly names = new Set<string>();
  /** By topic, the most partitions that a producer may have cached. */
  private readonly partitionCounts = new Map<string, number>();
  /** By topic, the ids of the clients that have allowed its auto-creation. */
  private readonly creators = new Map<string, Set<RequestContext['clientId']>>();

  add(name: string, partitionCount: number): void {
    this.names.add(name);
    this.partitionCounts.set(name, Math.max(partitionCount, this.partitionCounts.get(name) ?? 0));
  }

  clear(): void {
    this.names.clear();
    this.partitionCounts.clear();
    this.creators.clear();
  }

  /** Returns the interceptor for one incarnation of a broker. */
  interceptor(id: number, brokers: BrokerInternals, admin: () => Admin): RequestInterceptor {
    const exists = (name: string): boolean => brokers.metadataOf(id).image.topic(name) !== undefined;
    return (request, context, next) => {
      const { apiKey, clientId } = context;
      if (apiKey === ApiKey.Metadata) this.recordCreator(request as Infer<typeof MetadataRequest>, context);
      // A topic that a test deletes itself stays deleted, as in Kafka.
      if (apiKey === ApiKey.DeleteTopics)
        for (const name of this.names) if (exists(name)) this.names.delete(name);
      if (apiKey !== ApiKey.AddPartitionsToTxn) return next();
      const added = (request as Infer<typeof AddPartitionsToTxnRequest>).v3AndBelowTopics;
      const tooSmall = added.flatMap(({ name, partitions }) => {
        const totalCount = this.partitionCounts.get(name) ?? 0;
        const count = brokers.metadataOf(id).image.topic(name)?.partitions.size ?? totalCount;
        return partitions.some((one) => one >= count && one < totalCount) ? { topic: name, totalCount } : [];
      });
      if (tooSmall.length > 0) return extend(admin(), tooSmall).then(() => next());
      const missing = added.filter(
        ({ name }) => this.names.has(name) && !exists(name) && this.creators.get(name)?.has(clientId),
      );
      if (missing.length === 0) return next();
      const lookup = { topics: missing.map(({ name }) => ({ name })), allowAutoTopicCreation: true };
      return brokers.ask(id, [MetadataRequest, MetadataResponse], lookup, context).then((response) => {
        const denied = (response?.topics ?? [])
          .filter(({ errorCode }) => errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
          .map(({ name }) => name);
        return denied.length === 0 ? next() : denial(added, denied);
      });
    };
  }

  private recordCreator(request: Infer<typeof MetadataRequest>, { clientId }: RequestContext): void {
    if (!request.allowAutoTopicCreation) return;
    for (const { name } of request.topics ?? [])
      if (name !== null) getOrPut(this.creators, name, () => new Set()).add(clientId);
  }
}

async function extend(admin: Admin, topics: readonly NewPartitions[]): Promise<void> {
  const errors = await admin.createPartitions(topics).settled();
  for (const { topic, totalCount } of topics) {
    const error = errors.get(topic);
    // Another request has already extended the topic.
    if (isKafkaError(error, 'INVALID_PARTITIONS')) continue;
    const outcome = error === undefined ? 'has added them' : `could not add them (${errorMessage(error)})`;
    process.emitWarning(
      `a transactional producer has cached partitions that ${topic} had before cleaning, and the test cluster ` +
        `${outcome}: declare the topic with ${totalCount} partitions, or use a new producer in each test`,
    );
  }
}

/** The broker's own UNKNOWN_TOPIC_OR_PARTITION would make the producer retry until it times out. */
function denial(
  added: AddedTopics,
  denied: readonly (string | null)[],
): Draft<typeof AddPartitionsToTxnResponse> {
  const resultsByTopicV3AndBelow = added.map(({ name, partitions }) => {
    const partitionErrorCode = denied.includes(name)
      ? ErrorCode.TOPIC_AUTHORIZATION_FAILED
      : ErrorCode.OPERATION_NOT_ATTEMPTED;
    return {
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode })),
    };
  });
  return { throttleTimeMs: 0, resultsByTopicV3AndBelow };
}
