import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { BrokerError } from './kafka-error.ts';

/** What a reader advises when it meets damaged records. It comes before any advice to skip them. */
export const CHECK_REPLICAS =
  'run "streamkeeper doctor --records" to find an intact replica, from which the records can be restored';

export const CHECK_BEFORE_SEEKING = `${CHECK_REPLICAS}. Only if there is none, seek past its batch to continue without that batch's records`;

/** The error for a partition's error code in a fetch response. */
export function fetchError(
  errorCode: number,
  what: string,
  text?: string | null,
  advice = CHECK_REPLICAS,
): BrokerError {
  const reason =
    errorCode === ErrorCode.CORRUPT_MESSAGE ? `the broker's copy is damaged: ${advice}` : undefined;
  return new BrokerError(errorCode, what, text, reason);
}
