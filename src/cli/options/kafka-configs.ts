import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-configs.sh 3.9.2. */
export const kafkaConfigsOptions = {
  zookeeper: {
    description: 'Connect through ZooKeeper. Can store SCRAM credentials before any broker runs.',
    argument: 'host:port,...',
  },
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  'bootstrap-controller': {
    description: 'Not supported. Use --bootstrap-server.',
    argument: 'host:port,...',
  },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
  },
  alter: { description: 'Set or remove settings.' },
  describe: { description: 'Show the settings that are overridden.' },
  all: { description: 'With --describe: include defaults and static settings.' },
  'entity-type': {
    description: 'topics, brokers, broker-loggers, users, clients, ips or groups.',
    argument: 'type',
  },
  'entity-name': { description: 'Name or id within the --entity-type.', argument: 'name' },
  'entity-default': { description: 'Select the defaults of the --entity-type.' },
  'add-config': {
    description:
      'Settings to set. Put lists in brackets: cleanup.policy=[compact,delete]. --describe --all shows the names for a topic or broker. Users and clients take producer_byte_rate, consumer_byte_rate, request_percentage and controller_mutation_rate. Users also take SCRAM-SHA-256=[password=...] and SCRAM-SHA-512. IP addresses take connection_creation_rate.',
    argument: 'name=value,...',
  },
  'add-config-file': { description: 'Like --add-config, from a properties file.', argument: 'file' },
  'delete-config': { description: 'Overrides to remove.', argument: 'name,...', separator: ',' },
  force: { description: 'Has no effect: this command never asks for confirmation.' },
  topic: { description: 'Select a topic.', argument: 'name' },
  client: { description: 'Select a client id.', argument: 'id' },
  'client-defaults': { description: 'Select the default client quotas.' },
  user: { description: 'Select a user.', argument: 'name' },
  'user-defaults': { description: 'Select the default user quotas.' },
  broker: { description: 'Select a broker.', argument: 'id' },
  'broker-defaults': { description: 'Select the cluster-wide broker settings.' },
  'broker-logger': { description: "Select a broker's log levels.", argument: 'id' },
  'ip-defaults': { description: 'Select the default IP address quotas.' },
  group: { description: 'Group id.', argument: 'id', hidden: true },
  ip: { description: 'Select an IP address.', argument: 'address' },
  'zk-tls-config-file': {
    description: 'Properties file with the zookeeper.ssl.* settings.',
    argument: 'file',
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type ConfigsOptions = OptionSet<keyof typeof kafkaConfigsOptions>;
