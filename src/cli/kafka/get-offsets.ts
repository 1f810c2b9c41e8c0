import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { OffsetSpec } from '../../clients/kafka/admin/list-offsets.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { JavaError, runtimeException, terse } from '../java/java-error.ts';
import { javaSplit } from '../java/java-split.ts';
import { asJavaError } from '../java/kafka-failure.ts';
import type { GetOffsetsOptions } from '../options/kafka-get-offsets.ts';
import { topicPattern } from './topic-filter.ts';
import { firstCall, withAdmin } from './with-admin.ts';

type Filter = (partition: TopicPartition) => boolean;

/** Parses `--time`: a keyword, its numeric alias, or a timestamp. Throws {@link JavaError}. */
function offsetSpecOf(text: string): OffsetSpec {
  if (text === 'latest' || text === '-1') return 'latest';
  if (text === 'earliest' || text === '-2') return 'earliest';
  if (text === 'max-timestamp' || text === '-3') return 'maxTimestamp';
  if (text === 'earliest-local' || text === '-4') return 'earliestLocal';
  if (text === 'latest-tiered' || text === '-5') return 'latestTiered';
  if (/^[+-]?\d+$/.test(text)) return { timestampMs: BigInt(text.replace('+', '')) };
  throw terse(
    `Invalid --time ${text}: write milliseconds since 1970, latest, earliest, max-timestamp, earliest-local or latest-tiered`,
  );
}

/** Parses `--topic-partitions`: topic patterns, each with an optional partition or partition range. */
function ruleFilter(text: string): Filter {
  const rules = javaSplit(text, /,/g).map((rule): Filter => {
    const match = /^([^:,]*)(?::(?:([0-9]*)|(?:([0-9]*)-([0-9]*))))?$/.exec(rule);
    if (match === null) throw runtimeException(terse(`Invalid rule specification: ${rule}`));
    const [, topic = '', only = '', from = '', to = ''] = match;
    const pattern = topicPattern(topic === '' ? '.*' : topic);
    const [first, end] =
      only === '' ? [Number(from), to === '' ? Infinity : Number(to)] : [Number(only), Number(only) + 1];
    return (partition) =>
      pattern.test(partition.topic) && partition.partition >= first && partition.partition < end;
  });
  return (partition) => rules.some((rule) => rule(partition));
}

/** `--topic` and `--partitions`. */
function simpleFilter(topic: string | undefined, partitions: string | undefined): Filter {
  const pattern = topicPattern(topic ?? '.*');
  const ids = partitions === undefined || partitions === '' ? [] : partitions.split(',');
  if (ids.some((id) => !/^[+-]?\d+$/.test(id))) {
    throw terse(`Write --partitions as numbers with commas, such as 0,2. Invalid value: ${partitions}`);
  }
  const wanted = new Set(ids.map(Number));
  return ({ topic: name, partition }) => pattern.test(name) && (wanted.size === 0 || wanted.has(partition));
}

function filterOf(options: GetOffsetsOptions): Filter {
  const rules = options.text('topic-partitions');
  return rules === undefined
    ? simpleFilter(options.text('topic'), options.text('partitions'))
    : ruleFilter(rules);
}

/** Prints `topic:partition:offset` for each selected partition, sorted. */
export async function printOffsets(options: GetOffsetsOptions, bootstrapServers: string): Promise<void> {
  if (options.has('topic-partitions') && (options.has('topic') || options.has('partitions'))) {
    throw terse('--topic-partitions replaces --topic and --partitions: use one form');
  }
  const at = offsetSpecOf(options.required('time'));
  const filter = filterOf(options);
  const from = { bootstrapServers, commandConfig: options.text('command-config') };
  await withAdmin(
    from,
    async (admin) => {
      const includeInternal = !options.has('exclude-internal-topics');
      const topics = await firstCall('listTopics', () => admin.listTopics({ includeInternal }));
      const partitions = [...topics.values()]
        .flatMap(({ name, partitions }) => partitions.map(({ partition }) => ({ topic: name, partition })))
        .filter(filter);
      if (partitions.length === 0) {
        throw terse('Could not match any topic-partitions with the specified filters');
      }
      const queries = partitions.map((partition) => ({ ...partition, at }));
      const offsets = await admin.listOffsets(queries).settled();
      const sorted = partitions.map((partition) => ({ partition, key: partitionKey(partition) }));
      const lines: string[] = [];
      for (const { partition, key } of sorted.sort((a, b) => (a.key < b.key ? -1 : 1))) {
        const outcome = offsets.get(key);
        if (outcome instanceof KafkaError) {
          const reason = asJavaError(outcome).toJavaString();
          console.error(`Skip getting offsets for topic-partition ${key} due to error: ${reason}`);
        } else if (outcome !== undefined && outcome.offset !== -1) {
          lines.push(`${partition.topic}:${partition.partition}:${outcome.offset}`);
        }
      }
      for (const line of lines) console.log(line);
    },
    { 'client.id': 'GetOffsetShell' },
  );
}
