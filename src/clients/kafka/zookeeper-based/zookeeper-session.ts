import type { OptionNames } from '../../../base/unknown-options.ts';
import type { Env } from '../../../env/env.ts';
import type { ZooKeeperClientOptions } from '../../zookeeper/core/client-options.ts';
import { ZooKeeperClient } from '../../zookeeper/core/zookeeper-client.ts';

/** How a client that lives by ZooKeeper reaches it. Names in brackets are those of 0.8. */
export interface ClassicSessionOptions {
  /** `host:port,host:port/chroot`. (`zookeeper.connect`) */
  readonly zookeeperConnect: string;
  /** After so long without a sign of life its nodes are deleted. Default 6 s. (`zookeeper.session.timeout.ms`) */
  readonly zookeeperSessionTimeoutMs?: number;
  /** How long the first connection may take. Default: the session timeout. (`zookeeper.connection.timeout.ms`) */
  readonly zookeeperConnectionTimeoutMs?: number;
  /** TLS and SASL towards ZooKeeper, as its own client takes them. */
  readonly zookeeperSecurity?: Pick<ZooKeeperClientOptions, 'ssl' | 'sasl' | 'security'>;
}

export const ZOOKEEPER_SESSION_OPTIONS: OptionNames<ClassicSessionOptions> = {
  zookeeperConnect: true,
  zookeeperSessionTimeoutMs: true,
  zookeeperConnectionTimeoutMs: true,
  zookeeperSecurity: true,
};

const DEFAULT_SESSION_TIMEOUT_MS = 6000;

/** Whether a session has expired, or its login was refused at a reconnection. */
export function isLost(state: string): boolean {
  return state === 'expired' || state === 'authFailed';
}

/** Opens a session, and says once when it is lost. */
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
