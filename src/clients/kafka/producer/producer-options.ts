import { type OptionNames, warnOfUnknown } from '../../../base/unknown-options.ts';
import type { Log } from '../../../env/log.ts';
import { hasZstdLevels } from '../../../wire/kafka/compression/zstd.ts';
import type { CompressionName } from '../../../wire/kafka/records/batch.ts';
import { atLeast, CLUSTER_OPTIONS, type ClusterOptions } from '../cluster/cluster-options.ts';
import { checkSerdes } from '../common/check-serdes.ts';
import { invalidArgument, KafkaError } from '../common/kafka-error.ts';
import { checkBooleans } from '../common/option-words.ts';
import type { AsyncSerializer, Serializer } from '../common/serde.ts';
import type { ProducerInterceptor } from './interceptors.ts';
import type { Partitioner, PartitionerName } from './partitioners.ts';

/** The types that can be sent without a serializer: bytes unchanged, strings as UTF-8. */
export type Sendable = Uint8Array | string;

/**
 * Producer options. The names in parentheses are the settings of Apache's producer, whose defaults apply
 * unless stated otherwise.
 */
export interface ProducerOptions<K = Sendable, V = Sendable> extends ClusterOptions {
  /** Serializes keys. Default: accepts strings and bytes. (`key.serializer`) */
  keySerializer?: Serializer<K> | AsyncSerializer<K>;
  /** Serializes values. Default: accepts strings and bytes. (`value.serializer`) */
  valueSerializer?: Serializer<V> | AsyncSerializer<V>;
  /**
   * The acknowledgements that a record needs: 'all' (or -1) for all in-sync replicas, 1 for the leader, 0 for
   * none. Default 'all'. (`acks`)
   */
  acks?: 0 | 1 | -1 | 'all';
  /**
   * Writes every record exactly once and in order despite retries. Default true, unless `acks`, `retries` or
   * `maxInFlightRequests` rule it out. (`enable.idempotence`)
   */
  idempotence?: boolean;
  /** Enables transactions. Must be unique among running producers. (`transactional.id`) */
  transactionalId?: string;
  /** The coordinator aborts a transaction that takes longer. Default 60 s. (`transaction.timeout.ms`) */
  transactionTimeoutMs?: number;
  /** Maximum batch size in bytes. A larger record gets its own batch. Default 16 KiB. (`batch.size`) */
  batchBytes?: number;
  /**
   * How long an incomplete batch waits for more records. Default: up to 5 ms, and only while a request to
   * that broker is in flight, so that a single record is not delayed. (`linger.ms`)
   */
  lingerMs?: number;
  /** Default 'none'. (`compression.type`) */
  compression?: CompressionName;
  /** 1 to 9 for gzip, -131072 to 22 for zstd. Default: the codec's own. (`compression.gzip.level`, ...) */
  compressionLevel?: number;
  /** Maximum size of a request, and of a record. Default 1 MiB. (`max.request.size`) */
  maxRequestBytes?: number;
  /** Memory for records that are not acknowledged yet. Default 32 MiB. (`buffer.memory`) */
  bufferBytes?: number;
  /**
   * Maximum time that `send` waits for buffer space or topic metadata. The same limit applies separately to
   * serializers. Default 60 s. (`max.block.ms`)
   */
  maxBlockMs?: number;
  /** Maximum requests in flight per broker. Default 5. (`max.in.flight.requests.per.connection`) */
  maxInFlightRequests?: number;
  /**
   * Maximum time from the creation of a record's batch to its acknowledgement. Default 120 s.
   * (`delivery.timeout.ms`)
   */
  deliveryTimeoutMs?: number;
  /** Maximum retries per batch. Prefer `deliveryTimeoutMs` as the limit. Default: unlimited. (`retries`) */
  retries?: number;
  /** Default 'default'. (`partitioner.class`, `partitioner.ignore.keys`) */
  partitioner?: PartitionerName | Partitioner;
  /**
   * Whether brokers may auto-create a missing topic. Default true. (the consumer's
   * `allow.auto.create.topics`)
   */
  allowAutoTopicCreation?: boolean;
  /** Called in list order for each record before it is sent, and for each outcome. (`interceptor.classes`) */
  interceptors?: readonly ProducerInterceptor<K, V>[];
  /**
   * @internal For the kafkajs facade, which sets these independently of `requestTimeoutMs` and
   * `retryBackoffMs`.
   */
  pace?: ProducerPace;
}

