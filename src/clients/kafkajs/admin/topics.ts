import { pause } from '../../../base/pause.ts';
import { isError } from '../../../base/realm.ts';
import { ErrorCode, errorOf } from '../../../wire/kafka/errors.ts';
import { CreateTopicsRequest, CreateTopicsResponse } from '../../../wire/kafka/messages/19-create-topics.ts';
import { DeleteTopicsRequest, DeleteTopicsResponse } from '../../../wire/kafka/messages/20-delete-topics.ts';
import {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
} from '../../../wire/kafka/messages/37-create-partitions.ts';
import { partitionKey } from '../../kafka/admin/item-results.ts';
import { deleteRecords } from '../../kafka/admin/topics.ts';
import { hasLeaders, SingleAttempt } from '../common/compat-cluster.ts';
import { hasType } from '../common/error-kinds.ts';
import { protocolError, throwIfCode, toKafkaJSError } from '../common/error-types.ts';
import type { Admin, ITopicConfig, SeekEntry } from '../types/admin.ts';
import {
  KafkaJSAggregateError,
  KafkaJSBrokerNotFound,
  KafkaJSCreateTopicError,
  KafkaJSDeleteTopicRecordsError,
  type KafkaJSError,
  KafkaJSTimeout,
} from '../types/errors.ts';
import { type AdminCalls, check, checkTopicEntries } from './admin-calls.ts';

const DEFAULT_TIMEOUT_MS = 5000;
const LEADER_POLL_MS = 100;
/**
 * Later versions can fail with THROTTLING_QUOTA_EXCEEDED, which kafkajs does not know. With these versions,
 * the broker delays the client instead.
 */
const CREATE_VERSIONS = { min: 2, max: 5 };
const DELETE_VERSIONS = { min: 1, max: 4 };
const CREATE_PARTITIONS_VERSIONS = { min: 0, max: 2 };

type Options<Method extends keyof Admin> = Admin[Method] extends (options: infer O) => unknown ? O : never;

/** False when all of the topics exist already. */
export async function createTopics(calls: AdminCalls, options: Options<'createTopics'>): Promise<boolean> {
  const { topics, validateOnly = false, timeout, waitForLeaders = true } = options;
  checkTopicEntries(topics, 'topics');
  for (const { topic, configEntries } of topics) checkConfigEntries(topic, configEntries);
  return calls.atController('create topics', async () => {
    try {
      await requestCreation(calls, topics, validateOnly, timeout ?? DEFAULT_TIMEOUT_MS);
    } catch (error) {
      if (!(error instanceof KafkaJSAggregateError)) throw error;
      if (error.errors.every((each) => hasType(each, 'TOPIC_ALREADY_EXISTS'))) return false;
      throw error;
    }
    if (waitForLeaders && !validateOnly) await waitUntilLeadersKnown(calls, topics, timeout);
    return true;
  });
}

async function requestCreation(
  calls: AdminCalls,
  topics: readonly ITopicConfig[],
  validateOnly: boolean,
  timeoutMs: number,
): Promise<void> {
  const response = await calls.cluster.request(
    'controller',
    { request: CreateTopicsRequest, response: CreateTopicsResponse },
    {
      topics: topics.map((topic) => ({
        name: topic.topic,
        numPartitions: topic.numPartitions ?? -1,
        replicationFactor: topic.replicationFactor ?? -1,
        assignments: (topic.replicaAssignment ?? []).map(({ partition, replicas }) => ({
          partitionIndex: partition,
          brokerIds: replicas,
        })),
        configs: topic.configEntries ?? [],
      })),
      timeoutMs,
      validateOnly,
    },
    { versions: CREATE_VERSIONS },
  );
  const failed = response.topics
    .filter(({ errorCode }) => errorCode !== ErrorCode.NONE)
    .sort((a, b) => a.name.localeCompare(b.name, 'en'));
  if (failed.some(({ errorCode }) => errorCode === ErrorCode.NOT_CONTROLLER)) {
    throw protocolError(ErrorCode.NOT_CONTROLLER);
  }
  if (failed.length === 0) return;
  throw new KafkaJSAggregateError(
    'Topic creation errors',
    failed.map(({ name, errorCode }) => new KafkaJSCreateTopicError(protocolError(errorCode), name)),
  );
}

