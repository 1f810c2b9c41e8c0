import type { OptionSet } from '../jopt/option-set.ts';
import { commonOptions, type OptionSpecs } from '../jopt/option-spec.ts';

/** The options of Apache's zookeeper-security-migration.sh 3.9.2. */
export const securityMigrationOptions = {
  'zookeeper.acl': {
    description: 'secure restricts the znodes; unsecure opens them. Required.',
    argument: 'mode',
  },
  'zookeeper.connect': {
    description: "The brokers' zookeeper.connect, including any chroot.",
    argument: 'host:port,...',
    defaults: ['localhost:2181'],
  },
  'zookeeper.session.timeout': {
    description: 'Session timeout to request.',
    argument: 'ms',
    type: 'Integer',
    defaults: ['30000'],
  },
  'zookeeper.connection.timeout': {
    description: 'Time to wait for a connection.',
    argument: 'ms',
    type: 'Integer',
    defaults: ['30000'],
  },
  'enable.path.check': { description: 'Fail instead of asking if the path holds no Kafka cluster.' },
  'zk-tls-config-file': {
    description: 'Properties file with the zookeeper.ssl.* settings.',
    argument: 'file',
  },
  ...commonOptions,
} as const satisfies OptionSpecs;

export type SecurityMigrationOptions = OptionSet<keyof typeof securityMigrationOptions>;
