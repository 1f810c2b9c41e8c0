import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
} from '../../wire/kafka/messages/65-describe-transactions.ts';
import { may, type Requester } from '../authorizer/access.ts';
import type { DescribedTransaction } from '../coordinator/transaction/transaction-coordinator.ts';
import { type Handler, handler } from './common/handler.ts';
import type { TransactionApi } from './common/transaction-api.ts';

/** DescribeTransactions: returns the state of transactional ids. */
export function describeTransactionsHandler({ coordinator }: Pick<TransactionApi, 'coordinator'>): Handler {
  return handler({
    request: DescribeTransactionsRequest,
    response: DescribeTransactionsResponse,
    versions: [0, 0],
    handle: ({ transactionalIds }, context) => ({
      throttleTimeMs: 0,
      transactionStates: transactionalIds.map((transactionalId) => {
        const isAllowed = may(context, 'DESCRIBE', 'TRANSACTIONAL_ID', transactionalId);
        const hidden = {
          error: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          transactionalId,
          transaction: undefined,
        };
        return draft(context, isAllowed ? coordinator.describe(transactionalId) : hidden);
      }),
    }),
  });
}

function draft(requester: Requester, { error, transactionalId, transaction }: DescribedTransaction) {
  const topics: { topic: string; partitions: number[] }[] = [];
  for (const [topic, partitions] of transaction?.partitions ?? [])
    if (may(requester, 'DESCRIBE', 'TOPIC', topic)) topics.push({ topic, partitions: [...partitions] });
  return {
    errorCode: error,
    transactionalId,
    transactionState: transaction?.state ?? '',
    transactionTimeoutMs: transaction?.timeoutMs ?? 0,
    transactionStartTimeMs: transaction?.startedMs ?? 0,
    producerId: transaction?.producerId ?? 0n,
    producerEpoch: transaction?.producerEpoch ?? 0,
    topics,
  };
}
