import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-dump-log.sh 3.9.2. */
export const kafkaDumpLogOptions = {
  'print-data-log': { description: 'Print each record with its key and value.' },
  'verify-index-only': { description: 'Check indexes against the log and omit their entries.' },
  'index-sanity-check': { description: 'Check only the structure of indexes.' },
  files: { description: 'Files to read. Required.', argument: 'file,...' },
  'max-message-size': {
    description: 'Bytes of the log to read when checking an index entry.',
    argument: 'bytes',
    type: 'Integer',
    defaults: ['5242880'],
  },
  'max-bytes': {
    description: 'Read at most this much of each segment.',
    argument: 'bytes',
    type: 'Integer',
    defaults: ['2147483647'],
  },
  'deep-iteration': { description: 'Print a line per record as well as per batch.' },
  'value-decoder-class': {
    description: 'Built-in string, integer or long decoder for values.',
    argument: 'class',
    optionalValue: true,
    defaults: ['org.apache.kafka.tools.api.StringDecoder'],
  },
  'key-decoder-class': {
    description: 'Built-in string, integer or long decoder for keys.',
    argument: 'class',
    optionalValue: true,
    defaults: ['org.apache.kafka.tools.api.StringDecoder'],
  },
  'offsets-decoder': { description: 'Decode records of __consumer_offsets.' },
  'transaction-log-decoder': { description: 'Decode records of __transaction_state.' },
  'cluster-metadata-decoder': { description: 'Decode records of a KRaft metadata log.' },
  'remote-log-metadata-decoder': { description: 'Not supported: there is no tiered storage.' },
  'share-group-state-decoder': { description: 'Decode records of __share_group_state.', hidden: true },
  'skip-record-metadata': { description: "Omit each record's offset, timestamp and sizes." },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type DumpLogOptions = OptionSet<keyof typeof kafkaDumpLogOptions>;
