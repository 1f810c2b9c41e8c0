import { type OptionNames, warnOfUnknown } from '../../../base/unknown-options.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { MetadataRequest, MetadataResponse } from '../../../wire/kafka/messages/03-metadata.ts';
import { CreateTopicsRequest, CreateTopicsResponse } from '../../../wire/kafka/messages/19-create-topics.ts';
import { DeleteTopicsRequest, DeleteTopicsResponse } from '../../../wire/kafka/messages/20-delete-topics.ts';
import {
  DeleteRecordsRequest,
  DeleteRecordsResponse,
} from '../../../wire/kafka/messages/21-delete-records.ts';
import {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
} from '../../../wire/kafka/messages/37-create-partitions.ts';
import { type Infer, ZERO_UUID } from '../../../wire/kafka/schema/index.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import { topicInfo } from '../cluster/metadata-after.ts';
import type { CallOptions } from '../common/call-options.ts';
import { BrokerError, type KafkaError, throwIfError } from '../common/kafka-error.ts';
import {
  type AdminCall,
  byTopic,
  failureOf,
  keyed,
  type Outcomes,
  outcomeOf,
  partitionOutcomes,
  selfKeyed,
} from './admin-call.ts';
import { type ConfigEntry, configEntry } from './config-entry.ts';
import type { ItemResults } from './item-results.ts';
import { authorizedOperations } from './operations.ts';
import type { TopicDescription } from './topic-description.ts';

/** Options of calls that brokers throttle with the `controller_mutation_rate` quota. */
export interface MutationOptions extends CallOptions {
  /** Whether to wait and retry when the quota is exceeded. Default true. */
  readonly retryOnQuotaViolation?: boolean;
}

export interface NewTopic {
  readonly name: string;
  /** Default: the brokers' `num.partitions`. */
  readonly partitions?: number;
  /** Default: the brokers' `default.replication.factor`. */
  readonly replicationFactor?: number;
  /**
   * The replicas of each partition, preferred leader first. Replaces `partitions` and `replicationFactor`.
   */
  readonly assignments?: readonly (readonly number[])[];
  readonly configs?: Readonly<Record<string, string | null>>;
}

const NEW_TOPIC: OptionNames<NewTopic> = {
  name: true,
  partitions: true,
  replicationFactor: true,
  assignments: true,
  configs: true,
};
/** The names of kafkajs and other clients. */
const TOPIC_SYNONYMS: ReadonlyMap<string, keyof NewTopic> = new Map([
  ['topic', 'name'],
  ['numPartitions', 'partitions'],
  ['replicas', 'replicationFactor'],
  ['replicaAssignment', 'assignments'],
  ['configEntries', 'configs'],
]);

export interface CreateTopicsOptions extends MutationOptions {
  /** Checks whether the topics could be created, and creates none. */
  readonly validateOnly?: boolean;
}

/**
 * A created topic. Fields are undefined if the broker is too old to report them or the caller may not
 * describe them.
 */
export interface CreatedTopic {
  readonly name: string;
  readonly topicId: string | undefined;
  readonly partitions: number | undefined;
  readonly replicationFactor: number | undefined;
  readonly configs: readonly ConfigEntry[] | undefined;
}

/** Topics by their names, or by their ids. */
export type TopicSelection = readonly string[] | { readonly topicIds: readonly string[] };

export interface NewPartitions {
  readonly topic: string;
  /** The new total number of partitions, including the existing ones. */
  readonly totalCount: number;
  /** The brokers of each new partition, preferred leader first. */
  readonly assignments?: readonly (readonly number[])[];
}

export interface CreatePartitionsOptions extends MutationOptions {
  readonly validateOnly?: boolean;
}

export interface RecordsToDelete extends TopicPartition {
  /** The first offset to keep. -1 means the high watermark, which deletes all readable records. */
  readonly beforeOffset: number;
}

export interface DeletedRecords extends TopicPartition {
  /** The new log start offset. */
  readonly lowWatermark: number;
}

export interface ListTopicsOptions extends CallOptions {
  /** Whether to include internal topics such as `__consumer_offsets`. Default false. */
  readonly includeInternal?: boolean;
}

const METADATA = { request: MetadataRequest, response: MetadataResponse };

const configList = (configs: Readonly<Record<string, string | null>> = {}) =>
  Object.entries(configs).map(([name, value]) => ({ name, value }));

