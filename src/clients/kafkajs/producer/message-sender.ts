import { isUint8Array } from 'node:util/types';
import { getOrPut } from '../../../base/collections.ts';
import { toInt64 } from '../../../base/int64.ts';
import type { Env } from '../../../env/env.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { COMPRESSION_NAMES } from '../../../wire/kafka/records/batch.ts';
import type { TopicInfo } from '../../kafka/cluster/cluster-metadata.ts';
import { isKafkaError, isRetriable } from '../../kafka/common/kafka-error.ts';
import { type TimestampFields, timestampFields } from '../../kafka/common/timestamp-fields.ts';
import type { RecordMetadata as Acknowledged } from '../../kafka/producer/state/prepared-record.ts';
import type { ProducerRecord as Outgoing } from '../../kafka/producer/state/producer-record.ts';
import { type CompatCluster, clusterOptions, partitionsOf } from '../common/compat-cluster.ts';
import { protocolError, toKafkaJSError } from '../common/error-types.ts';
import { MIN_BACKOFF_MS, retryPauseMs } from '../common/retrier.ts';
import type { IHeaders, Message, RetryOptions } from '../types/common.ts';
import { KafkaJSNonRetriableError, KafkaJSNumberOfRetriesExceeded } from '../types/errors.ts';
import type { PartitionerArgs, ProducerBatch, RecordMetadata, TopicMessages } from '../types/producer.ts';
import { NativeProducer } from './native-producer.ts';
import type { ProducerTally } from './producer-tally.ts';
import { isTimeout, SendTimeouts } from './send-timeouts.ts';
import { type Content, maxBytesOf } from './size-limits.ts';

export interface MessageSenderDependencies {
  readonly env: Env;
  readonly cluster: CompatCluster;
  readonly retry: RetryOptions;
  /** The `retries` that the application has set. Without them, a send waits for a broker until it times out. */
  readonly outageRetries: number | undefined;
  readonly partitioner: (args: PartitionerArgs) => number;
  readonly isIdempotent: boolean;
  /** Falsy if the application sets no limit. */
  readonly maxInFlightRequests: number | undefined;
  readonly tally: ProducerTally;
}

interface SizedMessage {
  readonly message: Message;
  readonly content: Content & TimestampFields;
  readonly maxBytes: number;
}

/** The messages of one call for one partition. */
interface Group {
  readonly topic: string;
  readonly partition: number;
  readonly messages: readonly SizedMessage[];
}

/** As many records of a call as possible go in one batch, as they do in kafkajs. */
const BATCH_BYTES = 512 * 1024;
/** High enough that the broker decides whether a record is too large. */
const MAX_REQUEST_BYTES = 128 * 1024 * 1024;
const DEFAULT_RETRIES = 5;
/** Brokers detect duplicates among this many batches per producer. */
const MAX_IDEMPOTENT_IN_FLIGHT = 5;
const MIN_DELIVERY_TIMEOUT_MS = 120_000;

/** Chooses the partitions of messages and hands them to native producers, in the order of the calls for each topic. */
export class MessageSender {
  private readonly deps: MessageSenderDependencies;
  /** By `acks`, which kafkajs lets each call choose. */
  private readonly producers = new Map<number, NativeProducer>();
  /**
   * By topic, while calls wait for metadata: a promise that resolves when the last call has been passed to
   * the native producer or has failed.
   */
  private readonly tails = new Map<string, Promise<unknown>>();
  private readonly timeouts: SendTimeouts;

  constructor(deps: MessageSenderDependencies) {
    this.deps = deps;
    this.timeouts = new SendTimeouts(deps.cluster.options.config);
  }

  async sendBatch(batch: ProducerBatch): Promise<RecordMetadata[]> {
    const { acks = -1, timeout } = batch;
    if (!isTimeout(timeout ?? 0)) throw new KafkaJSNonRetriableError(`Invalid timeout ${timeout}`);
    if (acks !== 0 && acks !== 1 && acks !== -1) throw new KafkaJSNonRetriableError(`Invalid acks ${acks}`);
    const producer = getOrPut(this.producers, acks, () => this.createProducer({ acks }));
    return this.timeouts.during(timeout, false, () => this.sendBy(producer, batch));
  }

  /** `throwIfEnded` keeps messages that have waited for metadata out of the next transaction. */
  sendInTransaction(
    producer: NativeProducer,
    batch: ProducerBatch,
    throwIfEnded: () => void,
  ): Promise<RecordMetadata[]> {
    return this.timeouts.during(batch.timeout, true, () => this.sendBy(producer, batch, throwIfEnded));
  }

  /** Sends the messages of all earlier calls first. */
  async close(): Promise<void> {
    const producers = [...this.producers.values()];
    this.producers.clear();
    if (producers.length > 0) await Promise.all(this.tails.values());
    await Promise.all(producers.map((producer) => this.deps.tally.close(producer)));
  }

