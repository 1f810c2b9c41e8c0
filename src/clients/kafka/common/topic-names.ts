import { isRegExp } from 'node:util/types';
import { invalidArgument } from './kafka-error.ts';

/** Refuses `subscribe('a', 'b')`. A callback of `forEach` also gets further arguments, which are not names. */
export function refuseSeveralArguments(given: readonly unknown[]): void {
  if (given.length > 1 && given.every((one) => typeof one === 'string'))
    throw invalidArgument(`subscribe takes one argument: use subscribe(['${given.join("', '")}'])`);
}

/**
 * Validates the topics passed to `subscribe`. JavaScript callers may pass a kafkajs-style object or nothing.
 */
export function topicNames(topics: string | Iterable<string>): Set<string> {
  if (typeof topics === 'string') return new Set([topics]);
  if (Object(topics)[Symbol.iterator] !== undefined) return new Set(topics);
  if (isRegExp(topics))
    throw invalidArgument('this consumer cannot subscribe to a pattern: list the topics by name');
  throw invalidArgument("subscribe needs a topic: specify a name such as 'orders', or a list of names");
}
