import type { ArgToolSpec } from '../argparse/arg-spec.ts';

/** The options of Apache's kafka-verifiable-consumer.sh 3.9.2. */
export const kafkaVerifiableConsumerOptions: ArgToolSpec = {
  command: 'kafka-verifiable-consumer',
  prog: 'verifiable-consumer',
  groups: {
    connectionGroup: { required: true },
  },
  args: [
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
    { flags: ['--topic'], help: 'Topic name.', metavar: 'TOPIC', required: true },
    {
      flags: ['--group-protocol'],
      help: 'classic or consumer.',
      metavar: 'GROUP_PROTOCOL',
      defaultValue: 'classic',
    },
    {
      flags: ['--group-remote-assignor'],
      help: 'Broker-side assignor, for the consumer protocol.',
      metavar: 'GROUP_REMOTE_ASSIGNOR',
    },
    { flags: ['--group-id'], help: 'Group id.', metavar: 'GROUP_ID', required: true },
    {
      flags: ['--group-instance-id'],
      help: 'Join as a static member with this id.',
      metavar: 'GROUP_INSTANCE_ID',
    },
    {
      flags: ['--max-messages'],
      help: 'Exit after this many records, or never with -1.',
      metavar: 'MAX-MESSAGES',
      type: 'Integer',
      defaultValue: '-1',
    },
    {
      flags: ['--session-timeout'],
      help: 'Sets session.timeout.ms.',
      metavar: 'TIMEOUT_MS',
      type: 'Integer',
      defaultValue: '30000',
    },
    { flags: ['--verbose'], help: 'Also print each record.', takes: 'flag' },
    {
      flags: ['--enable-autocommit'],
      help: 'Commit periodically instead of after each poll.',
      takes: 'flag',
    },
    {
      flags: ['--reset-policy'],
      help: 'Sets auto.offset.reset: earliest, latest or none.',
      metavar: 'RESETPOLICY',
      defaultValue: 'earliest',
    },
    {
      flags: ['--assignment-strategy'],
      help: 'Class name of a built-in assignor, for the classic protocol.',
      metavar: 'ASSIGNMENTSTRATEGY',
      defaultValue: 'org.apache.kafka.clients.consumer.RangeAssignor',
    },
    {
      flags: ['--consumer.config'],
      help: 'Properties file with client settings, such as TLS and SASL.',
      metavar: 'CONFIG_FILE',
    },
  ],
};
