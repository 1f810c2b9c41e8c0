import { KafkaJSProtocolError } from '../types/errors.ts';

/** Whether the group, or this member's place in it, has changed. */
export function isOfMembership(error: unknown): boolean {
  return hasType(error, 'REBALANCE_IN_PROGRESS', 'ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID');
}

/** Whether a broker answered with one of these errors. */
export function hasType(error: unknown, ...types: readonly string[]): error is KafkaJSProtocolError {
  return error instanceof KafkaJSProtocolError && types.includes(error.type);
}
