import type { ArgToolSpec } from '../argparse/arg-spec.ts';

/** The options of Apache's kafka-verifiable-producer.sh 3.9.2. */
export const kafkaVerifiableProducerOptions: ArgToolSpec = {
  command: 'kafka-verifiable-producer',
  prog: 'verifiable-producer',
  groups: {
    connectionGroup: { required: true },
  },
  args: [
    { flags: ['--topic'], help: 'Topic name.', metavar: 'TOPIC', required: true },
    {
      flags: ['--bootstrap-server'],
      help: 'Brokers to connect to.',
      metavar: 'HOST1:PORT1[,HOST2:PORT2[...]]',
      group: 'connectionGroup',
    },
    {
      flags: ['--broker-list'],
      help: 'Older name of --bootstrap-server.',
      metavar: 'HOST1:PORT1[,HOST2:PORT2[...]]',
      group: 'connectionGroup',
    },
    {
      flags: ['--max-messages'],
      help: 'Exit after this many records, or never with -1.',
      metavar: 'MAX-MESSAGES',
      type: 'Integer',
      defaultValue: '-1',
    },
    {
      flags: ['--throughput'],
      help: 'Target records per second, or -1 for no limit.',
      metavar: 'THROUGHPUT',
      type: 'Integer',
      defaultValue: '-1',
    },
    {
      flags: ['--acks'],
      help: 'Wait for no replica (0), the leader (1) or all in-sync replicas (-1).',
      metavar: 'ACKS',
      type: 'Integer',
      defaultValue: '-1',
      choices: ['0', '1', '-1'],
    },
    {
      flags: ['--producer.config'],
      help: 'Properties file with client settings, such as TLS and SASL.',
      metavar: 'CONFIG_FILE',
    },
    {
      flags: ['--message-create-time'],
      help: 'First timestamp in milliseconds since 1970, or -1 for now.',
      metavar: 'CREATETIME',
      type: 'Long',
      defaultValue: '-1',
    },
    {
      flags: ['--value-prefix'],
      help: 'Integer to put before each value: 7 gives 7.0, 7.1 and so on.',
      metavar: 'VALUE-PREFIX',
      type: 'Integer',
    },
    {
      flags: ['--repeating-keys'],
      help: 'Cycle through this many keys, starting at 0.',
      metavar: 'REPEATING-KEYS',
      type: 'Integer',
    },
  ],
};
