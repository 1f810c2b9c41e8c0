/**
 * Converts dynamic settings between their plaintext form and their form in ZooKeeper, where passwords are
 * encoded.
 */
import type { ConfigDef } from '../../base/config-keys/config-def.ts';
import type { Random } from '../../env/random.ts';
import { securityDefs } from './broker-defs/security.ts';
import { decodePassword, type EncoderSettings, encodePassword } from './password-encoder.ts';

type Settings = ReadonlyMap<string, string>;

const PASSWORD_KEYS = Object.entries<ConfigDef>(securityDefs).flatMap(([key, { type, update }]) =>
  type === 'PASSWORD' && update !== undefined ? [key] : [],
);

/** Matches keys with any prefix (`DynamicBrokerConfig.isPasswordConfig`, 3.9). */
export function isDynamicPassword(key: string): boolean {
  return PASSWORD_KEYS.some((password) => key.endsWith(password));
}

/** Decodes passwords, omitting those that the secret cannot decode. */
export function inClear(secret: string | null, stored: Settings): Map<string, string> {
  const clear = new Map<string, string>();
  for (const [key, text] of stored) {
    const isEncoded = isDynamicPassword(key);
    const value = !isEncoded ? text : secret === null ? undefined : decodePassword(secret, text);
    if (value !== undefined) clear.set(key, value);
  }
  return clear;
}

/** Encodes passwords. Throws ConfigError. */
export function asStored(random: Random, settings: EncoderSettings, clear: Settings): Map<string, string> {
  const stored = (key: string, value: string) =>
    isDynamicPassword(key) ? encodePassword(random, settings, value) : value;
  return new Map(Array.from(clear, ([key, value]) => [key, stored(key, value)]));
}
