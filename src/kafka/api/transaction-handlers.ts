import { addPartitionsToTxnHandler } from './24-add-partitions-to-txn.ts';
import { addOffsetsToTxnHandler } from './25-add-offsets-to-txn.ts';
import { endTxnHandler } from './26-end-txn.ts';
import { type EndWriter, writeTxnMarkersHandler } from './27-write-txn-markers.ts';
import { describeTransactionsHandler } from './65-describe-transactions.ts';
import { type ListTransactionsApi, listTransactionsHandler } from './66-list-transactions.ts';
import type { Handler } from './common/handler.ts';
import type { TransactionApi } from './common/transaction-api.ts';

/** Creates the transaction handlers, except InitProducerId and TxnOffsetCommit. */
export function transactionHandlers(
  api: TransactionApi & ListTransactionsApi & { readonly ends: EndWriter },
): Handler[] {
  return [
    addPartitionsToTxnHandler(api),
    addOffsetsToTxnHandler(api),
    endTxnHandler(api),
    writeTxnMarkersHandler(api),
    describeTransactionsHandler(api),
    listTransactionsHandler(api),
  ];
}
