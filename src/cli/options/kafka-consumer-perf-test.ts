import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';
import { consumerPerfOptions } from './consumer-perf.ts';

/** The options of Apache's kafka-consumer-perf-test.sh 3.9.2. */
export const kafkaConsumerPerfTestOptions = {
  'broker-list': { description: 'Older name of --bootstrap-server.', argument: 'host:port,...' },
  'bootstrap-server': {
    description: 'Brokers to connect to.',
    argument: 'host:port,...',
    requiredUnless: 'broker-list',
  },
  group: { description: 'Group id.', argument: 'id', defaults: ['perf-consumer-6618'] },
  'from-latest': { description: 'Read only new records, unless the group has committed offsets.' },
  threads: {
    description: 'Has no effect. Accepted for older scripts.',
    argument: 'count',
    type: 'Integer',
    defaults: ['10'],
  },
  'num-fetch-threads': {
    description: 'Has no effect. Accepted for older scripts.',
    argument: 'count',
    type: 'Integer',
    defaults: ['1'],
  },
  'consumer.config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  'show-detailed-stats': { description: 'Print a row every --reporting-interval.' },
  messages: { description: 'Records to read. Required.', argument: 'count', type: 'Long' },
  'hide-header': { description: 'Omit the column names.' },
  ...consumerPerfOptions,
  ...commonOptions,
} as const satisfies OptionSpecs;

export type ConsumerPerfOptions = OptionSet<keyof typeof kafkaConsumerPerfTestOptions>;
