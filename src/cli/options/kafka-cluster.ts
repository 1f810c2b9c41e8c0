import type { ArgSpec, ArgToolSpec } from '../argparse/arg-spec.ts';

const connection: readonly ArgSpec[] = [
  { flags: ['--bootstrap-server', '-b'], help: 'Brokers to connect to.', group: 'connection' },
  {
    flags: ['--bootstrap-controller', '-C'],
    help: 'Not supported. Use --bootstrap-server.',
    group: 'connection',
  },
  { flags: ['--config', '-c'], help: 'Properties file with client settings, such as TLS and SASL.' },
];
const groups = { connection: { required: true } } as const;

/** The subcommands of Apache's kafka-cluster.sh 3.9.2. */
export const kafkaClusterOptions: ArgToolSpec = {
  command: 'kafka-cluster',
  prog: 'kafka-cluster',
  args: [],
  commands: {
    verbs: {
      'cluster-id': { help: 'Print the cluster id.', args: connection, groups },
      unregister: {
        help: "Remove a broker's registration from an Apache Kafka KRaft cluster.",
        args: [...connection, { flags: ['--id', '-i'], help: 'Broker id.', type: 'Integer', required: true }],
        groups,
      },
    },
  },
};
