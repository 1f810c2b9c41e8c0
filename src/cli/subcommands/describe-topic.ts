import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { ConfigEntry } from '../../clients/kafka/admin/config-entry.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import { readMinIsrLookup } from '../../clients/kafka/admin/min-isr-lookup.ts';
import { minIsrOf, type PartitionProblem, problemOf } from '../../clients/kafka/admin/partition-problem.ts';
import { servicesOf } from '../../clients/kafka/admin/service-topics.ts';
import type { TopicDescription } from '../../clients/kafka/admin/topic-description.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { type ConnectionFlags, connectAdmin } from './connection.ts';
import { itemError } from './items.ts';
import { LOOKUP_TIMEOUT_MS, missingTopics } from './notices.ts';
import type { Output } from './output.ts';
import { EXIT, type SubcommandContext } from './subcommand.ts';
import { byName, internalMark } from './topic.ts';

interface DescribeFlags extends ConnectionFlags {
  readonly internal?: boolean;
  readonly only?: PartitionProblem;
}

/** Shown even if the topic does not set them, because they decide which records are accepted and kept. */
const MAIN_SETTINGS = ['cleanup.policy', 'retention.ms', 'retention.bytes', 'min.insync.replicas'];

/** `topic describe`: prints the settings, replicas and offsets of topics. */
export async function describeTopics(context: SubcommandContext<DescribeFlags>): Promise<number> {
  const { output, flags, args, signal } = context;
  await using admin = connectAdmin(context);
  const outcomes: ReadonlyMap<string, TopicDescription | KafkaError> =
    args.length > 0
      ? await admin.describeTopics(args, { signal }).settled()
      : await admin.listTopics({ includeInternal: flags.internal === true, signal });
  const topics = [...outcomes.values()]
    .filter((outcome): outcome is TopicDescription => !(outcome instanceof KafkaError))
    .sort(byName);
  const shown = await detailsOf(admin, topics, context);
  const errors = [...outcomes].flatMap(([name, outcome]) => {
    const error = itemError(outcome);
    return error === null ? [] : [{ name, error }];
  });
  const unknown = errors
    .filter(({ error }) => error.code === 'UNKNOWN_TOPIC_OR_PARTITION')
    .map(({ name }) => name);
  const similar = unknown.length === 0 || output.json ? undefined : await missingTopics(context, unknown);
  output.result({ topics: shown, errors }, () => {
    const wanted = shown.filter(({ partitions }) => flags.only === undefined || partitions.length > 0);
    for (const [index, topic] of wanted.entries()) {
      if (index > 0) output.line();
      print(output, topic);
    }
    for (const { name, error } of errors)
      output.error(error.code, error.message + (similar?.get(name) ?? ''));
  });
  return errors.length > 0 ? EXIT.failed : EXIT.ok;
}

async function detailsOf(
  admin: Admin,
  topics: readonly TopicDescription[],
  { flags, signal }: SubcommandContext<DescribeFlags>,
) {
  const names = topics.map(({ name }) => name);
  const [configs, services, startOf, endOf] = await Promise.all([
    admin
      .describeConfigs(
        names.map((name) => ({ type: 'TOPIC' as const, name })),
        { signal },
      )
      .settled(),
    servicesOf(admin, names, signal),
    offsetsOf(admin, topics, 'earliest', signal),
    offsetsOf(admin, topics, 'latest', signal),
  ]);
  const entriesOf = (name: string): readonly ConfigEntry[] => {
    const found = configs.get(`TOPIC:${name}`);
    return found === undefined || found instanceof KafkaError ? [] : found.entries;
  };
  const requiredOf = await readMinIsrLookup(admin, topics, (name) => minIsrOf(entriesOf(name)), { signal });
  return topics.map((topic) => {
    const entries = entriesOf(topic.name);
    const own = entries.filter(({ source }) => source === 'DYNAMIC_TOPIC_CONFIG');
    const inherited = entries.filter((entry) => MAIN_SETTINGS.includes(entry.name) && !own.includes(entry));
    return {
      name: topic.name,
      topicId: topic.topicId,
      internal: topic.isInternal,
      service: services.get(topic.name),
      configs: Object.fromEntries(own.map(({ name, value }) => [name, value])),
      inheritedConfigs: Object.fromEntries(inherited.map(({ name, value }) => [name, value])),
      partitions: topic.partitions
        .map(({ partition, leader, replicas, isr, offlineReplicas }) => ({
          partition,
          leader: leader < 0 ? null : leader,
          replicas,
          isr,
          offlineReplicas,
          trouble: problemOf({ leader, replicas, isr }, requiredOf(topic.name, { partition, replicas })),
          startOffset: startOf(topic.name, partition),
          endOffset: endOf(topic.name, partition),
        }))
        .filter(({ trouble }) => flags.only === undefined || trouble.includes(flags.only)),
    };
  });
}

/** Returns a lookup that gives null for a partition whose leader is missing or does not respond. */
async function offsetsOf(
  admin: Admin,
  topics: readonly TopicDescription[],
  at: 'earliest' | 'latest',
  signal: AbortSignal,
): Promise<(topic: string, partition: number) => number | null> {
  const queries = topics.flatMap(({ name: topic, partitions }) =>
    partitions.filter(({ leader }) => leader >= 0).map(({ partition }) => ({ topic, partition, at })),
  );
  const found = await admin.listOffsets(queries, { signal, timeoutMs: LOOKUP_TIMEOUT_MS }).settled();
  return (topic, partition) => {
    const outcome = found.get(partitionKey({ topic, partition }));
    return outcome === undefined || outcome instanceof KafkaError ? null : outcome.offset;
  };
}

function print(output: Output, topic: Awaited<ReturnType<typeof detailsOf>>[number]): void {
  const listed = (configs: Readonly<Record<string, string | null>>): string =>
    Object.entries(configs)
      .map(([key, value]) => `${key}=${value}`)
      .join(' ');
  const heading = [
    output.style('bold', topic.name),
    topic.topicId,
    internalMark(topic),
    listed(topic.configs),
  ];
  output.line(heading.filter((part) => part !== '').join('  '));
  const inherited = listed(topic.inheritedConfigs);
  if (inherited !== '') output.line(`inherited: ${inherited}`);
  output.table(
    ['PARTITION', 'LEADER', 'REPLICAS', 'ISR', 'START', 'END', 'STATE'],
    topic.partitions.map(({ partition, leader, replicas, isr, startOffset, endOffset, trouble }) => [
      partition,
      leader,
      replicas.join(','),
      isr.join(','),
      startOffset,
      endOffset,
      trouble.length === 0 ? 'ok' : trouble.join(', '),
    ]),
  );
}
