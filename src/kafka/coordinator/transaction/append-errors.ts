import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { coordinatorWriteError } from '../write-errors.ts';

/** Maps a write error to the error for the producer (`TransactionStateManager.appendTransactionToLog`). */
export function transactionWriteError(error: number): number {
  switch (error) {
    case ErrorCode.REQUEST_TIMED_OUT:
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    case ErrorCode.MESSAGE_TOO_LARGE:
    case ErrorCode.RECORD_LIST_TOO_LARGE:
      return ErrorCode.UNKNOWN_SERVER_ERROR;
    default:
      return coordinatorWriteError(error);
  }
}
