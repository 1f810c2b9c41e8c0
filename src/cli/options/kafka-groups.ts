import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-groups.sh 4.3.0. */
export const kafkaGroupsOptions = {
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...', required: true },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  list: { description: 'Print the groups.' },
  'group-type': { description: 'Show only one type: classic, consumer, share or streams.', argument: 'type' },
  protocol: { description: 'Show only groups with this protocol, such as connect.', argument: 'protocol' },
  consumer: { description: 'Show only consumer groups, including classic ones.' },
  share: { description: 'Show only share groups.' },
  streams: { description: 'Show only streams groups.' },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type GroupsOptions = OptionSet<keyof typeof kafkaGroupsOptions>;
