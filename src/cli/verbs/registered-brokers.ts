import { addressOf } from '../../base/address.ts';
import type { ZooKeeperClientOptions } from '../../clients/zookeeper/core/client-options.ts';
import { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError } from '../../clients/zookeeper/core/zookeeper-error.ts';
import type { Env } from '../../env/env.ts';
import { brokerIdPath, brokerIdsPath, decodeBrokerId } from '../../kafka/zk/znodes/broker-id.ts';

const CONNECT_TIMEOUT_MS = 10_000;

/** Returns `host:port` for each registered broker that has a listener with `protocol`. */
export async function registeredBrokers(
  env: Env,
  options: ZooKeeperClientOptions,
  protocol: string,
): Promise<string[]> {
  await using client = await ZooKeeperClient.connect(env, {
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    readOnly: true,
    ...options,
  });
  const found: string[] = [];
  for (const id of (await client.getChildren(brokerIdsPath).catch(unlessMissing)) ?? []) {
    const node = await client.getData(brokerIdPath(Number(id))).catch(unlessMissing);
    const endpoints = node === undefined ? [] : decodeBrokerId(Number(id), node.data).endpoints;
    const endpoint = endpoints.find(({ securityProtocol }) => securityProtocol === protocol);
    if (endpoint !== undefined) found.push(addressOf(endpoint));
  }
  return found;
}

function unlessMissing(error: unknown): undefined {
  if (!isZooKeeperError(error, 'NONODE')) throw error;
}
