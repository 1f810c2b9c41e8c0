import type { ArgSpec, ArgToolSpec } from '../argparse/arg-spec.ts';

const unsafe: ArgSpec = { flags: ['--unsafe'], help: 'Allow a change that loses metadata.', takes: 'flag' };
const dryRun: ArgSpec = { flags: ['--dry-run'], help: 'Only check the change.', takes: 'flag' };
const feature = (help: string): ArgSpec => ({ flags: ['--feature'], help, takes: 'each' });

/** The subcommands of Apache's kafka-features.sh 3.9.2. */
export const kafkaFeaturesOptions: ArgToolSpec = {
  command: 'kafka-features',
  prog: 'kafka-features',
  groups: { connection: { required: true } },
  args: [
    { flags: ['--bootstrap-server'], help: 'Brokers to connect to.', group: 'connection' },
    {
      flags: ['--bootstrap-controller'],
      help: 'Not supported. Use --bootstrap-server.',
      group: 'connection',
    },
    { flags: ['--command-config'], help: 'Properties file with client settings, such as TLS and SASL.' },
  ],
  commands: {
    verbs: {
      describe: { help: 'Show supported and finalized levels.', args: [] },
      upgrade: {
        help: 'Raise feature levels.',
        args: [
          { flags: ['--metadata'], help: 'Target metadata.version, such as 3.9-IV0.' },
          feature('Target, as NAME=LEVEL. Repeatable.'),
          dryRun,
        ],
      },
      downgrade: {
        help: 'Lower feature levels.',
        args: [
          { flags: ['--metadata'], help: 'Target metadata.version, such as 3.9-IV0.' },
          feature('Target, as NAME=LEVEL. Repeatable.'),
          unsafe,
          dryRun,
        ],
      },
      disable: {
        help: 'Set features to level 0.',
        args: [feature('Feature name. Repeatable.'), unsafe, dryRun],
      },
    },
  },
};
