import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../wire/kafka/messages/28-txn-offset-commit.ts';
import type { Infer } from '../../wire/kafka/schema/index.ts';
import { groupMetadataTopic } from '../../wire/kafka/topic-name.ts';
import { may } from '../authorizer/access.ts';
import { offsetWriteError } from '../coordinator/group/state/append-errors.ts';
import type { OffsetToCommit } from '../coordinator/group/state/results.ts';
import { commitExisting } from './common/commit-existing.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';
import { refusedTopics } from './common/refused-topics.ts';
import type { TransactionGate } from './common/transaction-gate.ts';

/** First version whose producers understand COORDINATOR_LOAD_IN_PROGRESS. */
const LOADING_VERSION = 2;
/** First version whose producers understand TRANSACTION_ABORTABLE. */
const ABORTABLE_VERSION = 4;
/** First version in which the commit adds its partition to the transaction (KIP-890). */
const PROTOCOL_2_VERSION = 5;

type Request = Infer<typeof TxnOffsetCommitRequest>;

export interface TxnOffsetCommitApi extends GroupApi {
  readonly gate: TransactionGate;
}

/** TxnOffsetCommit: stores group offsets that take effect when the transaction commits. */
export function txnOffsetCommitHandler(api: TxnOffsetCommitApi): Handler {
  return handler({
    request: TxnOffsetCommitRequest,
    response: TxnOffsetCommitResponse,
    versions: [0, api.gate.servesProtocol2 ? PROTOCOL_2_VERSION : ABORTABLE_VERSION],
    async handle(request, context) {
      const { apiVersion } = context;
      const refused = (error: ErrorCode) => ({
        throttleTimeMs: 0,
        topics: refusedTopics(request.topics, error),
      });
      if (!may(context, 'WRITE', 'TRANSACTIONAL_ID', request.transactionalId))
        return refused(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      if (!may(context, 'READ', 'GROUP', request.groupId))
        return refused(ErrorCode.GROUP_AUTHORIZATION_FAILED);
      const topics = await commitExisting(context, api.image(), request.topics, (offsets) =>
        commit(api, request, offsets, apiVersion),
      );
      const isUnknown = (error: number): boolean =>
        error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS && apiVersion < LOADING_VERSION;
      return {
        throttleTimeMs: 0,
        topics: topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex, errorCode }) => ({
            partitionIndex,
            errorCode: isUnknown(errorCode) ? ErrorCode.COORDINATOR_NOT_AVAILABLE : errorCode,
          })),
        })),
      };
    },
  });
}

async function commit(
  { coordinator, gate }: TxnOffsetCommitApi,
  request: Request,
  offsets: readonly OffsetToCommit[],
  apiVersion: number,
): Promise<readonly number[]> {
  const { transactionalId, producerId, producerEpoch, groupId, memberId, groupInstanceId } = request;
  const topicPartition = { topic: groupMetadataTopic, partition: coordinator.partitionFor(groupId) };
  const entering = { topicPartition, firstSequence: 0 };
  const protocol = apiVersion >= PROTOCOL_2_VERSION ? 2 : 1;
  const transaction = { transactionalId, producerId, producerEpoch, protocol } as const;
  const knowsAbortable = apiVersion >= ABORTABLE_VERSION;
  const [entry] = await gate.open(transaction, [entering], { knowsAbortable });
  if (entry !== undefined && entry.error !== ErrorCode.NONE) {
    const isElsewhere = entry.error === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const error = isElsewhere ? ErrorCode.NOT_COORDINATOR : offsetWriteError(entry.error);
    return offsets.map(() => error);
  }
  return coordinator.commitInTransaction(
    { groupId, memberId, groupInstanceId, generation: request.generationId, retentionMs: -1, offsets },
    { producerId, producerEpoch, verification: entry?.verification },
  );
}
