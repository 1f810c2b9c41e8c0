import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-delete-records.sh 3.9.2. */
export const kafkaDeleteRecordsOptions = {
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  'offset-json-file': {
    description:
      'The first offsets to keep. Required. Format: {"version":1, "partitions":[{"topic":"orders", "partition":0, "offset":42}]}',
    argument: 'file',
  },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type DeleteRecordsOptions = OptionSet<keyof typeof kafkaDeleteRecordsOptions>;
