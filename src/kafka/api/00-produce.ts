import { MalformedError } from '../../base/malformed-error.ts';
import { isPromise } from '../../base/realm.ts';
import { ErrorCode, errorOf } from '../../wire/kafka/errors.ts';
import { ProduceRequest, ProduceResponse } from '../../wire/kafka/messages/00-produce.ts';
import {
  BATCH_OVERHEAD,
  BatchField,
  batchAt,
  Compression,
  TRANSACTIONAL_BIT,
} from '../../wire/kafka/records/batch.ts';
import type { Draft, Infer } from '../../wire/kafka/schema/index.ts';
import { isInternalTopic } from '../../wire/kafka/topic-name.ts';
import { may } from '../authorizer/access.ts';
import type { ProducerIdentity } from '../coordinator/transaction/transaction.ts';
import type { ProtocolRequest } from '../coordinator/transaction/verdicts.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';
import type { PartitionAppend, PartitionAppended } from '../replica/delayed-produce.ts';
import { isRefused } from '../replica/partition/partition.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import { RecordsRejectedError, rejected } from '../replica/validate-records.ts';
import { closeConnection, type Handler, handler, noResponse, type RequestContext } from './common/handler.ts';
import { LeaderHints } from './common/leader-hints.ts';
import type { TransactionGate } from './common/transaction-gate.ts';

export interface ProduceDependencies {
  readonly replicas: Pick<ReplicaManager, 'append' | 'lookup'>;
  readonly metadata: MetadataCache;
  readonly gate: TransactionGate;
}

type Request = Infer<typeof ProduceRequest>;
type Response = Draft<typeof ProduceResponse>;
type PartitionResponse = Response['responses'][number]['partitionResponses'][number];

/** First version that carries exactly one magic 2 batch per partition. */
const MAGIC_2_VERSION = 3;
/** First version that allows zstd (KIP-110). */
const ZSTD_VERSION = 7;
/** First version whose response can name the current leader (KIP-951). */
const LEADER_HINT_VERSION = 10;
/** First version whose clients understand TRANSACTION_ABORTABLE. */
const ABORTABLE_VERSION = 11;
/** First version in which producing adds the partition to the transaction (KIP-890). */
const PROTOCOL_2_VERSION = 12;
/** First version that identifies topics by id (KIP-516). */
const TOPIC_ID_VERSION = 13;
/** Transient errors from the transaction coordinator or the connection to it. */
const COORDINATOR_ERRORS: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);
/**
 * Apache lets this client id write to internal topics if ACLs allow it
 * (`AuthorizationUtils.AdminUtils.AdminClientId`).
 */
const ADMIN_CLIENT_ID = '__admin_client';

/** One partition of a request and its result. */
interface Entry {
  /** Empty if the topic id is unknown. */
  readonly topic: string;
  /** Zero in versions that use names. */
  readonly topicId: string;
  readonly index: number;
  result: PartitionAppended | undefined;
}

/** A partition that has passed validation so far. */
interface Accepted {
  readonly entry: Entry;
  readonly append: PartitionAppend;
}

/**
 * Produce: appends the received bytes in place. With acks=0 there is no response, and an error closes the
 * connection.
 */
