import { type TracingChannel, tracingChannel } from 'node:diagnostics_channel';
import { KafkaError } from '../common/kafka-error.ts';
import { type HeaderValue, headerList, type RecordMetadata } from './state/prepared-record.ts';
import type { ProducerRecord } from './state/producer-record.ts';

/** Attributes named after OpenTelemetry's semantic conventions for messaging. */
export type TraceAttributes = Record<string, string | number | boolean>;

/** The message that subscribers of {@link SEND_CHANNEL} receive with each event. */
export interface SendTrace {
  /** Attributes that describe the outcome are set by `asyncEnd`. */
  readonly attributes: TraceAttributes;
  /** The records passed to the call. */
  readonly records: readonly ProducerRecord<unknown, unknown>[];
  /** Headers to add to every record. A subscriber adds `traceparent` here at `start`. */
  readonly headers: { key: string; value: HeaderValue }[];
  /** Extra headers by record index. They replace the record's headers of the same name. */
  readonly ownHeaders: (Readonly<Record<string, HeaderValue>> | undefined)[];
  /**
   * The outcomes by record index, set by `asyncEnd`. Missing for records of a call that was aborted first.
   */
  readonly outcomes: (RecordMetadata | Error | undefined)[];
  /** The metadata of the written records, set by `asyncEnd`. */
  result?: RecordMetadata | RecordMetadata[];
  /** The failure, set at `error` and `asyncEnd`. */
  error?: unknown;
}

/** Name of the tracing channel of `node:diagnostics_channel` (`tracingChannel(...)`) on which sends are published. */
export const SEND_CHANNEL = 'streamkeeper:kafka:producer:send';

const channel: TracingChannel<SendTrace> = tracingChannel<unknown, SendTrace>(SEND_CHANNEL);
const EVENTS = [channel.start, channel.end, channel.asyncStart, channel.asyncEnd, channel.error];

/** Whether the channel has subscribers. Tracing is skipped otherwise. */
export function isTraced(): boolean {
  for (const event of EVENTS) if (event.hasSubscribers) return true;
  return false;
}

/**
 * Publishes a call from start to outcome. `send` receives the records with the subscribers' headers added,
 * and an array for their outcomes.
 */
export function traced<K, V, R extends RecordMetadata | RecordMetadata[]>(
  clientId: string,
  records: readonly ProducerRecord<K, V>[],
  send: (records: readonly ProducerRecord<K, V>[], outcomes: SendTrace['outcomes']) => Promise<R>,
): Promise<R> {
  const trace: SendTrace = {
    attributes: attributesOf(clientId, records),
    records,
    headers: [],
    ownHeaders: [],
    outcomes: [],
  };
  return channel.tracePromise(async () => {
    const all = records.map((record, index) => withHeaders(record, trace.headers, trace.ownHeaders[index]));
    try {
      const result = await send(all, trace.outcomes);
      const first: RecordMetadata | undefined = [result].flat()[0];
      if (records.length === 1 && first !== undefined) {
        trace.outcomes[0] = first;
        trace.attributes['messaging.destination.partition.id'] = `${first.partition}`;
        trace.attributes['messaging.kafka.offset'] = first.offset;
      }
      return result;
    } catch (error) {
      trace.attributes['error.type'] = error instanceof KafkaError ? error.code : 'Error';
      throw error;
    }
  }, trace);
}

function withHeaders<K, V>(
  record: ProducerRecord<K, V>,
  common: SendTrace['headers'],
  own: SendTrace['ownHeaders'][number] = {},
): ProducerRecord<K, V> {
  const added = [...common, ...headerList(own)];
  if (added.length === 0) return record;
  const kept = headerList(record.headers).filter(({ key }) => !Object.hasOwn(own, key));
  return { ...record, headers: [...kept, ...added] };
}

function attributesOf<K, V>(clientId: string, records: readonly ProducerRecord<K, V>[]): TraceAttributes {
  const [first] = records;
  const attributes: TraceAttributes = {
    'messaging.system': 'kafka',
    'messaging.operation.name': 'send',
    'messaging.operation.type': 'send',
    'messaging.client.id': clientId,
  };
  // Set the destination only if all records have the same topic.
  if (first !== undefined && records.every(({ topic }) => topic === first.topic)) {
    attributes['messaging.destination.name'] = first.topic;
  }
  if (records.length !== 1 || first === undefined) {
    attributes['messaging.batch.message_count'] = records.length;
    return attributes;
  }
  if (typeof first.key === 'string') attributes['messaging.kafka.message.key'] = first.key;
  if (first.value === null || first.value === undefined)
    attributes['messaging.kafka.message.tombstone'] = true;
  return attributes;
}
