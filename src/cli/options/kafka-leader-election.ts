import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-leader-election.sh 3.9.2. */
export const kafkaLeaderElectionOptions = {
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  'admin.config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  'path-to-json-file': {
    description: 'Select partitions from a file: {"partitions":[{"topic":"orders", "partition":0}]}',
    argument: 'file',
  },
  topic: { description: 'Select one partition, together with --partition.', argument: 'topic name' },
  partition: { description: 'Partition number.', argument: 'partition id', type: 'Integer' },
  'all-topic-partitions': { description: 'Select every partition.' },
  'election-type': {
    description:
      'PREFERRED moves leadership to the first replica. UNCLEAN lets an out-of-sync replica lead a partition without a leader, which can lose records. Required.',
    argument: 'type',
    type: '[PREFERRED,UNCLEAN]',
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type LeaderElectionOptions = OptionSet<keyof typeof kafkaLeaderElectionOptions>;
