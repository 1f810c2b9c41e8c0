import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's kafka-acls.sh 3.9.2. */
export const kafkaAclsOptions = {
  'bootstrap-server': { description: 'Brokers to connect to.', argument: 'host:port,...' },
  'command-config': {
    description: 'Properties file with client settings, such as TLS and SASL.',
    argument: 'file',
    optionalValue: true,
  },
  authorizer: { description: 'Authorizer class name, for direct access to ZooKeeper.', argument: 'class' },
  'authorizer-properties': {
    description: 'Work directly on ZooKeeper, as in zookeeper.connect=localhost:2181.',
    argument: 'name=value',
  },
  topic: { description: "Select a topic, or all with '*'. Repeatable.", argument: 'topic' },
  cluster: { description: 'Select the cluster resource.' },
  group: { description: "Select a group, or all with '*'. Repeatable.", argument: 'group' },
  'transactional-id': { description: "Select a transactional id, or all with '*'.", argument: 'id' },
  idempotent: { description: 'With --producer: include IdempotentWrite on the cluster.' },
  'delegation-token': { description: "Select a delegation token, or all with '*'.", argument: 'id' },
  'resource-pattern-type': {
    description:
      'How resource names are matched. --add takes LITERAL or PREFIXED. With --list and --remove, ANY selects both types, and MATCH selects every ACL that applies to the name, including wildcards and prefixes.',
    type: 'ANY|MATCH|LITERAL|PREFIXED',
    defaults: ['LITERAL'],
  },
  add: { description: 'Create ACLs.' },
  remove: { description: 'Delete ACLs.' },
  list: { description: 'Print the ACLs of the selected resources, or of all.' },
  operation: {
    description:
      'All, Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs, DescribeTokens, IdempotentWrite, Read or Write. Repeatable.',
    argument: 'name',
    defaults: ['All'],
  },
  'allow-principal': {
    description: "Principal to allow, such as User:alice or 'User:*'.",
    argument: 'principal',
  },
  'deny-principal': {
    description: 'Principal to deny. A denial overrides any ACL that allows.',
    argument: 'principal',
  },
  principal: {
    description: "With --list: show only this principal's ACLs.",
    argument: 'principal',
    optionalValue: true,
  },
  'allow-host': { description: 'Limit --allow-principal to an IP address.', argument: 'address' },
  'deny-host': { description: 'Limit --deny-principal to an IP address.', argument: 'address' },
  producer: { description: 'Short for Write, Describe and Create on --topic.' },
  consumer: { description: 'Short for Read and Describe on --topic, and Read on --group.' },
  force: { description: 'Remove without asking for confirmation.' },
  'zk-tls-config-file': {
    description: 'Properties file with the zookeeper.ssl.* settings.',
    argument: 'file',
  },
  'user-principal': {
    description: 'Select a user, for CreateTokens and DescribeTokens.',
    argument: 'principal',
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type AclsOptions = OptionSet<keyof typeof kafkaAclsOptions>;
