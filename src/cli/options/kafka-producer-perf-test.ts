import type { ArgToolSpec } from '../argparse/arg-spec.ts';

/** The options of Apache's kafka-producer-perf-test.sh 3.9.2. */
export const kafkaProducerPerfTestOptions: ArgToolSpec = {
  command: 'kafka-producer-perf-test',
  prog: 'producer-performance',
  groups: {
    payloadOptions: { required: true },
  },
  args: [
    { flags: ['--topic'], help: 'Topic name.', metavar: 'TOPIC', required: true },
    {
      flags: ['--num-records'],
      help: 'Records to send.',
      metavar: 'NUM-RECORDS',
      required: true,
      type: 'Long',
    },
    {
      flags: ['--record-size'],
      help: 'Send random values of this many bytes.',
      metavar: 'RECORD-SIZE',
      type: 'Integer',
      group: 'payloadOptions',
    },
    {
      flags: ['--payload-file'],
      help: 'Send values picked at random from this UTF-8 file.',
      metavar: 'PAYLOAD-FILE',
      group: 'payloadOptions',
    },
    {
      flags: ['--payload-monotonic'],
      help: 'Send the values 0, 1, 2 and so on.',
      takes: 'flag',
      group: 'payloadOptions',
    },
    {
      flags: ['--payload-delimiter'],
      help: 'Separates the values in --payload-file.',
      metavar: 'PAYLOAD-DELIMITER',
      defaultValue: '\\n',
    },
    {
      flags: ['--throughput'],
      help: 'Target records per second, or -1 for no limit.',
      metavar: 'THROUGHPUT',
      required: true,
      type: 'Double',
    },
    {
      flags: ['--producer-props'],
      help: 'Client settings, which override the file.',
      metavar: 'PROP-NAME=PROP-VALUE',
      takes: 'many',
    },
    {
      flags: ['--producer.config'],
      help: 'Properties file with client settings, such as TLS and SASL.',
      metavar: 'CONFIG-FILE',
    },
    { flags: ['--print-metrics'], help: "Print the client's metrics after the run.", takes: 'flag' },
    {
      flags: ['--transactional-id'],
      help: 'Id for the transactions of --transaction-duration-ms.',
      metavar: 'TRANSACTIONAL-ID',
      defaultValue: 'performance-producer-default-transactional-id',
    },
    {
      flags: ['--transaction-duration-ms'],
      help: 'Commit a transaction at this interval. 0 disables transactions.',
      metavar: 'TRANSACTION-DURATION',
      type: 'Long',
      defaultValue: '0',
    },
  ],
};