  createProducer(
    mode: { acks: 0 | 1 | -1 } | { transactionalId: string; transactionTimeoutMs: number },
  ): NativeProducer {
    const { env, cluster, maxInFlightRequests, retry, outageRetries, tally } = this.deps;
    const idempotence = this.deps.isIdempotent || 'transactionalId' in mode;
    const common = clusterOptions(cluster.options, cluster.brokers);
    const maxInFlight = idempotence ? MAX_IDEMPOTENT_IN_FLIGHT : Number.POSITIVE_INFINITY;
    const options = {
      ...common,
      ...mode,
      deliveryTimeoutMs: Math.max(MIN_DELIVERY_TIMEOUT_MS, 2 * (common.requestTimeoutMs ?? 0)),
      pace: {
        timeouts: this.timeouts,
        retryPauseMs: (failures: number) => retryPauseMs(env, retry, failures),
        outageRetries,
      },
      // A retry is used up only by a connection attempt, so those must keep up with the retry backoff.
      ...(outageRetries !== undefined && {
        reconnectBackoffMaxMs: Math.min(
          Math.max(MIN_BACKOFF_MS, Math.ceil(retry.initialRetryTime || 0)),
          1000,
        ),
      }),
      idempotence,
      ...(maxInFlightRequests ? { maxInFlightRequests: Math.min(maxInFlightRequests, maxInFlight) } : {}),
      // kafkajs allows transactions without retries; the native producer needs at least one retry.
      retries: Math.min(Math.max(retry.retries ?? DEFAULT_RETRIES, idempotence ? 1 : 0), 0x7fff_ffff),
      retryBackoffMs: Math.max(1, retry.initialRetryTime ?? 300),
      retryBackoffMaxMs: Math.max(MIN_BACKOFF_MS, retry.maxRetryTime ?? 30_000),
      batchBytes: BATCH_BYTES,
      maxRequestBytes: MAX_REQUEST_BYTES,
      allowAutoTopicCreation: cluster.options.allowAutoTopicCreation,
    };
    return tally.add(new NativeProducer(env, options, retry));
  }

  private async sendBy(
    producer: NativeProducer,
    batch: ProducerBatch,
    throwIfEnded?: () => void,
  ): Promise<RecordMetadata[]> {
    const { acks = -1, compression = 0, topicMessages = [] } = batch;
    const codec = COMPRESSION_NAMES[compression];
    if (codec === undefined) throw new KafkaJSNonRetriableError(`Invalid compression type ${compression}`);
    const { sizeLimits } = producer;
    const merged = merge(topicMessages, this.deps.env.clock.nowMs());
    const names = [...merged.keys()];
    const toCheck = names.filter((name) => {
      const messages = merged.get(name) ?? [];
      return messages.length > 1 && !messages.every(({ maxBytes }) => sizeLimits.surelyFits(name, maxBytes));
    });
    const fits = ({ topic, messages }: Group): boolean =>
      !toCheck.includes(topic) ||
      !messages.some(({ content }) => sizeLimits.isTooLarge(topic, content, codec));
    const sent = await this.inOrder(producer, names, toCheck, (topics) => {
      throwIfEnded?.();
      const groups = topics.flatMap((topic) => this.place(topic, merged.get(topic.name) ?? []));
      const fitting = groups.filter(fits);
      const { records, groupBytes } = recordsOf(fitting);
      const acknowledged = producer.sendMany(records, { compression: codec, groupBytes });
      const isComplete = fitting.length === groups.length;
      if (!isComplete) producer.messageTooLarge();
      return { records, acknowledged, isComplete };
    });
    let acknowledged: Acknowledged[];
    try {
      acknowledged = await sent.acknowledged;
    } catch (thrown) {
      if (isKafkaError(thrown, 'MESSAGE_TOO_LARGE')) sizeLimits.clear();
      throw this.errorAfterRetries(thrown);
    }
    if (!sent.isComplete) throw protocolError(ErrorCode.MESSAGE_TOO_LARGE);
    return reportsOf(sent.records, acknowledged, acks);
  }

  /** Converts the error of a call for which the native producer has used up the retries. */
  private errorAfterRetries(thrown: unknown): Error {
    const error = toKafkaJSError(thrown);
    const { retries: retryCount = DEFAULT_RETRIES, maxRetryTime: retryTime = 30_000 } = this.deps.retry;
    return isRetriable(thrown) ? new KafkaJSNumberOfRetriesExceeded(error, { retryCount, retryTime }) : error;
  }

