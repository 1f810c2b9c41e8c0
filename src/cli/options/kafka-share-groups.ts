import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-share-groups.sh 4.3.0, with the same help text. */
export const kafkaShareGroupsOptions = {
  'bootstrap-server': {
    description: 'REQUIRED: The server(s) to connect to.',
    argument: 'server to connect to',
  },
  group: { description: 'The share group we wish to act on.', argument: 'share group' },
  topic: {
    description:
      "The topic whose offset information should be deleted or included in the reset offset process. When resetting offsets, partitions can be specified using this format: 'topic1:0,1,2', where 0,1,2 are the partitions to be included.",
    argument: 'topic',
  },
  'all-topics': {
    description: "Consider all topics assigned to a share group in the 'reset-offsets' process.",
  },
  list: { description: 'List all share groups.' },
  describe: { description: 'Describe share group, members and offset information.' },
  'all-groups': { description: 'Apply to all share groups.' },
  delete: { description: 'Delete share group.' },
  timeout: {
    description:
      'The timeout that can be set for some use cases. For example, it can be used when describing the group to specify the maximum amount of time in milliseconds to wait before the group stabilizes.',
    argument: 'timeout (ms)',
    type: 'Long',
    defaults: ['30000'],
  },
  'command-config': {
    description: 'Property file containing configs to be passed to Admin Client.',
    argument: 'command config property file',
  },
  'reset-offsets': {
    description:
      "Reset offsets of share group. Supports one share group at the time, and instances must be inactive.\nHas 2 execution options: --dry-run to plan which offsets to reset, and --execute to reset the offsets. \nYou must choose one of the following reset specifications: --to-datetime, --to-earliest, --to-latest.\nTo define the scope use --all-topics or --topic.\nFails if neither '--dry-run' nor '--execute' is specified.",
  },
  'delete-offsets': {
    description: 'Delete offsets of share group. Supports one share group at the time, and multiple topics.',
  },
  'dry-run': {
    description:
      'Only show results without executing changes on share groups. Supported operations: reset-offsets.',
  },
  execute: { description: 'Execute operation. Supported operations: reset-offsets.' },
  'to-datetime': {
    description: "Reset offsets to offset from datetime. Format: 'YYYY-MM-DDThh:mm:ss.sss'",
    argument: 'datetime',
  },
  'to-earliest': { description: 'Reset offsets to earliest offset.' },
  'to-latest': { description: 'Reset offsets to latest offset.' },
  members: {
    description: "Describe members of the group. This option may be used with the '--describe' option only.",
    availableIf: ['describe'],
  },
  offsets: {
    description:
      "Describe the group and list all topic partitions in the group along with their offset information. This is the default sub-action and may be used with the '--describe' option only.",
    availableIf: ['describe'],
  },
  state: {
    description:
      "When specified with '--describe', includes the state of the group.\nWhen specified with '--list', it displays the state of all groups. It can also be used to list groups with specific states. Valid values are Empty, Stable and Dead.",
    argument: '',
    optionalValue: true,
    availableIf: ['describe', 'list'],
  },
  verbose: {
    description:
      "Provide additional information, if any, when describing the group. This option may be used with the '--describe' option only.",
    availableIf: ['describe'],
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type ShareGroupsOptions = OptionSet<keyof typeof kafkaShareGroupsOptions>;