/** @internal */
export function createTopics(
  call: AdminCall,
  topics: readonly NewTopic[],
  options: CreateTopicsOptions,
): ItemResults<string, CreatedTopic> {
  const items = keyed(topics, ({ name }) => name);
  for (const topic of topics)
    warnOfUnknown(call.cluster.env.log, 'a new topic', topic, NEW_TOPIC, TOPIC_SYNONYMS);
  return call.toController(
    items,
    async (target, open) => {
      const { response, version } = await call.ask(
        target,
        { request: CreateTopicsRequest, response: CreateTopicsResponse },
        (version) => ({
          topics: [...open.values()].map((topic) => ({
            name: topic.name,
            ...countsOf(topic, version),
            assignments: (topic.assignments ?? []).map((brokerIds, partitionIndex) => ({
              partitionIndex,
              brokerIds: [...brokerIds],
            })),
            configs: configList(topic.configs),
          })),
          timeoutMs: call.brokerTimeoutMs,
          ...(options.validateOnly === true ? { validateOnly: true } : {}),
        }),
      );
      return new Map(
        response.topics.map((topic) => [
          topic.name,
          outcomeOf(topic.errorCode, `topic ${topic.name}`, topic.errorMessage, () =>
            createdTopic(topic, version),
          ),
        ]),
      );
    },
    options,
  );
}

function countsOf({ assignments, partitions, replicationFactor }: NewTopic, version: number) {
  // Before version 4 a request cannot use the broker's default (KIP-464). Java's client then uses 1.
  const fallback = version >= 4 || assignments !== undefined ? -1 : 1;
  return { numPartitions: partitions ?? fallback, replicationFactor: replicationFactor ?? fallback };
}

function createdTopic(
  topic: Infer<typeof CreateTopicsResponse>['topics'][number],
  version: number,
): CreatedTopic {
  const isReported = version >= 5 && topic.topicConfigErrorCode === ErrorCode.NONE;
  return {
    name: topic.name,
    topicId: topic.topicId === ZERO_UUID ? undefined : topic.topicId,
    partitions: isReported ? topic.numPartitions : undefined,
    replicationFactor: isReported ? topic.replicationFactor : undefined,
    configs: isReported
      ? topic.configs?.map((config) => configEntry({ ...config, isDefault: false }))
      : undefined,
  };
}

/** @internal */
export function deleteTopics(
  call: AdminCall,
  topics: TopicSelection,
  options: MutationOptions,
): ItemResults<string, undefined> {
  const byId = 'topicIds' in topics;
  const items = selfKeyed(byId ? topics.topicIds : topics);
  return call.toController(
    items,
    async (target, open) => {
      const names = [...open.keys()];
      const response = await call.request(
        target,
        { request: DeleteTopicsRequest, response: DeleteTopicsResponse },
        (version) => {
          const { brokerTimeoutMs: timeoutMs } = call;
          if (version < 6) return { topicNames: names, timeoutMs };
          const selected = names.map((key) =>
            byId ? { name: null, topicId: key } : { name: key, topicId: ZERO_UUID },
          );
          return { topics: selected, timeoutMs };
        },
        { min: byId ? 6 : 0 },
      );
      const deleted = response.responses.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
      call.cluster.forgetTopics(deleted.flatMap(({ name }) => name ?? []));
      return new Map(
        response.responses.map(({ name, topicId, errorCode, errorMessage }) => {
          const key = byId ? topicId : (name ?? '');
          return [key, failureOf(errorCode, `topic ${name ?? topicId}`, errorMessage)];
        }),
      );
    },
    options,
  );
}

/** @internal */
export function createPartitions(
  call: AdminCall,
  topics: readonly NewPartitions[],
  options: CreatePartitionsOptions,
): ItemResults<string, undefined> {
  const items = keyed(topics, ({ topic }) => topic, 'topic');
  return call.toController(
    items,
    async (target, open) => {
      const { results } = await call.request(
        target,
        { request: CreatePartitionsRequest, response: CreatePartitionsResponse },
        {
          topics: [...open.values()].map(({ topic, totalCount, assignments }) => ({
            name: topic,
            count: totalCount,
            assignments: assignments?.map((brokerIds) => ({ brokerIds: [...brokerIds] })) ?? null,
          })),
          timeoutMs: call.brokerTimeoutMs,
          validateOnly: options.validateOnly ?? false,
        },
      );
      return new Map(
        results.map(({ name, errorCode, errorMessage }) => [
          name,
          failureOf(errorCode, `topic ${name}`, errorMessage),
        ]),
      );
    },
    options,
  );
}