/** @internal */
export interface ProducerPace {
  /**
   * For the next request: how long the leader may wait for its followers, and how long to wait for the
   * response.
   */
  readonly timeouts: { readonly ackMs: number; readonly responseMs: number };
  /** The backoff before a batch is retried. `failures` counts from 1. */
  retryPauseMs(failures: number): number;
  /** The retries of a batch or transaction call while its broker cannot be reached. Default: until it times out. */
  readonly outageRetries?: number | undefined;
}

export const PRODUCER_OPTIONS: OptionNames<ProducerOptions> = {
  ...CLUSTER_OPTIONS,
  keySerializer: true,
  valueSerializer: true,
  acks: true,
  idempotence: true,
  transactionalId: true,
  transactionTimeoutMs: true,
  batchBytes: true,
  lingerMs: true,
  compression: true,
  compressionLevel: true,
  maxRequestBytes: true,
  bufferBytes: true,
  maxBlockMs: true,
  maxInFlightRequests: true,
  deliveryTimeoutMs: true,
  retries: true,
  partitioner: true,
  allowAutoTopicCreation: true,
  interceptors: true,
  pace: true,
};

/** {@link ProducerOptions} with defaults applied, without serializers and interceptors. */
export interface ProducerSettings {
  /** The protocol's value: -1 for all. */
  readonly acks: 0 | 1 | -1;
  readonly idempotence: boolean;
  readonly transactionalId: string | undefined;
  readonly transactionTimeoutMs: number;
  readonly batchBytes: number;
  readonly lingerMs: number;
  /** A batch lingers only while requests to its broker are in flight. */
  readonly lingersOnlyWhileBusy: boolean;
  readonly compression: CompressionName;
  readonly compressionLevel: number | undefined;
  readonly maxRequestBytes: number;
  readonly bufferBytes: number;
  readonly maxBlockMs: number;
  readonly maxInFlightRequests: number;
  readonly deliveryTimeoutMs: number;
  readonly retries: number;
  readonly partitioner: PartitionerName | Partitioner;
  readonly allowAutoTopicCreation: boolean;
  /** @internal */
  readonly pace?: ProducerPace;
}

