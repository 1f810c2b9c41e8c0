import { JavaError } from '../java/java-error.ts';

/** Kafka's internal topics (`org.apache.kafka.common.internals.Topic`). */
const INTERNAL_TOPICS: ReadonlySet<string> = new Set([
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
]);

export function isInternalTopic(topic: string): boolean {
  return INTERNAL_TOPICS.has(topic);
}

/** Compiles a topic pattern like `TopicFilter`, where commas separate alternatives. Throws JavaError. */
export function topicPattern(text: string): RegExp {
  const pattern = text
    .trim()
    .replaceAll(',', '|')
    .replaceAll(' ', '')
    .replace(/^["']+/, '')
    .replace(/["']+$/, '');
  try {
    return new RegExp(`^(?:${pattern})$`, 's');
  } catch {
    throw new JavaError('java.lang.RuntimeException', `${pattern} is an invalid regex.`);
  }
}