  /** Calls `handOver` with the metadata of the topics, after the earlier calls for any of them. Refreshes the size limits of `toCheck` first. */
  private inOrder<T>(
    producer: NativeProducer,
    names: readonly string[],
    toCheck: readonly string[],
    handOver: (topics: readonly TopicInfo[]) => T,
  ): T | Promise<T> {
    const known = names.flatMap((name) => (this.tails.has(name) ? [] : (producer.knownTopic(name) ?? [])));
    if (known.length === names.length && toCheck.length === 0) return handOver(known);
    const topics = Promise.all(
      names.map(async (name) => {
        const topic = producer.knownTopic(name) ?? (await producer.lookUpTopic(name));
        if (toCheck.includes(name)) await producer.sizeLimits.refresh(name);
        return topic;
      }),
    );
    const earlier = names.map((name) => this.tails.get(name));
    const done = Promise.allSettled([topics, Promise.all(earlier)]).then(async () => handOver(await topics));
    const tail = Promise.allSettled([done]).then(() => {
      for (const name of names) if (this.tails.get(name) === tail) this.tails.delete(name);
    });
    for (const name of names) this.tails.set(name, tail);
    return done;
  }

  private place(info: TopicInfo, messages: readonly SizedMessage[]): Group[] {
    const { name: topic } = info;
    const partitionMetadata = partitionsOf(info);
    const byPartition = new Map<number, SizedMessage[]>();
    for (const sized of messages) {
      const partition = Number(this.deps.partitioner({ topic, partitionMetadata, message: sized.message }));
      getOrPut(byPartition, partition, () => []).push(sized);
    }
    return Array.from(byPartition, ([partition, list]) => ({ topic, partition, messages: list }));
  }
}

/** The messages of each topic, in the order in which the topics first appear. */
function merge(topicMessages: readonly TopicMessages[], nowMs: number): Map<string, SizedMessage[]> {
  const merged = new Map<string, SizedMessage[]>();
  for (const { topic, messages } of topicMessages) {
    const list = getOrPut(merged, topic, () => []);
    for (const message of messages) {
      const content = contentOf(message, nowMs);
      list.push({ message, content, maxBytes: maxBytesOf(content) });
    }
  }
  return merged;
}

function recordsOf(groups: readonly Group[]) {
  const records: Outgoing<Buffer | string, Buffer | string>[] = [];
  const groupBytes: number[] = [];
  for (const { topic, partition, messages } of groups) {
    const bytes = messages.reduce((sum, { maxBytes }) => sum + maxBytes, 0);
    for (const [index, { content }] of messages.entries()) {
      records.push({ topic, partition, ...content });
      groupBytes.push(index === 0 ? bytes : 0);
    }
  }
  return { records, groupBytes };
}

function contentOf(message: Message, nowMs: number) {
  const { key = null, value, headers, timestamp } = message;
  return {
    key: bytesOf(key, 'key'),
    value: bytesOf(value, 'value'),
    headers: headers === undefined || headers === null ? [] : headersOf(headers),
    ...timestampOf(timestamp ?? nowMs),
  };
}

/** A numeric string may exceed the precision of a number. */
function timestampOf(given: string | number): TimestampFields {
  return /^-?\d+$/.test(String(given))
    ? timestampFields(toInt64(BigInt(given)))
    : { timestamp: Number(given) };
}

/**
 * Throws a TypeError for anything but strings and bytes, like kafkajs. An object would be stored as `[object
 * Object]`.
 */
function bytesOf(value: unknown, what: string): Buffer | string | null {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string' || Buffer.isBuffer(value)) return value;
  if (isUint8Array(value)) return Buffer.from(value);
  throw new TypeError(
    `The ${what} of a message must be a string or a Buffer, not of type ${typeof value}: convert it with JSON.stringify()`,
  );
}

/** An array value becomes one header per element. */
function headersOf(headers: IHeaders): { key: string; value: Buffer | string | null }[] {
  return Object.entries(headers).flatMap(([key, value]) =>
    (Array.isArray(value) ? value : [value]).map((each) => ({ key, value: bytesOf(each, `header ${key}`) })),
  );
}

/** One report for each partition that was written to. */
function reportsOf(
  records: readonly Outgoing<Buffer | string, Buffer | string>[],
  acknowledged: readonly Acknowledged[],
  acks: number,
): RecordMetadata[] {
  if (acks === 0) return [];
  const reports = new Map<string, RecordMetadata>();
  for (const [
    index,
    { topic, partition, offset, timestamp, exactTimestamp = timestamp },
  ] of acknowledged.entries()) {
    const key = `${topic} ${partition}`;
    if (reports.has(key)) continue;
    reports.set(key, {
      topicName: topic,
      partition,
      errorCode: 0,
      baseOffset: String(offset),
      // The broker's timestamp for a `LogAppendTime` topic, otherwise -1.
      logAppendTime: timestamp === records[index]?.timestamp ? '-1' : String(exactTimestamp),
      logStartOffset: '0',
    });
  }
  return [...reports.values()];
}