/** @internal */
export function deleteRecords(
  call: AdminCall,
  partitions: readonly RecordsToDelete[],
): ItemResults<string, DeletedRecords> {
  return call.toLeaders(partitions, async (target, open) => {
    const { topics } = await call.request(
      target,
      { request: DeleteRecordsRequest, response: DeleteRecordsResponse },
      {
        topics: byTopic(open.values()).map(([name, group]) => ({
          name,
          partitions: group.map(({ partition, beforeOffset }) => ({
            partitionIndex: partition,
            offset: beforeOffset,
          })),
        })),
        timeoutMs: call.brokerTimeoutMs,
      },
    );
    const outcomes = partitionOutcomes(topics, ({ lowWatermark }, partition) => ({
      ...partition,
      lowWatermark,
    }));
    return new Map(Array.from(outcomes, ([key, outcome]) => [key, withCompactionRemedy(outcome)]));
  });
}

/** A DeleteRecords response has no error message. */
function withCompactionRemedy(outcome: DeletedRecords | KafkaError): DeletedRecords | KafkaError {
  if (!(outcome instanceof BrokerError) || outcome.code !== 'POLICY_VIOLATION') return outcome;
  const reason =
    'records cannot be deleted from a topic that is only compacted: set its cleanup.policy to compact,delete first, which also applies retention.ms and retention.bytes';
  return new BrokerError(outcome.errorCode, outcome.subject, outcome.brokerMessage, reason);
}

/** @internal */
export function isUnknownTopic(errorCode: number): boolean {
  return errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION || errorCode === ErrorCode.UNKNOWN_TOPIC_ID;
}

/** A broker that has just started knows no brokers, and would report existing topics as missing. */
function checkMetadata({ errorCode, brokers, topics }: Infer<typeof MetadataResponse>): void {
  const what = 'metadata of the cluster';
  throwIfError(errorCode, what);
  if (brokers.length > 0 || topics.some(({ partitions }) => partitions.length > 0)) return;
  // Apache's response to a refused request lists no brokers either, and has the reason on each topic.
  if (topics.length > 0 && !topics.some((topic) => isUnknownTopic(topic.errorCode))) return;
  const reason = 'the broker has no metadata yet: check that the cluster has a controller';
  throw new BrokerError(ErrorCode.LEADER_NOT_AVAILABLE, what, undefined, reason);
}

/** @internal */
export function listTopics(
  call: AdminCall,
  { includeInternal = false }: ListTopicsOptions,
): Promise<ReadonlyMap<string, TopicDescription>> {
  return call.withRetries(async () => {
    const response = await call.request('any', METADATA, (version) =>
      version === 0 ? { topics: [] } : { topics: null },
    );
    checkMetadata(response);
    const listed = response.topics
      .filter(({ isInternal }) => includeInternal || !isInternal)
      .map(describedTopic);
    return new Map(listed.map((topic) => [topic.name, topic]));
  });
}

/** @internal Describes topics through a Metadata request. Results are keyed by name or id, as requested. */
export async function topicsOfMetadata(
  call: AdminCall,
  requested: readonly { readonly name: string | null; readonly topicId?: string }[],
  includeAuthorizedOperations: boolean,
): Promise<Outcomes<string, TopicDescription>> {
  const byId = requested.some(({ name }) => name === null);
  const response = await call.request(
    'any',
    METADATA,
    (version) => ({
      topics: [...requested],
      ...(version >= 4 ? { allowAutoTopicCreation: false } : {}),
      ...(includeAuthorizedOperations ? { includeTopicAuthorizedOperations: true } : {}),
    }),
    { min: byId ? 12 : 0 },
  );
  checkMetadata(response);
  return new Map(
    response.topics.map((topic) => {
      const key = byId ? topic.topicId : (topic.name ?? '');
      const value = () => describedTopic(topic);
      return [key, outcomeOf(topic.errorCode, `topic ${topic.name ?? topic.topicId}`, null, value)];
    }),
  );
}

function describedTopic(topic: Infer<typeof MetadataResponse>['topics'][number]): TopicDescription {
  const info = topicInfo(topic, topic.name ?? '', undefined);
  return { ...info, authorizedOperations: authorizedOperations(info.authorizedOperations) };
}
