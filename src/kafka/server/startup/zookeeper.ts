import { ConfigError } from '../../../base/config-keys/config-error.ts';
import {
  KAFKA_TLS_KEYS,
  type LoadedSecurity,
  loadZooKeeperSecurity,
} from '../../../clients/zookeeper/security-properties.ts';
import type { Env } from '../../../env/env.ts';
import type { Net } from '../../../env/net.ts';
import type { BrokerConfig } from '../../config/broker-config.ts';
import { describeDiskError, isDiskError } from '../../log/common/log-error.ts';
import { clientSessions, endSession, ensureChroot } from '../../zk/client-session.ts';
import type { OpenSession } from '../../zk/port.ts';
import { SessionFile } from '../../zk/session-file.ts';
import { ZkConnection } from '../../zk/zk-connection.ts';

/** The broker's connection to ZooKeeper. */
export interface ZooKeeperLink {
  readonly connection: ZkConnection;
  /** Closes the session cleanly. */
  close(): Promise<void>;
}

/**
 * A standalone ZooKeeper that has just started in this process. A copy of the data has its own ZooKeeper with
 * separate sessions. So a session saved in an unlocked log directory has no running owner, regardless of the
 * saved address and lock identity.
 */
export interface OwnZooKeeper {
  /** Log directories of the other brokers started with it. One of their sessions may hold `/controller`. */
  readonly otherLogDirs: readonly string[];
  /** The saved password is outdated when `--secure` has been switched, or its secrets have been replaced. */
  passwordOf(sessionId: bigint): Buffer;
  /** The network that reaches it, if it has no port. */
  readonly net?: Net;
  /** The broker's log directory that holds its data, if any. The broker must not run without that directory. */
  readonly logDir?: string | undefined;
}

/** Connects with sessions that the caller provides. */
export async function linkTo(env: Env, open: OpenSession): Promise<ZooKeeperLink> {
  const connection = await ZkConnection.open(env, open);
  return { connection, close: () => connection.close() };
}

/**
 * Connects to `zookeeper.connect`. First closes the session that this broker's previous process saved in a
 * log directory, whose registration would block startup until it expired. `lockIdentity` returns the identity
 * of the directory lock, or undefined once the lock is lost.
 */
export async function connectZooKeeper(
  env: Env,
  config: BrokerConfig,
  given: {
    readonly systemProperties?: ReadonlyMap<string, string>;
    readonly zookeeperSecurity?: LoadedSecurity;
    readonly ownZooKeeper?: OwnZooKeeper;
  },
  logDir: string,
  lockIdentity: () => string | undefined,
): Promise<ZooKeeperLink> {
  const options = await optionsOf(env, config, given.systemProperties ?? new Map(), given.zookeeperSecurity);
  const { connectString } = options;
  await ensureChroot(env, options);
  const file = new SessionFile(env.disk, logDir);
  const left = file.read();
  const isSameLock = left?.connectString === connectString && left.lockIdentity === lockIdentity();
  const own = given.ownZooKeeper;
  if (own !== undefined) {
    const end = (id: bigint) => endSession(env, options, { id, password: own.passwordOf(id) });
    if (left !== null) await end(left.id);
    for (const other of own.otherLogDirs) await endAbandonedSession(env, other, end);
  } else if (isSameLock) await endSession(env, options, left);
  const opened = (session: { id: bigint; password: Buffer }) => {
    const identity = lockIdentity();
    if (identity === undefined) return;
    ifDiskAllows(env, () => file.write({ ...session, connectString, lockIdentity: identity }));
  };
  const connection = await ZkConnection.open(env, clientSessions(env, { ...options, opened }));
  return {
    connection,
    async close() {
      await connection.close();
      // The next start ends a session that is still open, instead of waiting for it to expire.
      if (connection.isSessionClosed) ifDiskAllows(env, () => file.remove());
    },
  };
}

/** Ends the session that is saved in another broker's log directory, unless that broker is running. */
async function endAbandonedSession(
  env: Env,
  logDir: string,
  end: (id: bigint) => Promise<void>,
): Promise<void> {
  const file = new SessionFile(env.disk, logDir);
  try {
    const lock = file.read() === null ? undefined : env.disk.lock(logDir);
    if (lock === undefined) return;
    try {
      const left = file.read();
      if (left !== null) await end(left.id);
    } finally {
      lock.release();
    }
  } catch (error) {
    if (!isDiskError(error)) throw error;
    env.log.warn(`cannot close the ZooKeeper session saved in ${logDir}: ${describeDiskError(error)}`);
  }
}

/**
 * Connects for a command that acts on behalf of a broker. If it authenticates, it sets ACLs on the znodes
 * that it creates, unless `zookeeper.set.acl` is set otherwise.
 */
export async function visitZooKeeper(
  env: Env,
  config: BrokerConfig,
  systemProperties: ReadonlyMap<string, string>,
): Promise<ZkConnection> {
  const options = await optionsOf(env, config, systemProperties);
  const setsAcls = config.layers.static.has('zookeeper.set.acl')
    ? options.setsAcls
    : options.security.logIn !== undefined;
  await ensureChroot(env, { ...options, setsAcls });
  return ZkConnection.open(env, clientSessions(env, { ...options, setsAcls }));
}

async function optionsOf(
  env: Env,
  config: BrokerConfig,
  systemProperties: ReadonlyMap<string, string>,
  security?: LoadedSecurity,
) {
  const { zookeeperConnect: connectString, zookeeperSessionTimeoutMs, zookeeperConnectionTimeoutMs } = config;
  if (connectString === null) {
    throw new ConfigError(
      'zookeeper.connect is not set: set it to the host:port of a ZooKeeper server',
      'zookeeper.connect',
    );
  }
  return {
    connectString,
    sessionTimeoutMs: zookeeperSessionTimeoutMs,
    connectTimeoutMs: zookeeperConnectionTimeoutMs ?? zookeeperSessionTimeoutMs,
    security: security ?? (await securityOf(env, config, systemProperties)),
    setsAcls: config.zookeeperSetAcl,
  };
}

/** Settings override system properties, which override the defaults. */
async function securityOf(env: Env, config: BrokerConfig, systemProperties: ReadonlyMap<string, string>) {
  const properties = new Map([['zookeeper.ssl.protocol', config.zookeeperSslProtocol], ...systemProperties]);
  for (const [key, value] of config.layers.static) {
    if (Object.hasOwn(KAFKA_TLS_KEYS, key)) properties.set(key, value.trim());
  }
  const security = await loadZooKeeperSecurity(env, properties);
  if (config.zookeeperSetAcl && !security.isIdentified) {
    throw new ConfigError(
      'zookeeper.set.acl is true, but this broker has no ZooKeeper credentials: give it a JAAS file with a Client section ' +
        '(-Djava.security.auth.login.config in KAFKA_OPTS), or zookeeper.ssl.client.enable=true and zookeeper.ssl.keystore.location',
      'zookeeper.set.acl',
    );
  }
  return security;
}

/**
 * The session file only speeds up the next start, so a disk error must not fail a new session or a shutdown.
 */
function ifDiskAllows({ log }: Env, change: () => void): void {
  try {
    change();
  } catch (error) {
    if (!isDiskError(error)) throw error;
    log.warn(`cannot update the saved ZooKeeper session: ${describeDiskError(error)}`);
  }
}
