import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-log-dirs.sh 3.9.2. */
export const kafkaLogDirsOptions = {
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  describe: { description: 'Print the report. Required.' },
  'topic-list': { description: 'Show only these topics.', argument: 'topic,...', defaults: [''] },
  'broker-list': { description: 'Ask only these brokers.', argument: 'id,...', defaults: [''] },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type LogDirsOptions = OptionSet<keyof typeof kafkaLogDirsOptions>;
