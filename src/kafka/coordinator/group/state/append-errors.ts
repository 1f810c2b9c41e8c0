import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import { coordinatorWriteError } from '../../write-errors.ts';

/**
 * Maps a write error to the error for JoinGroup, SyncGroup and DeleteGroups
 * (`GroupMetadataManager.storeGroup`).
 */
export function groupWriteError(error: number): number {
  switch (error) {
    case ErrorCode.REQUEST_TIMED_OUT:
      return ErrorCode.REBALANCE_IN_PROGRESS;
    case ErrorCode.MESSAGE_TOO_LARGE:
    case ErrorCode.RECORD_LIST_TOO_LARGE:
    case ErrorCode.INVALID_FETCH_SIZE:
      return ErrorCode.UNKNOWN_SERVER_ERROR;
    default:
      return coordinatorWriteError(error);
  }
}

/**
 * Maps a write error to the error for OffsetCommit (`GroupMetadataManager.maybeConvertOffsetCommitError`).
 */
export function offsetWriteError(error: number): number {
  switch (error) {
    case ErrorCode.NETWORK_EXCEPTION:
      return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    case ErrorCode.MESSAGE_TOO_LARGE:
    case ErrorCode.RECORD_LIST_TOO_LARGE:
    case ErrorCode.INVALID_FETCH_SIZE:
      return ErrorCode.INVALID_COMMIT_OFFSET_SIZE;
    default:
      return coordinatorWriteError(error);
  }
}

/**
 * Maps a write error to the error for consumer and share group requests
 * (`CoordinatorOperationExceptionHelper`, 4.3).
 */
export function modernWriteError(error: number): number {
  return error === ErrorCode.REQUEST_TIMED_OUT ? ErrorCode.COORDINATOR_NOT_AVAILABLE : groupWriteError(error);
}
