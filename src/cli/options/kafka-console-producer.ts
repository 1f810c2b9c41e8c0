import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-console-producer.sh 3.9.2. */
export const kafkaConsoleProducerOptions = {
  topic: { description: 'Topic name.', argument: 'topic' },
  'broker-list': { description: 'Older name of --bootstrap-server.', argument: 'host:port,...' },
  'bootstrap-server': {
    description: 'Brokers to connect to.',
    argument: 'host:port,...',
    requiredUnless: 'broker-list',
  },
  sync: { description: "Wait for each record's acknowledgement before sending the next." },
  'compression-codec': {
    description: 'none, gzip, snappy, lz4 or zstd. Without a value: gzip.',
    argument: 'codec',
    optionalValue: true,
  },
  'batch-size': {
    description: 'Size limit of a batch (batch.size).',
    argument: 'bytes',
    type: 'Integer',
    defaults: ['16384'],
  },
  'message-send-max-retries': {
    description: 'Retries of a failed send (retries).',
    argument: 'count',
    type: 'Integer',
    defaults: ['3'],
  },
  'retry-backoff-ms': {
    description: 'Pause before a retry (retry.backoff.ms).',
    argument: 'ms',
    type: 'Long',
    defaults: ['100'],
  },
  timeout: {
    description: 'Time to wait for a batch to fill (linger.ms).',
    argument: 'ms',
    type: 'Long',
    defaults: ['1000'],
  },
  'request-required-acks': {
    description: 'Wait for no replica (0), the leader (1) or all in-sync replicas (-1).',
    argument: 'acks',
    defaults: ['-1'],
  },
  'request-timeout-ms': {
    description: 'Time to wait for a response (request.timeout.ms).',
    argument: 'ms',
    type: 'Integer',
    defaults: ['1500'],
  },
  'metadata-expiry-ms': {
    description: 'Time between metadata refreshes (metadata.max.age.ms).',
    argument: 'ms',
    type: 'Long',
    defaults: ['300000'],
  },
  'max-block-ms': {
    description: 'Time to wait for metadata or buffer space (max.block.ms).',
    argument: 'ms',
    type: 'Long',
    defaults: ['60000'],
  },
  'max-memory-bytes': {
    description: 'Memory for unsent records (buffer.memory).',
    argument: 'bytes',
    type: 'Long',
    defaults: ['33554432'],
  },
  'max-partition-memory-bytes': {
    description: 'Like --batch-size, and overrides it.',
    argument: 'bytes',
    type: 'Integer',
    defaults: ['16384'],
  },
  'line-reader': {
    description: 'Only the built-in reader is available.',
    argument: 'class',
    defaults: ['kafka.tools.ConsoleProducer$LineMessageReader'],
  },
  'socket-buffer-size': {
    description: 'Sets send.buffer.bytes.',
    argument: 'bytes',
    type: 'Integer',
    defaults: ['102400'],
  },
  property: {
    description:
      'A reader setting. Repeatable. With parse.headers=true and parse.key=true, a line holds headers (a:1,b:2), key and value, separated by tabs. Change the separators with key.separator, headers.delimiter, headers.separator and headers.key.separator. null.marker is the text for null. ignore.error=true accepts lines that lack a separator.',
    argument: 'name=value',
  },
  'reader-config': { description: 'Properties file with reader settings.', argument: 'file' },
  'producer-property': {
    description: 'A client setting, which overrides the file. Repeatable.',
    argument: 'name=value',
  },
  'producer.config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type ConsoleProducerOptions = OptionSet<keyof typeof kafkaConsoleProducerOptions>;
