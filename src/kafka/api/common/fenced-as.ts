import { ErrorCode } from '../../../wire/kafka/errors.ts';

/** Old clients know a producer that another has taken the place of by the error of old epochs. */
export function fencedAs(error: number, isKnown: boolean): number {
  return error === ErrorCode.PRODUCER_FENCED && !isKnown ? ErrorCode.INVALID_PRODUCER_EPOCH : error;
}
