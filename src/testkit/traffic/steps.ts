import type { ConfigChange } from '../../clients/kafka/admin/configs.ts';
import type { ProduceRequest, ProduceResponse } from '../../wire/kafka/messages/00-produce.ts';
import type {
  OffsetCommitRequest,
  OffsetCommitResponse,
} from '../../wire/kafka/messages/08-offset-commit.ts';
import type {
  CreateTopicsRequest,
  CreateTopicsResponse,
} from '../../wire/kafka/messages/19-create-topics.ts';
import type { DeleteTopicsResponse } from '../../wire/kafka/messages/20-delete-topics.ts';
import type {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
} from '../../wire/kafka/messages/37-create-partitions.ts';
import type {
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../wire/kafka/messages/44-incremental-alter-configs.ts';
import { batchesIn, type CompressionName } from '../../wire/kafka/records/batch.ts';
import type { LogRecord } from '../../wire/kafka/records/record.ts';
import { readAll } from '../../wire/kafka/records/records.ts';
import type { Infer } from '../../wire/kafka/schema/index.ts';
import { type DecodedRequest, decodedAs, type Struct, TOPIC_RESOURCE } from '../requests/subjects.ts';
import { askedOf, responseOf } from './exchange.ts';
import type { Done, Recording } from './recording.ts';

export interface Committed {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string;
}

export interface Appended {
  readonly kind: 'append';
  readonly topic: string;
  readonly partition: number;
  /** The offset in the recorded cluster. Unknown with acks=0. */
  readonly baseOffset: number | undefined;
  readonly transactionalId: string | undefined;
  readonly compression: CompressionName;
  readonly records: readonly LogRecord[];
}

/** One change made in a recorded cluster. */
export type Step =
  | {
      readonly kind: 'create';
      readonly topic: string;
      readonly partitions: number | undefined;
      readonly configs: Record<string, string | null>;
    }
  /** Ensures that the topic exists with at least this many partitions. */
  | { readonly kind: 'have'; readonly topic: string; readonly partitions: number }
  | { readonly kind: 'delete'; readonly topic: string }
  | {
      readonly kind: 'configure';
      readonly topic: string;
      readonly changes: readonly ConfigChange[];
      readonly isAll: boolean;
    }
  | Appended
  | { readonly kind: 'begin'; readonly transactionalId: string; readonly timeoutMs: number }
  | { readonly kind: 'end'; readonly transactionalId: string; readonly isCommit: boolean }
  | {
      readonly kind: 'commit';
      readonly group: string;
      readonly transactionalId: string | undefined;
      readonly offsets: readonly Committed[];
    };

const OPERATIONS = ['SET', 'DELETE', 'APPEND', 'SUBTRACT'] as const;

/** Yields the successful changes, in the order the brokers handled them. */
export function* stepsOf(recording: Recording): Generator<readonly [atMs: number, step: Step]> {
  const batches = new Set<string>();
  const all = recording.requests.flatMap((recorded) =>
    recorded.done === undefined ? [] : [{ recorded, done: recorded.done }],
  );
  for (const { recorded, done } of all.sort((a, b) => a.done.order - b.done.order)) {
    const requested = askedOf(recorded, done.request ?? recorded.request, recording);
    for (const step of stepsOfOne(requested, responseOf(requested, done.response), done, batches))
      yield [done.atMs, step];
  }
}

function* stepsOfOne(
  requested: DecodedRequest,
  response: Struct | undefined,
  done: Done,
  batches: Set<string>,
): Generator<Step> {
  const { api, request } = requested;
  const have = (topic: string): Step[] =>
    done.topics.flatMap(([name, partitions]) =>
      name === topic && partitions > 0 ? [{ kind: 'have', topic, partitions } as const] : [],
    );
  if (api.name === 'Produce') {
    for (const step of appends(requested, response, done, batches)) yield* [...have(step.topic), step];
  }
  if (response === undefined || request.validateOnly === true) return;
  const transactionalId = typeof request.transactionalId === 'string' ? request.transactionalId : undefined;
  switch (api.name) {
    case 'CreateTopics':
      for (const { name, errorCode, numPartitions } of decodedAs<typeof CreateTopicsResponse>(response)
        .topics) {
        const topic = decodedAs<typeof CreateTopicsRequest>(request).topics.find(
          (each) => each.name === name,
        );
        if (errorCode !== 0 || topic === undefined) continue;
        const partitions = [numPartitions, topic.numPartitions, topic.assignments.length].find(
          (count) => count > 0,
        );
        const configs = Object.fromEntries(topic.configs.map(({ name: key, value }) => [key, value]));
        yield { kind: 'create', topic: name, partitions, configs };
      }
      return;
    case 'CreatePartitions':
      for (const { name, count } of decodedAs<typeof CreatePartitionsRequest>(request).topics) {
        const result = decodedAs<typeof CreatePartitionsResponse>(response).results.find(
          (each) => each.name === name,
        );
        if (result?.errorCode === 0) yield { kind: 'have', topic: name, partitions: count };
      }
      return;
    case 'DeleteTopics':
      for (const { name, errorCode } of decodedAs<typeof DeleteTopicsResponse>(response).responses) {
        if (errorCode === 0 && name !== null) yield { kind: 'delete', topic: name };
      }
      return;
    case 'AlterConfigs':
    case 'IncrementalAlterConfigs':
      for (const step of alterations(request, response, api.name === 'AlterConfigs'))
        yield* [...have(step.topic), step];
      return;
    case 'InitProducerId':
      if (response.errorCode !== 0 || transactionalId === undefined) return;
      yield { kind: 'begin', transactionalId, timeoutMs: Number(request.transactionTimeoutMs) };
      return;
    case 'EndTxn':
      if (response.errorCode !== 0 || transactionalId === undefined) return;
      yield { kind: 'end', transactionalId, isCommit: request.committed === true };
      return;
    case 'OffsetCommit':
    case 'TxnOffsetCommit':
      yield {
        kind: 'commit',
        group: String(request.groupId),
        transactionalId,
        offsets: commits(requested, response),
      };
  }
}

/** Newer versions identify a topic by its id and leave the name empty. */
function nameOf(requested: DecodedRequest, { name, topicId }: { name: string; topicId: string }): string {
  return name === '' ? (requested.topicName(topicId) ?? '') : name;
}

function* appends(
  requested: DecodedRequest,
  response: Struct | undefined,
  done: Done,
  batches: Set<string>,
): Generator<Appended> {
  const { acks, topicData, transactionalId } = decodedAs<typeof ProduceRequest>(requested.request);
  const responses = (response as Infer<typeof ProduceResponse> | undefined)?.responses;
  for (const item of topicData) {
    const topic = nameOf(requested, item);
    const results = responses
      ?.filter((each) => nameOf(requested, each) === topic)
      .flatMap((each) => each.partitionResponses);
    const partitions = done.topics.find(([name]) => name === topic)?.[1] ?? 0;
    for (const { index: partition, records } of item.partitionData) {
      const result = results?.find(({ index }) => index === partition);
      const isAppended = acks === 0 ? partition < partitions : result?.errorCode === 0;
      const [first] = isAppended && records !== null ? batchesIn(records) : [];
      if (records === null || first === undefined) continue;
      if (first.hasProducerId) {
        // Skip retries of an idempotent producer, which get the same offset.
        const batch = [
          topic,
          partition,
          first.producerId,
          first.producerEpoch,
          first.baseSequence,
          result?.baseOffset,
        ].join(' ');
        if (batches.has(batch)) continue;
        batches.add(batch);
      }
      yield {
        kind: 'append',
        topic,
        partition,
        baseOffset: result?.baseOffset,
        transactionalId: first.isTransactional ? (transactionalId ?? undefined) : undefined,
        compression: first.compression,
        records: [...readAll(records)],
      };
    }
  }
}

/** Also handles AlterConfigs, which has the same fields except for the operation. */
function* alterations(
  request: Struct,
  response: Struct,
  isAll: boolean,
): Generator<Step & { kind: 'configure' }> {
  const { responses } = decodedAs<typeof IncrementalAlterConfigsResponse>(response);
  const { resources } = decodedAs<typeof IncrementalAlterConfigsRequest>(request);
  for (const { resourceType, resourceName: topic, configs } of resources) {
    const result = responses.find(
      (each) => each.resourceType === resourceType && each.resourceName === topic,
    );
    if (resourceType !== TOPIC_RESOURCE || result?.errorCode !== 0) continue;
    const changes = configs.map(({ name, value, configOperation }): ConfigChange => {
      const operation = isAll ? 'SET' : (OPERATIONS[configOperation] ?? 'SET');
      return operation === 'DELETE' || value === null
        ? { name, operation: 'DELETE' }
        : { name, operation, value };
    });
    yield { kind: 'configure', topic, changes, isAll };
  }
}

/** Also handles TxnOffsetCommit, which has the same fields. */
function commits(requested: DecodedRequest, response: Struct): Committed[] {
  const { topics: results } = decodedAs<typeof OffsetCommitResponse>(response);
  return decodedAs<typeof OffsetCommitRequest>(requested.request).topics.flatMap((item) => {
    const topic = nameOf(requested, item);
    const responded = results
      .filter((each) => nameOf(requested, each) === topic)
      .flatMap((each) => each.partitions);
    return item.partitions
      .filter(({ partitionIndex }) =>
        responded.some((each) => each.partitionIndex === partitionIndex && each.errorCode === 0),
      )
      .map(({ partitionIndex: partition, committedOffset, committedMetadata }) => ({
        topic,
        partition,
        offset: Number(committedOffset),
        metadata: committedMetadata ?? '',
      }));
  });
}
