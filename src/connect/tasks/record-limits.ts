import { configResourceKey } from '../../clients/kafka/admin/configs.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Producer } from '../../clients/kafka/producer/producer.ts';
import type { ProducerSettings } from '../../clients/kafka/producer/producer-options.ts';
import { BATCH_OVERHEAD } from '../../wire/kafka/records/batch.ts';
import { compress } from '../../wire/kafka/records/compression.ts';
import { RetriableError } from '../core/errors.ts';
import { withAdmin } from './host.ts';
import type { EncodedRecord } from './pipeline.ts';
import { isRecoverable, type Session } from './session.ts';

/** The `max.request.size` of sources. It is high, so that a topic's own limit decides which records fit. */
export const DEFAULT_MAX_REQUEST_BYTES = 32 << 20;
/** The default `max.message.bytes` of brokers. */
const DEFAULT_TOPIC_LIMIT = 1_048_588;
/** The most that the producer adds to the size of a record, and of each header. */
const [RECORD_OVERHEAD, HEADER_OVERHEAD] = [36, 10];

/** An upper bound of the size of an uncompressed batch with only this record. The producer's limits apply to it. */
function maxBytesOf({ key, value, headers }: EncodedRecord): number {
  let bytes = BATCH_OVERHEAD + RECORD_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers ?? [])
    bytes += HEADER_OVERHEAD + Buffer.byteLength(header.key) + (header.value?.length ?? 0);
  return bytes;
}

function varintBytes(length: number): number {
  return Math.ceil((length * 2).toString(2).length / 7);
}

/** Finds the records that Kafka would refuse as too large. Sending one would abort the whole transaction. */
export class RecordLimits {
  private readonly session: Session;
  private readonly producer: Producer;
  private readonly settings: ProducerSettings;
  private readonly byTopic = new Map<string, number>();
  /** The topics whose limit could not be read. */
  private readonly assumed = new Set<string>();

  constructor(session: Session, producer: Producer, settings: ProducerSettings) {
    this.session = session;
    this.producer = producer;
    this.settings = settings;
  }

  /** Returns the error for each record that is too large. */
  async check(records: readonly EncodedRecord[]): Promise<Map<EncodedRecord, KafkaError>> {
    const { maxRequestBytes, bufferBytes } = this.settings;
    const producerLimit = Math.min(maxRequestBytes, bufferBytes);
    const suspects = records.filter(
      (record) => maxBytesOf(record) > Math.min(producerLimit, this.byTopic.get(record.topic) ?? 0),
    );
    const errors = new Map<EncodedRecord, KafkaError>();
    if (suspects.length === 0) return errors;
    // A known limit is read again, because it may have been raised.
    const topics = [...new Set(suspects.map(({ topic }) => topic))];
    await this.session.wait(this.read(topics), 'the configs of topics');
    for (const record of suspects) {
      const refuse = (bytes: number, limit: string): void => {
        const message = `a record of ${bytes} bytes for topic ${record.topic} is larger than ${limit}`;
        errors.set(record, new KafkaError('MESSAGE_TOO_LARGE', message));
      };
      const maxBytes = maxBytesOf(record);
      const limit = this.byTopic.get(record.topic) ?? DEFAULT_TOPIC_LIMIT;
      if (maxBytes > producerLimit)
        refuse(maxBytes, `the producer's max.request.size or buffer.memory (${producerLimit})`);
      else if (maxBytes > limit) {
        const bytes = this.batchBytesOf(record);
        if (bytes > limit) refuse(bytes, `the topic's max.message.bytes (${limit})`);
      }
    }
    return errors;
  }

  /** The error that ends the session after Kafka has refused one of these records as too large. */
  errorAfterRefusal(records: readonly EncodedRecord[], cause: KafkaError): Error {
    for (const record of records) {
      const doubt = this.doubtAbout(record);
      if (doubt !== undefined)
        return new Error(`${cause.message}. The record cannot be skipped, because ${doubt}`, { cause });
    }
    // The topic's limit was lowered. The next session reads it again, and skips the record.
    return new RetriableError(cause.message, { cause });
  }

  /** Why `check` may accept a record that is too large in every session, with the remedy. */
  private doubtAbout(record: EncodedRecord): string | undefined {
    const { topic } = record;
    if (this.assumed.has(topic))
      return (
        `max.message.bytes of ${topic} cannot be read: ` +
        'allow DescribeConfigs on the topic, or set producer.override.max.request.size to its limit'
      );
    const limit = this.byTopic.get(topic) ?? DEFAULT_TOPIC_LIMIT;
    if (this.settings.compression === 'none' || maxBytesOf(record) <= limit) return undefined;
    return (
      `its compressed size in ${topic} can only be estimated: ` +
      'raise max.message.bytes, or set producer.override.compression.type=none'
    );
  }

  /** The size that the broker checks. With compression it is a close estimate. */
  private batchBytesOf({ key, value, headers = [] }: EncodedRecord): number {
    const { compression, compressionLevel } = this.settings;
    const parts = [key, value, ...headers.flatMap((header) => [Buffer.from(header.key), header.value])].map(
      (part) => part ?? Buffer.alloc(0),
    );
    if (compression !== 'none')
      return BATCH_OVERHEAD + compress(compression, Buffer.concat(parts), 2, compressionLevel).length;
    // The attributes, the timestamp delta and the offset delta take one byte each.
    const body = parts.reduce(
      (sum, { length }) => sum + varintBytes(length) + length,
      3 + varintBytes(headers.length),
    );
    return BATCH_OVERHEAD + varintBytes(body) + body;
  }

  private async read(topics: readonly string[]): Promise<void> {
    const { host, context, signal } = this.session;
    // Brokers may create a topic on its first use.
    await Promise.all(topics.map((topic) => this.producer.partitionsFor(topic, { signal })));
    const resources = topics.map((name) => ({ type: 'TOPIC' as const, name, keys: ['max.message.bytes'] }));
    const described = await withAdmin(
      host,
      context.settings,
      (admin) => admin.describeConfigs(resources, { signal }).settled(),
      signal,
    );
    for (const resource of resources) {
      const outcome = described.get(configResourceKey(resource));
      if (!(outcome instanceof KafkaError)) {
        const entry = outcome?.entries.find(({ name }) => name === 'max.message.bytes');
        this.byTopic.set(resource.name, Number(entry?.value ?? DEFAULT_TOPIC_LIMIT));
        this.assumed.delete(resource.name);
      } else if (isRecoverable(outcome)) throw outcome;
      else if (!this.byTopic.has(resource.name)) {
        // A max.request.size from the user tells what the topic accepts.
        const { maxRequestBytes } = this.settings;
        const limit = maxRequestBytes === DEFAULT_MAX_REQUEST_BYTES ? DEFAULT_TOPIC_LIMIT : maxRequestBytes;
        context.log.warn(`max.message.bytes of ${resource.name} cannot be read, and is taken as ${limit}`, {
          error: outcome.message,
        });
        this.byTopic.set(resource.name, limit);
        this.assumed.add(resource.name);
      }
    }
  }
}
