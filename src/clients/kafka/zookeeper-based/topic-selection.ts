import type { CompileRegExp } from '../../../env/patterns.ts';
import { groupMetadataTopic, transactionStateTopic } from '../../../wire/kafka/topic-name.ts';
import { invalidArgument, KafkaError } from '../common/kafka-error.ts';
import type { Subscription } from './znodes.ts';

/** For one topic, in a whole group. */
const MAX_STREAMS = 100_000;

/** Internal topics, which patterns never select (`exclude.internal.topics`). */
const INTERNAL_TOPICS: ReadonlySet<string> = new Set([groupMetadataTopic, transactionStateTopic]);

/**
 * The number of streams that a member has for each of its topics. In a pattern, commas mean "or", and quotes
 * and spaces are ignored (`kafka.consumer.TopicFilter`).
 */
export function streamCounts(
  subscription: Subscription,
  topics: readonly string[],
  compile?: CompileRegExp,
): ReadonlyMap<string, number> {
  if (subscription.pattern === 'static') return subscription.streams;
  const matches = topicFilter(subscription.expression, compile);
  const wanted = subscription.pattern === 'white_list';
  return new Map(
    topics
      .filter((topic) => !INTERNAL_TOPICS.has(topic) && matches(topic) === wanted)
      .map((topic) => [topic, subscription.streamCount]),
  );
}

/** Throws a {@link KafkaError} of code INVALID_ARGUMENT for an invalid pattern. */
export function topicFilter(expression: string, compile: CompileRegExp = RegExp): (topic: string) => boolean {
  const text = expression
    .trim()
    .replaceAll(',', '|')
    .replaceAll(' ', '')
    .replaceAll(/^["']+|["']+$/g, '');
  try {
    const pattern = compile(`^(?:${text})$`, '');
    return (topic) => pattern.test(topic);
  } catch {
    throw invalidArgument(`${expression} is not a valid topic pattern: write a regular expression`);
  }
}

/** Another member's count comes from its znode, which anyone may have written. */
export function checkStreamCount(topic: string, count: number): void {
  if (count > MAX_STREAMS)
    throw invalidArgument(
      `the group asks for ${count} streams of ${topic}, and the limit is ${MAX_STREAMS}: lower its members' stream counts`,
    );
}

/** The owner names of a member's streams: `CONSUMER-0`, `CONSUMER-1` ... */
export function threadNames(consumerId: string, streamCount: number): string[] {
  return Array.from({ length: streamCount }, (_, index) => `${consumerId}-${index}`);
}
