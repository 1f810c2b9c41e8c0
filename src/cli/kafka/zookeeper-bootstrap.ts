import { addressOf } from '../../base/address.ts';
import { BrokerRegistry } from '../../clients/kafka/zookeeper-based/broker-registry.ts';
import { openZooKeeperSession } from '../../clients/kafka/zookeeper-based/zookeeper-session.ts';
import type { Env } from '../../env/env.ts';
import { CliError } from '../common/failure.ts';
import { securityOfTool } from '../common/zookeeper-access.ts';

/** Returns the brokers registered at `host:port/chroot` as a `bootstrap.servers` list. */
export async function bootstrapFromZooKeeper(
  env: Env,
  zookeeperConnect: string,
  tlsFile?: string,
): Promise<string> {
  const client = await openZooKeeperSession(
    env,
    {
      zookeeperConnect,
      zookeeperSessionTimeoutMs: 30_000,
      zookeeperSecurity: { security: await securityOfTool(env, tlsFile) },
    },
    () => undefined,
  );
  try {
    const brokers = [...(await new BrokerRegistry(client).brokers()).values()];
    if (brokers.length === 0) {
      throw new CliError(
        `no broker with a PLAINTEXT listener is registered at ${zookeeperConnect}: check the address and its chroot, and that a broker runs`,
      );
    }
    return brokers.map(addressOf).join(',');
  } finally {
    await client.close();
  }
}
