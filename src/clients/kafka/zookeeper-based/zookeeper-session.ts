import type { OptionNames } from '../../../base/unknown-options.ts';
import type { Env } from '../../../env/env.ts';
import type { ZooKeeperClientOptions } from '../../zookeeper/core/client-options.ts';
import { ZooKeeperClient } from '../../zookeeper/core/zookeeper-client.ts';

/**
 * The ZooKeeper connection options of ZooKeeper-based clients. The names in parentheses are the settings of
 * Kafka 0.8.
 */
export interface ClassicSessionOptions {
  /** `host:port,host:port/chroot`. (`zookeeper.connect`) */
  readonly zookeeperConnect: string;
  /**
   * The session timeout, after which the client's ephemeral nodes are deleted. Default 6 s.
   * (`zookeeper.session.timeout.ms`)
   */
  readonly zookeeperSessionTimeoutMs?: number;
  /** Timeout of the first connection. Default: the session timeout. (`zookeeper.connection.timeout.ms`) */
  readonly zookeeperConnectionTimeoutMs?: number;
  /** TLS and SASL for ZooKeeper, as in the ZooKeeper client's options. */
  readonly zookeeperSecurity?: Pick<ZooKeeperClientOptions, 'ssl' | 'sasl' | 'security'>;
}

export const ZOOKEEPER_SESSION_OPTIONS: OptionNames<ClassicSessionOptions> = {
  zookeeperConnect: true,
  zookeeperSessionTimeoutMs: true,
  zookeeperConnectionTimeoutMs: true,
  zookeeperSecurity: true,
};

const DEFAULT_SESSION_TIMEOUT_MS = 6000;

/** Whether the session has expired, or authentication failed on a reconnect. */
export function isLost(state: string): boolean {
  return state === 'expired' || state === 'authFailed';
}

/** Opens a session. Calls `onExpired` once when it is lost. */
export function openZooKeeperSession(
  env: Env,
  options: ClassicSessionOptions,
  onExpired: () => void,
): Promise<ZooKeeperClient> {
  const { zookeeperConnect, zookeeperSessionTimeoutMs = DEFAULT_SESSION_TIMEOUT_MS } = options;
  return ZooKeeperClient.connect(env, {
    ...options.zookeeperSecurity,
    connectString: zookeeperConnect,
    sessionTimeoutMs: zookeeperSessionTimeoutMs,
    connectTimeoutMs: options.zookeeperConnectionTimeoutMs ?? zookeeperSessionTimeoutMs,
    onEvent: (event) => {
      if (isLost(event)) onExpired();
    },
  });
}
