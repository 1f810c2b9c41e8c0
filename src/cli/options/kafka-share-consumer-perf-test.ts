import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';
import { consumerPerfOptions } from './consumer-perf.ts';

/** The options of Apache's kafka-share-consumer-perf-test.sh 4.3.0. */
export const kafkaShareConsumerPerfTestOptions = {
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  group: { description: 'Group id.', argument: 'id', defaults: ['perf-share-consumer'] },
  'command-property': {
    description: 'A client setting, which overrides the file. Repeatable.',
    argument: 'name=value',
  },
  'consumer.config': { description: 'Older name of --command-config.', argument: 'file' },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  'show-detailed-stats': { description: 'Print a row every --reporting-interval.' },
  messages: { description: 'Older name of --num-records.', argument: 'count', type: 'Long' },
  'num-records': { description: 'Records to read. Required.', argument: 'count', type: 'Long' },
  'hide-header': { description: 'Omit the column names.' },
  threads: {
    description: 'Share consumers to run concurrently.',
    argument: 'count',
    type: 'Integer',
    defaults: ['1'],
  },
  'show-consumer-stats': { description: "Also print each consumer's results." },
  ...consumerPerfOptions,
  ...commonOptions,
} as const satisfies OptionSpecs;

export type ShareConsumerPerfOptions = OptionSet<keyof typeof kafkaShareConsumerPerfTestOptions>;
