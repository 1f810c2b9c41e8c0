import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's zookeeper-security-migration.sh 3.9.2, with the same help text. */
export const securityMigrationOptions = {
  'zookeeper.acl': {
    description:
      "Indicates whether to make the Kafka znodes in ZooKeeper secure or unsecure. The options are 'secure' and 'unsecure'",
    argument: '',
  },
  'zookeeper.connect': {
    description:
      'Sets the ZooKeeper connect string (ensemble). This parameter takes a comma-separated list of host:port pairs.',
    argument: '',
    defaults: ['localhost:2181'],
  },
  'zookeeper.session.timeout': {
    description: 'Sets the ZooKeeper session timeout.',
    type: 'Integer',
    defaults: ['30000'],
  },
  'zookeeper.connection.timeout': {
    description: 'Sets the ZooKeeper connection timeout.',
    type: 'Integer',
    defaults: ['30000'],
  },
  'enable.path.check': {
    description:
      'Checks if all the root paths exist in ZooKeeper before migration. If not, exit the command.',
  },
  'zk-tls-config-file': {
    description:
      'Identifies the file where ZooKeeper client TLS connectivity properties are defined.  Any properties other than zookeeper.ssl.keystore.location, zookeeper.clientCnxnSocket, zookeeper.ssl.truststore.location, zookeeper.ssl.truststore.password, zookeeper.ssl.truststore.type, zookeeper.ssl.client.enable, zookeeper.ssl.cipher.suites, zookeeper.ssl.protocol, zookeeper.ssl.keystore.password, zookeeper.ssl.ocsp.enable, zookeeper.ssl.endpoint.identification.algorithm, zookeeper.ssl.crl.enable, zookeeper.ssl.keystore.type, zookeeper.ssl.enabled.protocols are ignored.',
    argument: 'ZooKeeper TLS configuration',
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type SecurityMigrationOptions = OptionSet<keyof typeof securityMigrationOptions>;
