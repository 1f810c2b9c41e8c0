import { addressOf } from '../../base/address.ts';
import { BrokerRegistry } from '../../clients/kafka/zookeeper-based/broker-registry.ts';
import { openZooKeeperSession } from '../../clients/kafka/zookeeper-based/zookeeper-session.ts';
import type { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { CliError } from './failure.ts';
import { withZooKeeperWarnings } from './log-line.ts';
import type { ToolEnv } from './tool-env.ts';
import { securityOfTool } from './zookeeper-access.ts';

/** Returns the brokers registered at `host:port/chroot` as a `bootstrap.servers` list. */
export function bootstrapFromZooKeeper(
  env: ToolEnv,
  zookeeperConnect: string,
  tlsFile?: string,
): Promise<string> {
  return withZooKeeper(
    env,
    zookeeperConnect,
    (client) => registeredBrokers(client, zookeeperConnect),
    tlsFile,
  );
}

/** Like {@link bootstrapFromZooKeeper}, in an open session. Throws CliError if there is no broker. */
export async function registeredBrokers(client: ZooKeeperClient, zookeeperConnect: string): Promise<string> {
  const brokers = [...(await new BrokerRegistry(client).brokers()).values()];
  if (brokers.length === 0) {
    throw new CliError(
      `no broker with a PLAINTEXT listener is registered at ${zookeeperConnect}: check the address and its chroot, and that a broker runs`,
    );
  }
  return brokers.map(addressOf).join(',');
}

/** Runs an action in a ZooKeeper session and closes the session afterwards. */
export async function withZooKeeper<T>(
  env: ToolEnv,
  zookeeperConnect: string,
  action: (client: ZooKeeperClient) => Promise<T>,
  tlsFile?: string,
): Promise<T> {
  const client = await openZooKeeperSession(
    withZooKeeperWarnings(env),
    {
      zookeeperConnect,
      zookeeperSessionTimeoutMs: 30_000,
      zookeeperSecurity: { security: await securityOfTool(env, tlsFile) },
    },
    () => undefined,
  );
  try {
    return await action(client);
  } finally {
    await client.close();
  }
}
