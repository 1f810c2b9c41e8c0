import type { ArgSpec, ArgToolSpec } from '../argparse/arg-spec.ts';
import { KAFKA_VERSION } from '../common/kafka-version.ts';

const topic: ArgSpec = { flags: ['--topic'], help: 'Topic name.', required: true };
const partition: ArgSpec = { flags: ['--partition'], help: 'Partition number.', type: 'Integer' };

/** The subcommands of Apache's kafka-transactions.sh 3.9.2. */
export const kafkaTransactionsOptions: ArgToolSpec = {
  command: 'kafka-transactions',
  prog: 'kafka-transactions.sh',
  // The version string of Apache's build.
  version: `${KAFKA_VERSION} (Commit:5e9866f43ab8e7e4)`,
  args: [
    { flags: ['-v', '--version'], help: 'Print the compatible Kafka version.', takes: 'version' },
    {
      flags: ['--command-config'],
      help: 'Properties file with client settings, such as TLS and SASL.',
      metavar: 'FILE',
    },
    { flags: ['--bootstrap-server'], help: 'Brokers to connect to.', metavar: 'host:port', required: true },
  ],
  commands: {
    metavar: 'COMMAND',
    verbs: {
      list: {
        help: 'Show transactional ids and their states.',
        args: [
          {
            flags: ['--duration-filter'],
            help: 'Show only transactions older than this many milliseconds.',
            type: 'Long',
          },
        ],
      },
      describe: {
        help: 'Show one transaction and its partitions.',
        args: [{ flags: ['--transactional-id'], help: "The producer's transactional.id.", required: true }],
      },
      'describe-producers': {
        help: "Show a partition's producers and their open transactions.",
        args: [
          { flags: ['--broker-id'], help: 'Broker whose replicas to inspect.', type: 'Integer' },
          topic,
          { ...partition, required: true },
        ],
      },
      abort: {
        help: 'Abort an open transaction in one partition.',
        args: [
          topic,
          { ...partition, required: true },
          {
            flags: ['--start-offset'],
            help: 'First offset of the transaction, as shown by find-hanging.',
            type: 'Long',
          },
          {
            flags: ['--producer-id'],
            help: 'Replaces --start-offset before Kafka 3.0. Needs both epochs.',
            type: 'Long',
          },
          { flags: ['--producer-epoch'], help: "With --producer-id: the producer's epoch.", type: 'Short' },
          {
            flags: ['--coordinator-epoch'],
            help: "With --producer-id: the coordinator's epoch.",
            type: 'Integer',
          },
        ],
      },
      'find-hanging': {
        help: 'Find open transactions that no coordinator will finish. Needs --topic or --broker-id.',
        args: [
          { flags: ['--broker-id'], help: 'Broker whose replicas to inspect.', type: 'Integer' },
          {
            flags: ['--max-transaction-timeout'],
            help: 'Check only transactions idle for more than this many minutes.',
            type: 'Integer',
            defaultValue: '15',
          },
          { flags: ['--topic'], help: 'Topic name.' },
          partition,
        ],
      },
    },
  },
};
