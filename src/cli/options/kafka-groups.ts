import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-groups.sh 4.3.0, with the same help text. */
export const kafkaGroupsOptions = {
  'bootstrap-server': {
    description: 'REQUIRED: The Kafka server to connect to.',
    argument: 'server to connect to',
    required: true,
  },
  'command-config': {
    description: 'Property file containing configs to be passed to Admin Client.',
    argument: 'command config property file',
  },
  list: { description: 'List the groups.' },
  'group-type': {
    description:
      "Filter the groups based on group type. Valid types are: 'classic', 'consumer', 'share' and 'streams'.",
    argument: 'type',
  },
  protocol: { description: 'Filter the groups based on protocol type.', argument: 'protocol' },
  consumer: {
    description:
      "Filter the groups to show all kinds of consumer groups, including classic and simple consumer groups. This matches group type 'consumer', and group type 'classic' where the protocol type is 'consumer' or empty.",
  },
  share: { description: 'Filter the groups to show share groups.' },
  streams: { description: 'Filter the groups to show streams groups.' },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type GroupsOptions = OptionSet<keyof typeof kafkaGroupsOptions>;
