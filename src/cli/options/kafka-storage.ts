import type { ArgSpec, ArgToolSpec } from '../argparse/arg-spec.ts';

const config: ArgSpec = {
  flags: ['--config', '-c'],
  help: 'The server.properties of the node.',
  required: true,
};

/** The subcommands of Apache's kafka-storage.sh 3.9.2, with the flags of 4.3. */
export const kafkaStorageOptions: ArgToolSpec = {
  command: 'kafka-storage',
  prog: 'kafka-storage',
  helpExitCode: 0,
  args: [],
  commands: {
    verbs: {
      info: { help: 'Show which log directories are formatted.', args: [config] },
      format: {
        help: 'Initialize log directories with a cluster id.',
        groups: { quorum: {} },
        args: [
          config,
          { flags: ['--cluster-id', '-t'], help: 'The id of the new cluster.', required: true },
          {
            flags: ['--add-scram', '-S'],
            help: "Adds a SCRAM credential, such as 'SCRAM-SHA-256=[name=alice,password=alice-secret]'.",
            takes: 'each',
          },
          {
            flags: ['--ignore-formatted', '-g'],
            help: 'Skips the directories that are formatted, instead of failing.',
            takes: 'flag',
          },
          { flags: ['--release-version', '-r'], help: 'Checked, but the features are always those of 4.3.' },
          {
            flags: ['--feature', '-f'],
            help: 'A feature level, as NAME=LEVEL. Checked, but the broker settings decide the features.',
            takes: 'each',
          },
          {
            flags: ['--standalone', '-s'],
            help: 'This node is the only controller.',
            takes: 'flag',
            group: 'quorum',
          },
          {
            flags: ['--no-initial-controllers', '-N'],
            help: 'Like --standalone, because a node cannot join other controllers.',
            takes: 'flag',
            group: 'quorum',
          },
          {
            flags: ['--initial-controllers', '-I'],
            help: 'This node, as ID@HOST:PORT:DIRECTORY. Several controllers are not supported.',
            group: 'quorum',
          },
        ],
      },
      'random-uuid': { help: 'Generate a cluster id.', args: [] },
    },
  },
};
