import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-share-groups.sh 4.3.0. */
export const kafkaShareGroupsOptions = {
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  group: { description: 'Group id.', argument: 'id' },
  topic: { description: 'Topic whose offsets to reset or delete.', argument: 'topic' },
  'all-topics': { description: 'Reset every topic of the group.' },
  list: { description: 'Print the groups.' },
  describe: { description: "Show a group's offsets, members or state." },
  'all-groups': { description: 'Select every group.' },
  delete: { description: 'Delete groups that have no members, with their offsets.' },
  timeout: {
    description: 'Time limit for requests to the brokers.',
    argument: 'ms',
    type: 'Long',
    defaults: ['30000'],
  },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  'reset-offsets': {
    description:
      'Move the offsets of a group that has no members. Needs a target, such as --to-earliest. Changes nothing without --execute.',
  },
  'delete-offsets': { description: 'Remove the offsets that --group has for --topic.' },
  'dry-run': { description: 'Preview the reset.' },
  execute: { description: 'Apply the reset.' },
  'to-datetime': { description: 'Reset to a time, such as 2025-01-31T12:00:00.000Z.', argument: 'datetime' },
  'to-earliest': { description: 'Reset to the start of each partition.' },
  'to-latest': { description: 'Reset to the end of each partition.' },
  members: { description: 'With --describe: show one row per member.', availableIf: ['describe'] },
  offsets: {
    description: 'With --describe: show offsets and lag (the default view).',
    availableIf: ['describe'],
  },
  state: {
    description:
      "With --describe: show the group's state. With --list: show states, or filter by them, as in stable,empty.",
    argument: 'states',
    optionalValue: true,
    availableIf: ['describe', 'list'],
  },
  verbose: {
    description: 'With --describe: also show epochs.',
    availableIf: ['describe'],
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type ShareGroupsOptions = OptionSet<keyof typeof kafkaShareGroupsOptions>;
