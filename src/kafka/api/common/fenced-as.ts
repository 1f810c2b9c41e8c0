import { ErrorCode } from '../../../wire/kafka/errors.ts';

/** Maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for clients that predate it. */
export function fencedAs(error: number, isKnown: boolean): number {
  return error === ErrorCode.PRODUCER_FENCED && !isKnown ? ErrorCode.INVALID_PRODUCER_EPOCH : error;
}