const DEFAULT_LINGER_MS = 5;
const DEFAULT_REQUEST_TIMEOUT_MS = 30_000;
/** The number of batches that a broker remembers per producer (`ProducerStateEntry`). */
const MAX_IDEMPOTENT_IN_FLIGHT = 5;
const CODECS: readonly string[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const PARTITIONERS: readonly string[] = ['default', 'uniformSticky', 'roundRobin'];
const NO_LIMIT = 0x7fff_ffff;

export function warnOfIgnoredOptions<K, V>(log: Log, options: ProducerOptions<K, V>): void {
  warnOfUnknown(log, 'a producer', options, PRODUCER_OPTIONS);
  if (options.compression === 'zstd' && options.compressionLevel !== undefined && !hasZstdLevels())
    log.warn(
      'compressionLevel has no effect on zstd: use Node 22.15 or later, or install @bokuweb/zstd-wasm',
    );
}

/** Throws a {@link KafkaError} of code INVALID_ARGUMENT. */
export function producerSettings<K, V>(options: ProducerOptions<K, V>): ProducerSettings {
  checkSerdes(options);
  checkBooleans(options, ['idempotence', 'allowAutoTopicCreation']);
  const acks = acksOf(options.acks ?? 'all');
  const retries = atLeast('retries', 0, options.retries ?? NO_LIMIT);
  const maxInFlightRequests = atLeast('maxInFlightRequests', 1, options.maxInFlightRequests ?? 5);
  const lingerMs = atLeast('lingerMs', 0, options.lingerMs ?? DEFAULT_LINGER_MS);
  const deliveryTimeoutMs = atLeast('deliveryTimeoutMs', 1, options.deliveryTimeoutMs ?? 120_000);
  const requestTimeoutMs = options.requestTimeoutMs ?? DEFAULT_REQUEST_TIMEOUT_MS;
  if (options.deliveryTimeoutMs !== undefined && deliveryTimeoutMs < lingerMs + requestTimeoutMs) {
    throw invalidArgument(
      `deliveryTimeoutMs is ${deliveryTimeoutMs}, less than lingerMs and requestTimeoutMs together (${lingerMs + requestTimeoutMs})`,
    );
  }
  const { compression = 'none', partitioner = 'default', transactionalId } = options;
  if (!CODECS.includes(compression)) {
    throw invalidArgument(`compression is ${compression}: choose one of ${CODECS.join(', ')}`);
  }
  const { compressionLevel = -1 } = options;
  if (compression === 'gzip' && (compressionLevel < -1 || compressionLevel > 9)) {
    throw invalidArgument(`compressionLevel is ${compressionLevel}: specify 1 to 9 for gzip`);
  }
  if (typeof partitioner !== 'function' && !PARTITIONERS.includes(partitioner)) {
    throw invalidArgument(
      `partitioner is ${partitioner}: choose one of ${PARTITIONERS.join(', ')}, or specify a function`,
    );
  }
  if (transactionalId === '') throw invalidArgument('transactionalId is empty: specify a name, or omit it');
  return {
    acks,
    idempotence: idempotenceOf(options, { acks, retries, maxInFlightRequests }),
    transactionalId,
    transactionTimeoutMs: atLeast('transactionTimeoutMs', 1, options.transactionTimeoutMs ?? 60_000),
    batchBytes: atLeast('batchBytes', 0, options.batchBytes ?? 16_384),
    lingerMs,
    lingersOnlyWhileBusy: options.lingerMs === undefined,
    compression,
    compressionLevel: options.compressionLevel,
    maxRequestBytes: atLeast('maxRequestBytes', 1, options.maxRequestBytes ?? 1_048_576),
    bufferBytes: atLeast('bufferBytes', 1, options.bufferBytes ?? 33_554_432),
    maxBlockMs: atLeast('maxBlockMs', 0, options.maxBlockMs ?? 60_000),
    maxInFlightRequests,
    deliveryTimeoutMs,
    retries,
    partitioner,
    allowAutoTopicCreation: options.allowAutoTopicCreation ?? true,
    ...(options.pace && { pace: options.pace }),
  };
}

function acksOf(acks: 0 | 1 | -1 | 'all'): 0 | 1 | -1 {
  if (acks === 'all' || acks === -1) return -1;
  if (acks === 0 || acks === 1) return acks;
  throw invalidArgument(`acks is ${String(acks)}: specify 0, 1 or 'all'`);
}

/**
 * Uses the explicit setting, or else enables idempotence if the other options allow it
 * (`ProducerConfig.postProcessAndValidateIdempotenceConfigs`).
 */
function idempotenceOf<K, V>(
  { idempotence, transactionalId }: ProducerOptions<K, V>,
  given: { readonly acks: number; readonly retries: number; readonly maxInFlightRequests: number },
): boolean {
  if (idempotence === false) {
    if (transactionalId === undefined) return false;
    throw invalidArgument('transactionalId needs idempotence: omit the idempotence option');
  }
  const obstacle = [
    { is: given.acks !== -1, says: "acks 'all'" },
    { is: given.retries === 0, says: 'retries' },
    {
      is: given.maxInFlightRequests > MAX_IDEMPOTENT_IN_FLIGHT,
      says: `maxInFlightRequests of at most ${MAX_IDEMPOTENT_IN_FLIGHT}`,
    },
  ].find(({ is }) => is);
  if (obstacle === undefined) return true;
  if (idempotence === undefined && transactionalId === undefined) return false;
  const who = idempotence === true ? 'idempotence' : 'transactionalId';
  throw invalidArgument(`${who} needs ${obstacle.says}`);
}