export function produceHandler({ replicas, metadata, gate }: ProduceDependencies): Handler {
  /** Per connection: resolves when its latest transactional request has reached the logs. */
  const admitting = new WeakMap<RequestContext['connection'], Promise<void>>();
  return handler({
    request: ProduceRequest,
    response: ProduceResponse,
    versions: [0, gate.servesProtocol2 ? TOPIC_ID_VERSION : ABORTABLE_VERSION],
    kafka4From: TOPIC_ID_VERSION,
    handle(request, context) {
      const { acks, timeoutMs } = request;
      const { apiVersion, connection, meter } = context;
      const { listenerName } = connection;
      const entries: Entry[] = [];
      const accepted: Accepted[] = [];
      const producer = transactionalProducer(request);
      const whole = requestError(request, context, producer);
      const isById = apiVersion >= TOPIC_ID_VERSION;
      for (const { name, topicId, partitionData } of request.topicData) {
        const topic = isById ? (metadata.image.topicById(topicId)?.name ?? '') : name;
        const denied = whole ?? topicError(context, topic);
        for (const { index, records } of partitionData) {
          const known = metadata.image.partition(topic, index) !== undefined;
          const unknown = known ? undefined : failure(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
          const result = denied ?? unknown ?? refuse(request, context, topic, records);
          const entry: Entry = { topic, topicId, index, result };
          entries.push(entry);
          if (entry.result !== undefined || records === null) continue;
          accepted.push({ entry, append: { topicPartition: { topic, partition: index }, records, meter } });
        }
      }
      const append = (verified: readonly Accepted[]) => {
        const admitted = isById ? withoutRecreated(replicas, verified) : verified;
        const finish = (results: readonly PartitionAppended[]) => {
          for (const [at, { entry }] of admitted.entries()) entry.result = results[at];
          if (acks === 0) return silentResult(entries);
          return responseOf(
            entries,
            new LeaderHints(metadata, listenerName, apiVersion >= LEADER_HINT_VERSION),
          );
        };
        const results = replicas.append(
          { acks, timeoutMs, isPipelined: connection.isProduceQueued === true },
          admitted.map((each) => each.append),
        );
        return isPromise(results) ? results.then(finish) : finish(results);
      };
      const { transactionalId } = request;
      if (
        producer === undefined ||
        producer === 'several' ||
        transactionalId === null ||
        accepted.length === 0
      )
        return append(accepted);
      const protocol = apiVersion >= PROTOCOL_2_VERSION ? 2 : 1;
      const transaction = { transactionalId, protocol, ...producer } as const;
      const knowsAbortable = apiVersion >= ABORTABLE_VERSION;
      // A request that needs no verification must not overtake one that is waiting for the coordinator: they
      // may share a partition.
      const inOrder = Promise.all([
        admit(gate, transaction, accepted, knowsAbortable),
        admitting.get(connection),
      ]);
      const response = inOrder.then(([admitted]) => append(admitted));
      // A failure is reported through the returned promise.
      admitting.set(
        connection,
        inOrder.then(
          () => undefined,
          () => undefined,
        ),
      );
      return response;
    },
  });
}

/**
 * Returns the transactional producer named in each partition's first batch, or undefined outside
 * transactions.
 */
function transactionalProducer(request: Request): ProducerIdentity | 'several' | undefined {
  let producer: ProducerIdentity | undefined;
  for (const { partitionData } of request.topicData) {
    for (const { records } of partitionData) {
      if (records === null || !isTransactional(records)) continue;
      const producerId = records.readBigInt64BE(BatchField.producerId);
      const producerEpoch = records.readInt16BE(BatchField.producerEpoch);
      producer ??= { producerId, producerEpoch };
      if (producer.producerId !== producerId || producer.producerEpoch !== producerEpoch) return 'several';
    }
  }
  return producer;
}

/**
 * Transactional records need a transactional id and a single producer id and epoch, because only one is
 * verified with the coordinator.
 */
function requestError(
  { transactionalId }: Request,
  context: RequestContext,
  producer: ProducerIdentity | 'several' | undefined,
): PartitionAppended | undefined {
  if (producer === undefined) return undefined;
  if (transactionalId === null || !may(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId))
    return failure(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  if (producer !== 'several') return undefined;
  return failure(
    ErrorCode.INVALID_PRODUCER_ID_MAPPING,
    'All records of a request must have the same producer id and epoch',
  );
}

function topicError(context: RequestContext, topic: string): PartitionAppended | undefined {
  if (topic === '' && context.apiVersion >= TOPIC_ID_VERSION) return failure(ErrorCode.UNKNOWN_TOPIC_ID);
  return may(context, 'WRITE', 'TOPIC', topic) ? undefined : failure(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
}

/**
 * Sets an error on partitions whose replica belongs to another topic of the same name. The metadata that resolved the
 * id can be older than the replica.
 */
function withoutRecreated(
  replicas: ProduceDependencies['replicas'],
  accepted: readonly Accepted[],
): Accepted[] {
  return accepted.filter(({ entry, append }) => {
    const partition = replicas.lookup(append.topicPartition);
    if (isRefused(partition) || partition.isOfTopic(entry.topicId)) return true;
    entry.result = failure(ErrorCode.UNKNOWN_TOPIC_ID);
    return false;
  });
}

/** Checks only the first batch's attributes; the batch is validated later. */
function isTransactional(records: Buffer): boolean {
  if (records.length < BATCH_OVERHEAD || records.readInt8(BatchField.magic) !== 2) return false;
  return (records.readInt16BE(BatchField.attributes) & TRANSACTIONAL_BIT) !== 0;
}

/** Returns the partitions that belong to the transaction, and sets an error on the others. */
async function admit(
  gate: TransactionGate,
  transaction: ProtocolRequest,
  accepted: readonly Accepted[],
  knowsAbortable: boolean,
): Promise<Accepted[]> {
  const entering = accepted.map(({ append: { topicPartition, records } }) => ({
    topicPartition,
    firstSequence: records.readInt32BE(BatchField.baseSequence),
  }));
  const admissions = await gate.open(transaction, entering, { knowsAbortable });
  return accepted.flatMap(({ entry, append }, at) => {
    const { error, verification } = admissions[at] ?? { error: ErrorCode.UNKNOWN_SERVER_ERROR };
    if (error === ErrorCode.NONE) return [{ entry, append: { ...append, verification } }];
    const isKnown = error === ErrorCode.CONCURRENT_TRANSACTIONS && transaction.protocol === 2;
    entry.result = isKnown ? failure(error) : notInTransaction(error);
    return [];
  });
}

/** Maps coordinator errors, which older clients would not retry, to a retriable error. */
function notInTransaction(error: ErrorCode): PartitionAppended {
  if (error === ErrorCode.INVALID_TXN_STATE)
    return failure(error, 'Partition was not added to the transaction');
  if (!COORDINATOR_ERRORS.has(error)) return failure(error);
  return failure(
    ErrorCode.NOT_ENOUGH_REPLICAS,
    `Unable to verify the partition has been added to the transaction. Underlying error: ${errorOf(error).name}`,
  );
}

/** Validates a partition's records before the append. Returns undefined if they pass. */
function refuse(
  request: Request,
  { apiVersion, clientId }: RequestContext,
  topic: string,
  records: Buffer | null,
): PartitionAppended | undefined {
  if (request.acks !== 0 && request.acks !== 1 && request.acks !== -1) {
    return failure(ErrorCode.INVALID_REQUIRED_ACKS);
  }
  try {
    checkFormat(apiVersion, records);
  } catch (error) {
    const refusal = error instanceof MalformedError ? rejected(error) : error;
    if (refusal instanceof RecordsRejectedError) return failure(ErrorCode[refusal.error], refusal.message);
    throw refusal;
  }
  if (!isInternalTopic(topic) || clientId === ADMIN_CLIENT_ID) return undefined;
  return failure(ErrorCode.INVALID_TOPIC_EXCEPTION, `Clients can not write to the internal topic ${topic}`);
}

/** The rules of `ProduceRequest.validateRecords`: which formats and codecs a version may carry. */
function checkFormat(version: number, records: Buffer | null): void {
  if (records === null)
    throw new RecordsRejectedError('INVALID_RECORD', 'a partition in the request has no records');
  if (version < MAGIC_2_VERSION) return;
  const batch = batchAt(records, 0);
  const invalid = (what: string) =>
    new RecordsRejectedError('INVALID_RECORD', `Produce requests with version ${version} ${what}`);
  if (batch === undefined) throw invalid('must have one record batch per partition');
  if (batch.magic !== 2) throw invalid(`must carry magic 2, not ${batch.magic}`);
  if (version < ZSTD_VERSION && batch.compressionId === Compression.zstd) {
    throw new RecordsRejectedError(
      'UNSUPPORTED_COMPRESSION_TYPE',
      `Produce requests with version ${version} may not use zstd`,
    );
  }
  if (batchAt(records, batch.end) !== undefined)
    throw invalid('must have exactly one record batch per partition');
}

function failure(error: ErrorCode, message?: string): PartitionAppended {
  const failed = { error, baseOffset: -1, nextOffset: -1, logAppendTimeMs: -1, logStartOffset: -1 };
  return message === undefined ? failed : { ...failed, message };
}

/** With acks=0, closing the connection is the only way to report an error. */
function silentResult(entries: readonly Entry[]): typeof noResponse | typeof closeConnection {
  const failed = entries.some(({ result }) => result !== undefined && result.error !== ErrorCode.NONE);
  return failed ? closeConnection : noResponse;
}

function responseOf(entries: readonly Entry[], hints: LeaderHints): Response {
  const responses: { name: string; topicId: string; partitionResponses: PartitionResponse[] }[] = [];
  for (const entry of entries) {
    let topic = responses.at(-1);
    if (topic === undefined || topic.name !== entry.topic || topic.topicId !== entry.topicId) {
      topic = { name: entry.topic, topicId: entry.topicId, partitionResponses: [] };
      responses.push(topic);
    }
    topic.partitionResponses.push(partitionResponse(entry, hints));
  }
  return { responses, nodeEndpoints: hints.nodeEndpoints() };
}

function partitionResponse(entry: Entry, hints: LeaderHints): PartitionResponse {
  const result = entry.result ?? failure(ErrorCode.UNKNOWN_SERVER_ERROR);
  const { error, message, baseOffset, logAppendTimeMs, logStartOffset, recordErrors = [] } = result;
  const currentLeader = hints.leaderOf(error, entry.topic, entry.index);
  return {
    index: entry.index,
    errorCode: error,
    baseOffset,
    logAppendTimeMs,
    logStartOffset,
    errorMessage: message ?? null,
    recordErrors: recordErrors.map(({ batchIndex, message: batchIndexErrorMessage }) => ({
      batchIndex,
      batchIndexErrorMessage,
    })),
    currentLeader,
  };
}
