import type { OptionNames } from '../../../base/unknown-options.ts';
import { atLeast, CLUSTER_OPTIONS, type ClusterOptions } from '../cluster/cluster-options.ts';
import { checkSerdes } from '../common/check-serdes.ts';
import { invalidArgument, type KafkaError } from '../common/kafka-error.ts';
import { wordOf } from '../common/option-words.ts';
import { type AsyncDeserializer, bytesSerde, type Deserializer } from '../common/serde.ts';
import type { UnparsablePolicy } from '../consumer/state/consumer-record.ts';

/** The result of acknowledgements for one partition. They succeed or fail together. */
export interface AcknowledgementResult {
  readonly topic: string;
  readonly partition: number;
  /** The acknowledged offsets, in ascending order. */
  readonly offsets: readonly number[];
  /** Undefined on success. Otherwise the records are redelivered when their locks expire. */
  readonly error: KafkaError | undefined;
}

/**
 * Share consumer options. The names in parentheses are the equivalent settings of Apache's share consumer.
 */
export interface ShareConsumerOptions<K = Buffer, V = Buffer> extends ClusterOptions {
  /** The share group. Its members share the records of the subscribed topics. (`group.id`) */
  groupId: string;
  /** Deserializes keys. Default: keys stay Buffers. (`key.deserializer`) */
  keyDeserializer?: Deserializer<K> | AsyncDeserializer<K>;
  /** Deserializes values. Default: values stay Buffers. (`value.deserializer`) */
  valueDeserializer?: Deserializer<V> | AsyncDeserializer<V>;
  /**
   * What to do with a record that cannot be deserialized. `fail` (default): release it and reject one read.
   * `skip`: reject it, so that it is never redelivered. `raw`: return it with `unparsed` set.
   */
  onUnparsable?: UnparsablePolicy;
  /**
   * `implicit` (default): each read accepts the previously returned records. `explicit`: every record must be
   * acknowledged before the next read. (`share.acknowledgement.mode`)
   */
  acknowledgementMode?: 'implicit' | 'explicit';
  /**
   * `batch_optimized` (default) acquires whole batches, so a fetch may exceed `maxPollRecords`; the extra
   * records are buffered. `record_limit` acquires at most `maxPollRecords` at a time and needs Kafka 4.2.
   * `run` always uses `record_limit`. (`share.acquire.mode`, KIP-1206)
   */
  acquireMode?: 'batch_optimized' | 'record_limit';
  /** Maximum number of records that one `poll` returns. Default 500. (`max.poll.records`) */
  maxPollRecords?: number;
  /**
   * The consumer leaves its group if it requests no records for this long. Default 5 min.
   * (`max.poll.interval.ms`)
   */
  maxPollIntervalMs?: number;
  /**
   * The broker responds to a fetch once it has this many bytes, or after `fetchMaxWaitMs`. Default 1.
   * (`fetch.min.bytes`)
   */
  fetchMinBytes?: number;
  /** Maximum bytes per fetch. A larger batch is returned on its own. Default 50 MiB. (`fetch.max.bytes`) */
  fetchMaxBytes?: number;
  /** Default 500 ms. (`fetch.max.wait.ms`) */
  fetchMaxWaitMs?: number;
  /** The rack of this consumer. (`client.rack`) */
  clientRack?: string;
  /** Whether to verify the CRC of each batch. Default true. (`check.crcs`) */
  checkCrcs?: boolean;
  /**
   * Called with the result of all acknowledgements, including those that no `commit` waits for.
   * (`AcknowledgementCommitCallback`)
   */
  onAcknowledged?: (result: AcknowledgementResult) => void;
}

export const SHARE_CONSUMER_OPTIONS: OptionNames<ShareConsumerOptions> = {
  ...CLUSTER_OPTIONS,
  groupId: true,
  keyDeserializer: true,
  valueDeserializer: true,
  onUnparsable: true,
  acknowledgementMode: true,
  acquireMode: true,
  maxPollRecords: true,
  maxPollIntervalMs: true,
  fetchMinBytes: true,
  fetchMaxBytes: true,
  fetchMaxWaitMs: true,
  clientRack: true,
  checkCrcs: true,
  onAcknowledged: true,
};

export const START_SETTING = 'share.auto.offset.reset';
/** The error for `autoOffsetReset`, which users of `Consumer` tend to try first. */
export const NO_AUTO_OFFSET_RESET: string = `a share consumer has no option autoOffsetReset: omit it. The group configuration ${START_SETTING} says where a group starts (kafka-configs.sh --alter --group)`;

/** {@link ShareConsumerOptions} with defaults applied, without the cluster options. */
export interface ShareConsumerSettings<K, V>
  extends Required<Omit<ShareConsumerOptions<K, V>, keyof ClusterOptions | 'onAcknowledged'>> {
  readonly onAcknowledged: ((result: AcknowledgementResult) => void) | undefined;
}

/** Throws a {@link KafkaError} of code INVALID_ARGUMENT. */
export function shareConsumerSettings<K, V>(
  options: ShareConsumerOptions<K, V>,
): ShareConsumerSettings<K, V> {
  checkSerdes(options);
  if (options.groupId === '') throw invalidArgument('groupId is empty: name the share group');
  const { onUnparsable } = options;
  return {
    groupId: options.groupId,
    // Without deserializers K and V are Buffer, unless the caller declares a wrong type.
    keyDeserializer: options.keyDeserializer ?? (bytesSerde as Deserializer<unknown> as Deserializer<K>),
    valueDeserializer: options.valueDeserializer ?? (bytesSerde as Deserializer<unknown> as Deserializer<V>),
    onUnparsable:
      typeof onUnparsable === 'function'
        ? onUnparsable
        : wordOf('onUnparsable', ['fail', 'skip', 'raw'], onUnparsable),
    acknowledgementMode: wordOf('acknowledgementMode', ['implicit', 'explicit'], options.acknowledgementMode),
    acquireMode: wordOf('acquireMode', ['batch_optimized', 'record_limit'], options.acquireMode),
    maxPollRecords: atLeast('maxPollRecords', 1, options.maxPollRecords ?? 500),
    maxPollIntervalMs: atLeast('maxPollIntervalMs', 1, options.maxPollIntervalMs ?? 300_000),
    fetchMinBytes: atLeast('fetchMinBytes', 0, options.fetchMinBytes ?? 1),
    fetchMaxBytes: atLeast('fetchMaxBytes', 1, options.fetchMaxBytes ?? 50 * 1024 * 1024),
    fetchMaxWaitMs: atLeast('fetchMaxWaitMs', 0, options.fetchMaxWaitMs ?? 500),
    clientRack: options.clientRack ?? '',
    checkCrcs: options.checkCrcs ?? true,
    onAcknowledged: options.onAcknowledged,
  };
}
