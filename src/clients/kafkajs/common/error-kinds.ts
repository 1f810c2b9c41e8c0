import { KafkaJSProtocolError } from '../types/errors.ts';

/** Whether the error reports a rebalance or a lost membership. */
export function isOfMembership(error: unknown): boolean {
  return hasType(error, 'REBALANCE_IN_PROGRESS', 'ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID');
}

/** Whether the error is a protocol error of one of these types. */
export function hasType(error: unknown, ...types: readonly string[]): error is KafkaJSProtocolError {
  return error instanceof KafkaJSProtocolError && types.includes(error.type);
}
