import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-replica-verification.sh 3.9.2. */
export const kafkaReplicaVerificationOptions = {
  'broker-list': { description: 'Brokers to connect to. Required.', argument: 'host:port,...' },
  'fetch-size': {
    description: 'Size limit for fetches.',
    argument: 'bytes',
    type: 'Integer',
    defaults: ['1048576'],
  },
  'max-wait-ms': {
    description: 'Time that a fetch waits for new records.',
    argument: 'ms',
    type: 'Integer',
    defaults: ['1000'],
  },
  'topic-white-list': { description: 'Older name of --topics-include.', argument: 'regex', defaults: ['.*'] },
  'topics-include': { description: 'Compare only matching topics.', argument: 'regex', defaults: ['.*'] },
  time: {
    description: 'Where to start: milliseconds since 1970, -1 for the end or -2 for the beginning.',
    argument: 'time',
    type: 'Long',
    defaults: ['-1'],
  },
  'report-interval-ms': {
    description: 'Time between lag reports.',
    argument: 'ms',
    type: 'Long',
    defaults: ['30000'],
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type ReplicaVerificationOptions = OptionSet<keyof typeof kafkaReplicaVerificationOptions>;
