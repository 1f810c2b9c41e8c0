import { MalformedError } from '../../base/malformed-error.ts';
import type { Env } from '../../env/env.ts';
import type { BrokerConfig } from '../config/broker-config.ts';
import { asStored, inClear, isDynamicPassword } from '../config/dynamic-passwords.ts';
import type { ConfigStore } from '../zk/config-store.ts';

/**
 * At startup, re-encodes a broker's dynamic passwords from `password.encoder.old.secret` to
 * `password.encoder.secret` (`DynamicBrokerConfig.maybeReEncodePasswords`, 3.9). Rejects with a ConfigError
 * if the new secret is not set.
 */
export async function renewStoredPasswords(
  env: Env,
  config: BrokerConfig,
  brokerId: number,
  configs: Pick<ConfigStore, 'get' | 'set'>,
): Promise<void> {
  if (config.passwordEncoderOldSecret === null) return;
  const change = { type: 'brokers', entity: String(brokerId) } as const;
  const stored = await configs.get(change.type, change.entity).catch((error: unknown) => {
    if (!(error instanceof MalformedError)) throw error;
    // The broker reports the corrupt znode when it loads its configuration.
    return new Map<string, string>();
  });
  const opened = new Map(
    [...inClear(config.passwordEncoderOldSecret, stored)].filter(([key]) => isDynamicPassword(key)),
  );
  if (opened.size === 0) return;
  await configs.set(
    change.type,
    change.entity,
    new Map([...stored, ...asStored(env.random, config, opened)]),
  );
  env.log.info('encoded passwords with the new secret: password.encoder.old.secret can be removed', {
    keys: [...opened.keys()],
  });
}
