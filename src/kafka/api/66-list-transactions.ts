import {
  ListTransactionsRequest,
  ListTransactionsResponse,
} from '../../wire/kafka/messages/66-list-transactions.ts';
import { byAccess } from '../authorizer/access.ts';
import { type Handler, handler } from './common/handler.ts';
import type { TransactionApi } from './common/transaction-api.ts';

/** ListTransactions: returns the transactional ids that this broker coordinates. */
export function listTransactionsHandler({ coordinator }: Pick<TransactionApi, 'coordinator'>): Handler {
  return handler({
    request: ListTransactionsRequest,
    response: ListTransactionsResponse,
    versions: [0, 1],
    handle({ stateFilters: states, producerIdFilters: producerIds, durationFilter: longerThanMs }, context) {
      const { error, unknownStates, transactions } = coordinator.list({ states, producerIds, longerThanMs });
      const { allowed } = byAccess(
        context,
        ['DESCRIBE', 'TRANSACTIONAL_ID'],
        transactions,
        (each) => each.transactionalId,
      );
      return {
        throttleTimeMs: 0,
        errorCode: error,
        unknownStateFilters: [...unknownStates],
        transactionStates: allowed.map(({ transactionalId, producerId, state }) => ({
          transactionalId,
          producerId,
          transactionState: state,
        })),
      };
    },
  });
}
