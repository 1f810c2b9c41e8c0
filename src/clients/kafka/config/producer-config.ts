import type { ConfigValues } from '../../../base/config-keys/config-def.ts';
import { ConfigError, invalidValue } from '../../../base/config-keys/config-error.ts';
import type { PartitionerName } from '../producer/partitioners.ts';
import type { ProducerOptions, Sendable } from '../producer/producer-options.ts';
import {
  type ClientConfig,
  type ClientProperties,
  type ConfigNote,
  clusterOptionsOf,
  parseClientConfig,
  type SystemProperties,
} from './client-config.ts';
import { producerDefs } from './producer-defs.ts';

type ProducerDefs = typeof producerDefs;

/** A producer's parsed settings and the equivalent options, without serializers. */
export type ProducerConfig = ClientConfig<ProducerDefs> & {
  readonly options: ProducerOptions<Sendable, Sendable>;
};

/** The settings of a producer, with the rules of Apache's `ProducerConfig`. Throws ConfigError. */
export function parseProducerConfig(
  properties: ClientProperties,
  system: SystemProperties = new Map(),
): ProducerConfig {
  const config = parseClientConfig(producerDefs, properties);
  const { values, given } = config;
  const conflict = values.enableIdempotence ? idempotenceConflict(values) : undefined;
  if (conflict !== undefined && given.has('enable.idempotence')) throw new ConfigError(conflict.error);
  const idempotence = values.enableIdempotence && conflict === undefined;
  if (!idempotence && given.has('transactional.id')) {
    throw new ConfigError('Cannot set a transactional.id without also enabling idempotence.');
  }
  const delivery = deliveryTimeout(config);
  const notes = [...config.notes, ...(conflict === undefined ? [] : [conflict.note]), ...delivery.notes];
  const options = { ...optionsOf(config, system), idempotence, deliveryTimeoutMs: delivery.timeoutMs };
  return { ...config, notes, options };
}

function optionsOf(
  { values, given }: ClientConfig<ProducerDefs>,
  system: SystemProperties,
): ProducerOptions<Sendable, Sendable> {
  const level = compressionLevelOf(values, given);
  return {
    ...clusterOptionsOf(values, given, system),
    acks: ACKS[values.acks] ?? 'all',
    ...(values.transactionalId === null ? {} : { transactionalId: values.transactionalId }),
    transactionTimeoutMs: values.transactionTimeoutMs,
    batchBytes: values.batchSize,
    // If `linger.ms` is not set, the producer's own default applies, which also sends a single record without
    // delay.
    ...(given.has('linger.ms') ? { lingerMs: values.lingerMs } : {}),
    // The definition has already validated this string.
    compression: values.compressionType as NonNullable<ProducerOptions['compression']>,
    ...(level === undefined ? {} : { compressionLevel: level }),
    maxRequestBytes: Math.max(1, values.maxRequestSize),
    bufferBytes: Math.max(1, values.bufferMemory),
    maxBlockMs: values.maxBlockMs,
    maxInFlightRequests: values.maxInFlightRequestsPerConnection,
    retries: values.retries,
    partitioner: partitionerOf(values),
  };
}

const ACKS: Readonly<Record<string, 0 | 1 | 'all'>> = { 0: 0, 1: 1 };

/** The level of the selected codec, if set. */
function compressionLevelOf(
  values: ConfigValues<ProducerDefs>,
  given: ReadonlyMap<string, string>,
): number | undefined {
  const { compressionType } = values;
  if (!given.has(`compression.${compressionType}.level`)) return undefined;
  if (compressionType === 'gzip')
    return values.compressionGzipLevel < 0 ? undefined : values.compressionGzipLevel;
  return compressionType === 'zstd' ? values.compressionZstdLevel : undefined;
}

const PARTITIONERS: Readonly<Record<string, PartitionerName>> = {
  'org.apache.kafka.clients.producer.internals.DefaultPartitioner': 'default',
  'org.apache.kafka.clients.producer.RoundRobinPartitioner': 'roundRobin',
  'org.apache.kafka.clients.producer.UniformStickyPartitioner': 'uniformSticky',
};

function partitionerOf({
  partitionerClass,
  partitionerIgnoreKeys,
}: ConfigValues<ProducerDefs>): PartitionerName {
  if (partitionerClass === null) return partitionerIgnoreKeys ? 'uniformSticky' : 'default';
  const known = Object.hasOwn(PARTITIONERS, partitionerClass) ? PARTITIONERS[partitionerClass] : undefined;
  if (known !== undefined) return known;
  throw invalidValue('partitioner.class', partitionerClass, `Class ${partitionerClass} could not be found.`);
}

/** As in `KafkaProducer.configureDeliveryTimeout`: at least `linger.ms` plus `request.timeout.ms`. */
function deliveryTimeout({ values, given }: ClientConfig<ProducerDefs>): {
  timeoutMs: number;
  notes: readonly ConfigNote[];
} {
  const { deliveryTimeoutMs, lingerMs, requestTimeoutMs } = values;
  const minMs = lingerMs + requestTimeoutMs;
  if (deliveryTimeoutMs >= minMs) return { timeoutMs: Math.max(1, deliveryTimeoutMs), notes: [] };
  const rule = 'delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms';
  if (given.has('delivery.timeout.ms')) throw new ConfigError(rule, 'delivery.timeout.ms');
  return { timeoutMs: minMs, notes: [{ level: 'warn', text: `${rule}. Setting it to ${minMs}.` }] };
}

/**
 * Finds a setting that rules out idempotence. `error` applies if idempotence was requested explicitly, `note`
 * otherwise.
 */
function idempotenceConflict(
  values: ConfigValues<ProducerDefs>,
): { error: string; note: ConfigNote } | undefined {
  const { retries, acks, maxInFlightRequestsPerConnection: inFlight } = values;
  if (retries === 0) {
    return {
      error: 'Must set retries to non-zero when using the idempotent producer.',
      note: { level: 'info', text: 'The producer is not idempotent with retries=0.' },
    };
  }
  if (acks !== 'all' && acks !== '-1') {
    return {
      error:
        'Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee idempotence.',
      note: {
        level: 'info',
        text: `The producer is not idempotent with acks=${acks}, so a retry can duplicate records. Idempotence needs acks=all.`,
      },
    };
  }
  if (inFlight > 5) {
    return {
      error: 'Must set max.in.flight.requests.per.connection to at most 5 to use the idempotent producer.',
      note: {
        level: 'warn',
        text: `The producer is not idempotent with max.in.flight.requests.per.connection=${inFlight}, so a retry can duplicate or reorder records. Set it to 5 or less.`,
      },
    };
  }
  return undefined;
}
