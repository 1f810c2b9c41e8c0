import { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError } from '../../clients/zookeeper/core/zookeeper-error.ts';
import { loadZooKeeperSecurity } from '../../clients/zookeeper/security-properties.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { migrateAcls, missingRoots } from '../../kafka/zk/security-migration.ts';
import { JAAS_FILE_PROPERTY } from '../../security/sasl/jaas/jaas-file.ts';
import { CliError } from '../common/failure.ts';
import { zooKeeperProperties } from '../common/zookeeper-access.ts';
import { illegalArgument } from '../java/java-error.ts';
import type { SecurityMigrationOptions } from '../options/zookeeper-security-migration.ts';
import type { ToolExit } from '../tool/tool.ts';

const NO_IDENTITY = `ERROR: No JAAS configuration file has been specified and no TLS client certificate has been specified. Please make sure that you set the system property ${JAAS_FILE_PROPERTY} or provide a ZooKeeper client TLS configuration via --zk-tls-config-file <filename> identifying at least zookeeper.ssl.client.enable, zookeeper.clientCnxnSocket, and zookeeper.ssl.keystore.location`;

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
    else console.log(`ERROR: Security isn't enabled, most likely the file isn't set properly: ${file}`);
    throw illegalArgument('Incorrect configuration');
  }
  const wanted = options.text('zookeeper.acl');
  if (wanted !== 'secure' && wanted !== 'unsecure') throw usage();
  const connectString = options.required('zookeeper.connect');
  await using client = await ZooKeeperClient.connect(env, {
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
      console.log(`Warning: The following secure root paths do not exist in ZooKeeper: ${missing.join(',')}`);
      console.log('That might be due to an incorrect chroot is specified when executing the command.');
      if (options.has('enable.path.check')) {
        console.log('Exit the command.');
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
