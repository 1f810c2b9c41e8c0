/** Encodes the passwords in dynamic broker configs for ZooKeeper (`EncryptingPasswordEncoder`, 3.9). */
import { type CipherGCMTypes, createCipheriv, createDecipheriv, pbkdf2Sync } from 'node:crypto';
import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Random } from '../../env/random.ts';
import type { BrokerValues } from './broker-defs/index.ts';

export type EncoderSettings = Pick<
  BrokerValues,
  | 'passwordEncoderSecret'
  | 'passwordEncoderKeyfactoryAlgorithm'
  | 'passwordEncoderCipherAlgorithm'
  | 'passwordEncoderKeyLength'
  | 'passwordEncoderIterations'
>;

const MODES: ReadonlyMap<string, 'cbc' | 'gcm' | 'ctr' | 'cfb' | 'ofb'> = new Map([
  ['AES/CBC/PKCS5PADDING', 'cbc'],
  ['AES/GCM/NOPADDING', 'gcm'],
  ['AES/CTR/NOPADDING', 'ctr'],
  ['AES/CFB/NOPADDING', 'cfb'],
  ['AES/OFB/NOPADDING', 'ofb'],
]);
const SALT_BYTES = 256;
const TAG_BITS = 128;
/** Bounded, because key derivation blocks the event loop. */
const MAX_ITERATIONS = 1_000_000;

interface Recipe {
  readonly keyFactoryAlgorithm: string;
  readonly cipherAlgorithm: string;
  readonly keyLength: number;
  readonly iterations: number;
}

/** Throws ConfigError. */
export function encodePassword(random: Random, settings: EncoderSettings, password: string): string {
  const secret = settings.passwordEncoderSecret;
  if (secret === null) {
    throw new ConfigError(
      'Password encoder secret not configured: start the broker with password.encoder.secret, or set the password in server.properties',
    );
  }
  const recipe = {
    keyFactoryAlgorithm: settings.passwordEncoderKeyfactoryAlgorithm ?? 'PBKDF2WithHmacSHA512',
    cipherAlgorithm: settings.passwordEncoderCipherAlgorithm,
    keyLength: settings.passwordEncoderKeyLength,
    iterations: settings.passwordEncoderIterations,
  };
  const salt = random.bytes(SALT_BYTES);
  const { name, key, hasTag } = keyOf(recipe, secret, salt);
  const vector = random.bytes(hasTag ? 12 : 16);
  const cipher = createCipheriv(name as CipherGCMTypes, key, vector);
  const parts = [cipher.update(password), cipher.final(), ...(hasTag ? [cipher.getAuthTag()] : [])];
  return Object.entries({
    encryptedPassword: Buffer.concat(parts).toString('base64'),
    initializationVector: vector.toString('base64'),
    salt: salt.toString('base64'),
    passwordLength: password.length,
    ...recipe,
    ...(hasTag && { authenticationTagLength: TAG_BITS }),
  })
    .map(([field, value]) => `${field}:${value}`)
    .join(',');
}

/** Returns undefined if the text was not encoded with this secret. */
export function decodePassword(secret: string, encoded: string): string | undefined {
  const fields = new Map(
    encoded.split(/\s*,\s*/).map((field) => field.split(':', 2) as [string, string | undefined]),
  );
  const text = (name: string) => fields.get(name) ?? '';
  const bytes = (name: string) => Buffer.from(text(name), 'base64');
  const recipe = {
    keyFactoryAlgorithm: text('keyFactoryAlgorithm'),
    cipherAlgorithm: text('cipherAlgorithm'),
    keyLength: Number(text('keyLength')),
    iterations: Number(text('iterations')),
  };
  try {
    const { name, key, hasTag } = keyOf(recipe, secret, bytes('salt'));
    const encrypted = bytes('encryptedPassword');
    const end = encrypted.length - (hasTag ? TAG_BITS / 8 : 0);
    const cipher = createDecipheriv(name as CipherGCMTypes, key, bytes('initializationVector'));
    if (hasTag) cipher.setAuthTag(encrypted.subarray(end));
    const clear = Buffer.concat([cipher.update(encrypted.subarray(0, end)), cipher.final()]);
    const password = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(clear);
    return String(password.length) === text('passwordLength') ? password : undefined;
  } catch {
    // A wrong secret or corrupt data causes a padding, tag or UTF-8 error.
    return undefined;
  }
}

function keyOf(recipe: Recipe, secret: string, salt: Buffer): { name: string; key: Buffer; hasTag: boolean } {
  const { keyFactoryAlgorithm, cipherAlgorithm, keyLength, iterations } = recipe;
  const refuse = (key: string, value: unknown, choices: string): never => {
    const name = `password.encoder.${key}`;
    throw new ConfigError(`${name} is ${value}, which is not supported: use ${choices}`, name);
  };
  const digest =
    /^PBKDF2WithHmac(SHA(?:1|224|256|384|512))$/i.exec(keyFactoryAlgorithm)?.[1] ??
    refuse('keyfactory.algorithm', keyFactoryAlgorithm, 'PBKDF2WithHmacSHA512');
  const mode =
    MODES.get(cipherAlgorithm.toUpperCase()) ??
    refuse('cipher.algorithm', cipherAlgorithm, 'AES/CBC/PKCS5Padding or AES/GCM/NoPadding');
  if (![128, 192, 256].includes(keyLength)) refuse('key.length', keyLength, '128, 192 or 256');
  if (!(iterations <= MAX_ITERATIONS)) refuse('iterations', iterations, `at most ${MAX_ITERATIONS}`);
  const key = pbkdf2Sync(secret, salt, iterations, keyLength / 8, digest);
  return { name: `aes-${keyLength}-${mode}`, key, hasTag: mode === 'gcm' };
}
