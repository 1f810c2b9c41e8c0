import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Net } from '../../env/net.ts';
import type { ConnectionLimits } from '../quota/connection-quotas.ts';
import type { CreationRates } from '../quota/connection-rates.ts';
import type { BrokerConfig } from './broker-config.ts';
import { listenerSettings } from './listener-settings.ts';

/** The broker's connection count limits. Rejects with ConfigError. */
export async function connectionLimits(
  config: BrokerConfig,
  net: Pick<Net, 'resolve'>,
): Promise<ConnectionLimits> {
  return {
    maxConnections: config.maxConnections,
    maxConnectionsPerListener: ofListeners(config, 'max.connections'),
    maxConnectionsPerIp: config.maxConnectionsPerIp,
    maxConnectionsPerIpOverrides: await byAddress(parseOverrides(config.maxConnectionsPerIpOverrides), net),
    protectedListener: protectedListener(config),
  };
}

/** The broker's connection creation rate limits. */
export function creationRates(config: BrokerConfig): CreationRates {
  return {
    ofBroker: config.maxConnectionCreationRate,
    ofListeners: ofListeners(config, 'max.connection.creation.rate'),
    protectedListener: protectedListener(config),
  };
}

function ofListeners(config: BrokerConfig, key: string): Map<string, number> {
  const limits = config.resolvedListeners.endpoints.flatMap(({ listenerName }) => {
    const limit = listenerSettings(config.layers, listenerName).get(key);
    return limit === undefined ? [] : [[listenerName, Number(limit)] as const];
  });
  return new Map(limits);
}

function protectedListener({ resolvedListeners }: BrokerConfig): string | undefined {
  return resolvedListeners.endpoints.length > 1 ? resolvedListeners.interBrokerListener : undefined;
}

/** Reads `max.connections.per.ip.overrides`, such as `127.0.0.1:200,host.example.org:5`. */
function parseOverrides(text: string): Map<string, number> {
  const overrides = new Map<string, number>();
  for (const entry of text.split(',').map((each) => each.trim())) {
    if (entry === '') continue;
    const match = /^(.+):(\d+)$/.exec(entry);
    if (match?.[1] === undefined) {
      throw new ConfigError(
        `max.connections.per.ip.overrides: '${entry}' is not HOST:COUNT`,
        'max.connections.per.ip.overrides',
      );
    }
    overrides.set(match[1], Number(match[2]));
  }
  return overrides;
}

/** Resolves host names, because connections are counted by address. */
async function byAddress(
  overrides: ReadonlyMap<string, number>,
  net: Pick<Net, 'resolve'>,
): Promise<Map<string, number>> {
  const limits = new Map<string, number>();
  for (const [host, limit] of overrides) {
    if (/^[\d.]+$|:/.test(host)) {
      limits.set(host, limit);
      continue;
    }
    const addresses = await net.resolve(host).catch((cause: unknown) => {
      throw new ConfigError(
        `max.connections.per.ip.overrides: cannot resolve ${host} (${String(cause)}): correct the name or use an IP address`,
        'max.connections.per.ip.overrides',
      );
    });
    for (const address of addresses) limits.set(address, limit);
  }
  return limits;
}
