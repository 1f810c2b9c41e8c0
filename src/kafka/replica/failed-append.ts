import { ErrorCode, type ErrorName } from '../../wire/kafka/errors.ts';
import { LogError } from '../log/common/log-error.ts';
import type { PartitionAppended } from './delayed-produce.ts';
import { RecordsRejectedError } from './validate-records.ts';

/** Errors for which Apache's `ReplicaManager.appendToLocalLog` does not report the log start offset. */
const ERRORS_WITHOUT_LOG_START: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'CORRUPT_MESSAGE',
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'KAFKA_STORAGE_ERROR',
]);

/** The result of an append that wrote nothing. */
export function failedAppend(error: ErrorCode, message?: string): PartitionAppended {
  const failed = { error, baseOffset: -1, nextOffset: -1, logAppendTimeMs: -1, logStartOffset: -1 };
  return message === undefined ? failed : { ...failed, message };
}

/** Converts a validation or log error to an append result. Rethrows any other error. */
export function failureOf(error: unknown, logStartOffset: number): PartitionAppended {
  if (!(error instanceof RecordsRejectedError) && !(error instanceof LogError)) throw error;
  const failed = failedAppend(ErrorCode[error.error], error.message);
  if (ERRORS_WITHOUT_LOG_START.has(error.error)) return failed;
  const recordErrors = error instanceof RecordsRejectedError ? error.recordErrors : [];
  return { ...failed, recordErrors, logStartOffset };
}