async function waitUntilLeadersKnown(
  calls: AdminCalls,
  topics: readonly ITopicConfig[],
  timeout?: number,
): Promise<void> {
  const { cluster } = calls;
  const { clock, timers } = cluster.env;
  const endMs = clock.monotonicMs() + (timeout ?? 10_000);
  const names = topics.map(({ topic }) => topic);
  for (;;) {
    const found = await cluster.retrying((native) => native.askMetadata(names, false));
    for (const name of names) {
      const errorCode = found.topicErrors.get(name) ?? ErrorCode.NONE;
      if (!errorOf(errorCode).retriable) throwIfCode(errorCode);
    }
    if (names.every((name) => hasLeaders(found.topics.get(name)))) return;
    if (clock.monotonicMs() >= endMs) throw new KafkaJSTimeout('Timed out while waiting for topic leaders');
    await pause(timers, LEADER_POLL_MS);
  }
}

function checkConfigEntries(topic: string, entries: unknown): void {
  if (entries === undefined || entries === null) return;
  check(Array.isArray(entries), `Invalid configEntries for topic "${topic}", must be an array`);
  for (const [index, entry] of (entries as unknown[]).entries()) {
    const where = `Invalid configEntries for topic "${topic}". Entry ${index} must`;
    check(typeof entry === 'object' && entry !== null, `${where} be an object`);
    for (const name of ['name', 'value']) {
      const value = (entry as Record<string, unknown>)[name];
      check(typeof value === 'string', `${where} have a valid "${name}" property`);
    }
  }
}

export async function deleteTopics(
  calls: AdminCalls,
  { topics, timeout }: Options<'deleteTopics'>,
): Promise<void> {
  check(Array.isArray(topics), `Invalid topics array ${topics}`);
  check(
    topics.every((topic) => typeof topic === 'string'),
    'Invalid topics array, the names must be a valid string',
  );
  const attempt = async (): Promise<void> => {
    const { responses } = await calls.cluster.request(
      'controller',
      { request: DeleteTopicsRequest, response: DeleteTopicsResponse },
      { topicNames: topics, timeoutMs: timeout ?? DEFAULT_TIMEOUT_MS },
      { versions: DELETE_VERSIONS },
    );
    for (const { errorCode } of responses) throwIfCode(errorCode);
  };
  await calls.atController('delete topics', attempt, ['UNKNOWN_TOPIC_OR_PARTITION']);
}

export async function createPartitions(
  calls: AdminCalls,
  { topicPartitions, validateOnly = false, timeout }: Options<'createPartitions'>,
): Promise<boolean> {
  checkTopicEntries(topicPartitions, 'topic partitions');
  check(topicPartitions.length > 0, 'Empty topic partitions array');
  return calls.atController('create partitions', async () => {
    const { results } = await calls.cluster.request(
      'controller',
      { request: CreatePartitionsRequest, response: CreatePartitionsResponse },
      {
        topics: topicPartitions.map(({ topic, count, assignments }) => ({
          name: topic,
          count,
          assignments: assignments?.map((brokerIds) => ({ brokerIds })) ?? null,
        })),
        timeoutMs: timeout ?? DEFAULT_TIMEOUT_MS,
        validateOnly,
      },
      { versions: CREATE_PARTITIONS_VERSIONS },
    );
    for (const { errorCode } of results) throwIfCode(errorCode);
    return true;
  });
}

/** Deletes the records before these offsets; -1 deletes all. */
export async function deleteTopicRecords(
  calls: AdminCalls,
  { topic, partitions }: { topic: string; partitions: SeekEntry[] },
): Promise<void> {
  check(typeof topic === 'string' && topic !== '', `Invalid topic "${topic}"`);
  check(Array.isArray(partitions) && partitions.length > 0, 'Invalid partitions');
  const known = await calls.partitionsOf(topic);
  const unknown = partitions.filter(({ partition }) => !known.includes(partition));
  if (unknown.length > 0) {
    const text = 'Could not find the leader for the partition';
    throw new KafkaJSDeleteTopicRecordsError({
      partitions: unknown.map((entry) => ({
        ...entry,
        error: new KafkaJSBrokerNotFound(text, { retriable: false }),
      })),
    });
  }
  let left = partitions;
  await calls.retryingWrapped(async (cluster) => {
    const wanted = left.map(({ partition, offset }) => ({ topic, partition, beforeOffset: Number(offset) }));
    const outcomes = await deleteRecords(new SingleAttempt(cluster), wanted).settled();
    const failed = left.flatMap(({ partition, offset }) => {
      const outcome = outcomes.get(partitionKey({ topic, partition }));
      return isError(outcome) ? [{ partition, offset, error: toKafkaJSError(outcome) as KafkaJSError }] : [];
    });
    left = failed;
    if (failed.length > 0) throw new KafkaJSDeleteTopicRecordsError({ topic, partitions: failed });
  });
}
