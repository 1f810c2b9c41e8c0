import { isDeepStrictEqual } from 'node:util';
import { configResourceKey } from '../../clients/kafka/admin/configs.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { NewTopic } from '../../clients/kafka/admin/topics.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { isKafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { ConsumerRecord } from '../../clients/kafka/consumer/state/consumer-record.ts';
import {
  groupMetadataTopic,
  shareGroupStateTopic,
  transactionStateTopic,
} from '../../wire/kafka/topic-name.ts';
import { readToEnd } from '../cluster/reading.ts';
import { TestTopic } from '../cluster/topic.ts';
import { type Inspector, SERVER_TIMEOUT } from '../common/inspector.ts';

const INTERNAL_TOPICS = [groupMetadataTopic, transactionStateTopic, shareGroupStateTopic];
const CLEANUP_POLICY = 'cleanup.policy';

/** Two equal states mean that nothing has changed the topic in between. */
export interface TopicState {
  readonly name: string;
  readonly id: string;
  readonly assignments: readonly (readonly number[])[];
  readonly configs: Readonly<Record<string, string>>;
  /** The effective `cleanup.policy`. */
  readonly policy: string;
  readonly partitions: readonly (TopicPartition & { readonly start: number; readonly end: number })[];
}

/** A topic as each test should find it. */
export interface BaselineTopic {
  readonly topic: NewTopic;
  /** The id of the topic from which the records were read. */
  readonly id?: string;
  readonly records: readonly ConsumerRecord[];
}

/** Describes all topics except the coordinators' own. */
export async function surveyTopics(inspector: Inspector): Promise<Map<string, TopicState>> {
  const { admin, image } = inspector;
  const topics = [...image.topics()].filter(({ name }) => !INTERNAL_TOPICS.includes(name));
  if (topics.length === 0) return new Map();
  const all = topics.flatMap(({ partitions }) => [...partitions.values()]);
  const offsets = (at: 'earliest' | 'latest') =>
    admin.listOffsets(all.map(({ topic, partition }) => ({ topic, partition, at })));
  const [starts, ends, described] = await Promise.all([
    offsets('earliest'),
    offsets('latest'),
    admin.describeConfigs(topics.map(({ name }) => ({ type: 'TOPIC', name }))),
  ]);
  const states = topics.map(({ name, id, partitions }): TopicState => {
    const entries = described.get(configResourceKey({ type: 'TOPIC', name }))?.entries ?? [];
    const own = entries.filter(({ source }) => source === 'DYNAMIC_TOPIC_CONFIG');
    return {
      name,
      id,
      assignments: [...partitions.values()].map(({ replicas }) => [...replicas]),
      configs: Object.fromEntries(own.map((entry) => [entry.name, entry.value ?? ''])),
      policy: entries.find((entry) => entry.name === CLEANUP_POLICY)?.value ?? 'delete',
      partitions: [...partitions.values()].map(({ topic, partition }) => {
        const key = partitionKey({ topic, partition });
        return { topic, partition, start: starts.get(key)?.offset ?? 0, end: ends.get(key)?.offset ?? 0 };
      }),
    };
  });
  return new Map(states.map((state) => [state.name, state]));
}

export async function captureTopic(inspector: Inspector, state: TopicState): Promise<BaselineTopic> {
  const { name, id, assignments, configs, partitions } = state;
  const records = await readToEnd(inspector, partitions, 'read_committed');
  return { topic: { name, assignments, configs }, id, records };
}

export function lacksPartitions(state: TopicState | undefined, wanted: BaselineTopic | undefined): boolean {
  const count = wanted?.topic.assignments?.length ?? wanted?.topic.partitions ?? 0;
  return state !== undefined && state.partitions.length < count;
}

/** Creates a missing topic as in the baseline. An auto-creation that was already in flight is undone. */
export async function recreateTopic(inspector: Inspector, wanted: BaselineTopic): Promise<void> {
  try {
    await inspector.create([wanted.topic]);
  } catch (error) {
    if (!isKafkaError(error, 'TOPIC_ALREADY_EXISTS')) throw error;
    const topic = new TestTopic(() => inspector, wanted.topic.name);
    const check = (): string | undefined => (topic.exists ? undefined : 'it is not');
    await inspector.waiting.until(`topic ${topic.name} should be known`, check, SERVER_TIMEOUT);
    await topic.delete();
    await inspector.create([wanted.topic]);
  }
  await rewriteRecords(inspector, wanted);
}

export async function rewriteRecords(inspector: Inspector, wanted: BaselineTopic): Promise<void> {
  if (wanted.records.length === 0) return;
  await inspector.producerFor(wanted.topic.name).sendMany(
    wanted.records.map(({ topic, partition, key, value, headers, timestamp }) => {
      return { topic, partition, key, value, headers, timestamp };
    }),
  );
}

export const isCompacted = ({ policy }: TopicState): boolean => policy.includes('compact');

/** Deletes the records up to the ends in `state`, and leaves the topic with these configs. */
export async function trimTopic(
  inspector: Inspector,
  state: TopicState,
  configs: TopicState['configs'],
): Promise<void> {
  const { admin, waiting } = inspector;
  const resource = { type: 'TOPIC', name: state.name } as const;
  let current = state.configs;
  const configure = async (wanted: TopicState['configs']): Promise<void> => {
    if (isDeepStrictEqual(wanted, current)) return;
    await admin.alterConfigs([{ ...resource, configs: wanted }]);
    current = wanted;
  };
  const filled = state.partitions.filter(({ start, end }) => start < end);
  if (filled.length > 0) {
    // Brokers refuse DeleteRecords for a topic that is only compacted.
    if (!state.policy.includes('delete')) await configure({ ...current, [CLEANUP_POLICY]: 'compact,delete' });
    const deletions = filled.map(({ topic, partition, end }) => ({ topic, partition, beforeOffset: end }));
    const check = async (): Promise<string | undefined> => {
      try {
        await admin.deleteRecords(deletions);
        return undefined;
      } catch (error) {
        if (isKafkaError(error, 'POLICY_VIOLATION')) return 'a broker has not applied its new cleanup.policy';
        throw error;
      }
    };
    await waiting.until(`the records of ${state.name} should be deleted`, check, SERVER_TIMEOUT);
  }
  await configure(configs);
}
