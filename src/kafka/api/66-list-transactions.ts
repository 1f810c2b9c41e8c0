import { TimeSlicer } from '../../base/time-slicer.ts';
import type { Env } from '../../env/env.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  ListTransactionsRequest,
  ListTransactionsResponse,
} from '../../wire/kafka/messages/66-list-transactions.ts';
import { byAccess } from '../authorizer/access.ts';
import { compilePattern, matchCostUs } from '../coordinator/client-pattern.ts';
import { type Handler, handler } from './common/handler.ts';
import type { TransactionApi } from './common/transaction-api.ts';

export type ListTransactionsApi = Pick<TransactionApi, 'coordinator'> & Pick<Env, 'timers'>;

/** A single match cannot be interrupted, so a pattern that could take longer on one id is rejected. */
const MAX_MATCH_US = 100_000;

/** ListTransactions: returns the transactional ids that this broker coordinates. */
export function listTransactionsHandler({ coordinator, timers }: ListTransactionsApi): Handler {
  const pace = new TimeSlicer(timers);
  return handler({
    request: ListTransactionsRequest,
    response: ListTransactionsResponse,
    versions: [0, 2],
    kafka4From: 2,
    async handle(request, context) {
      const { stateFilters: states, producerIdFilters: producerIds, durationFilter: longerThanMs } = request;
      const { error, unknownStates, transactions } = coordinator.list({ states, producerIds, longerThanMs });
      const { allowed } = byAccess(
        context,
        ['DESCRIBE', 'TRANSACTIONAL_ID'],
        transactions,
        (each) => each.transactionalId,
      );
      const pattern = request.transactionalIdPattern ?? '';
      const listed = pattern === '' ? allowed : await pace.run(matching(pattern, allowed), () => true);
      if (listed === undefined)
        return {
          throttleTimeMs: 0,
          errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION,
          unknownStateFilters: [],
          transactionStates: [],
        };
      return {
        throttleTimeMs: 0,
        errorCode: error,
        unknownStateFilters: [...unknownStates],
        transactionStates: listed.map(({ transactionalId, producerId, state }) => ({
          transactionalId,
          producerId,
          transactionState: state,
        })),
      };
    },
  });
}

/** Returns the transactions whose whole id matches (KIP-1152), or undefined if the pattern is rejected. */
function* matching<T extends { readonly transactionalId: string }>(
  pattern: string,
  transactions: readonly T[],
): Generator<number, T[] | undefined> {
  const compiled = compilePattern(pattern, 'transactional id');
  if (typeof compiled === 'string') return undefined;
  const matches: T[] = [];
  for (const transaction of transactions) {
    const costUs = matchCostUs(compiled, transaction.transactionalId);
    if (costUs > MAX_MATCH_US) return undefined;
    if (compiled.testExact(transaction.transactionalId)) matches.push(transaction);
    yield costUs;
  }
  return matches;
}
