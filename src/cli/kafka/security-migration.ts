import { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError } from '../../clients/zookeeper/core/zookeeper-error.ts';
import { loadZooKeeperSecurity } from '../../clients/zookeeper/security-properties.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { migrateAcls, missingRoots } from '../../kafka/zk/security-migration.ts';
import { JAAS_FILE_PROPERTY } from '../../security/sasl/jaas/jaas-file.ts';
import { CliError } from '../common/failure.ts';
import { withZooKeeperWarnings } from '../common/log-line.ts';
import { zooKeeperProperties } from '../common/zookeeper-access.ts';
import { illegalArgument } from '../java/java-error.ts';
import type { SecurityMigrationOptions } from '../options/zookeeper-security-migration.ts';
import type { ToolExit } from '../tool/tool.ts';

const NO_IDENTITY = `ERROR: The command has no ZooKeeper credentials. Name a JAAS file with -D${JAAS_FILE_PROPERTY} in KAFKA_OPTS, or a file with TLS and keystore settings with --zk-tls-config-file`;

/** Runs `zookeeper-security-migration`. Resolves to the exit code. */
export async function migrateSecurity(
  options: SecurityMigrationOptions,
  usage: () => ToolExit,
): Promise<number> {
  const env = createNodeEnv({ logLevel: 'silent' });
  const tlsFile = options.text('zk-tls-config-file');
  const properties = zooKeeperProperties(env, { script: 'kafka-run-class', tlsFile });
  const security = await loadZooKeeperSecurity(env, properties);
  if (!security.isIdentified) {
    const file = properties.get(JAAS_FILE_PROPERTY);
    if (file === undefined) console.error(NO_IDENTITY);
    else console.log(`ERROR: The JAAS file gives no ZooKeeper login. Check the Client section of ${file}`);
    throw illegalArgument('Incorrect configuration');
  }
  const wanted = options.text('zookeeper.acl');
  if (wanted !== 'secure' && wanted !== 'unsecure') throw usage();
  const connectString = options.required('zookeeper.connect');
  await using client = await ZooKeeperClient.connect(withZooKeeperWarnings(env), {
    connectString,
    sessionTimeoutMs: Number(options.required('zookeeper.session.timeout')),
    connectTimeoutMs: Number(options.required('zookeeper.connection.timeout')),
    security,
  });
  try {
    // Check before changing anything. Apache's tool changes the root's ACL first, even if the chroot is
    // wrong.
    const missing = await missingRoots(client);
    if (missing.length > 0) {
      console.log(`Warning: These znodes of a Kafka cluster are missing: ${missing.join(',')}`);
      console.log('Check the chroot in --zookeeper.connect.');
      if (options.has('enable.path.check')) {
        console.log('No ACL was changed, because of --enable.path.check.');
        return 1;
      }
    }
    await migrateAcls(client, wanted === 'secure');
    return 0;
  } catch (error) {
    if (isZooKeeperError(error, 'NOAUTH')) {
      throw new CliError(`${error.message}: run the command with the brokers' ZooKeeper credentials`);
    }
    if (isZooKeeperError(error, 'NONODE')) throw new CliError(`${connectString}: there is no such chroot`);
    throw error;
  }
}
