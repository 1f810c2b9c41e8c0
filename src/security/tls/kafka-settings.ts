/**
 * Kafka's `ssl.*` settings, validated and interpreted like `DefaultSslEngineFactory` 3.9. Cheap to import.
 */
import type { Env } from '../../env/env.ts';
import type { TlsIdentity, TlsSettings } from '../../env/tls.ts';
import type { KeyManager, TlsSide } from './choose-key.ts';
import {
  importStoreReaders,
  isPem,
  listOf,
  loadIdentity,
  loadTrust,
  type Setting,
  type SettingSource,
  type StoreSettings,
  settingError,
  settingOf,
  type Trust,
  withConfigErrors,
} from './store-settings.ts';
import { versionsOf, versionsOfContext } from './versions.ts';

export interface KafkaTlsOptions {
  readonly side: TlsSide;
  /**
   * For errors: maps a key such as `ssl.keystore.type` to the name that the user wrote, for example with a
   * listener prefix.
   */
  readonly nameOf?: ((name: string) => string) | undefined;
}

type Settings = (name: string) => Setting;

const TRUST_KEYS = ['ssl.truststore.location', 'ssl.truststore.certificates'];

/** Java classes cannot be loaded, so only these built-in names are accepted. */
const BUILT_IN: Readonly<Record<string, readonly string[]>> = {
  'ssl.engine.factory.class': ['org.apache.kafka.common.security.ssl.DefaultSslEngineFactory'],
  'ssl.provider': ['SunJSSE'],
  'ssl.keymanager.algorithm': ['SunX509', 'PKIX', 'NewSunX509'],
  'ssl.trustmanager.algorithm': ['PKIX', 'SunX509', 'SunPKIX', 'X509', 'X.509'],
};

/**
 * Reads keys such as `ssl.keystore.location` from `source`, with Kafka's defaults for missing ones. Throws
 * `ConfigError`.
 */
export async function kafkaTlsSettings(
  env: Pick<Env, 'disk' | 'clock'>,
  source: SettingSource,
  { side, nameOf = (name) => name }: KafkaTlsOptions,
): Promise<TlsSettings> {
  const get: Settings = (name) => settingOf(nameOf(name), source(name));
  for (const [name, known] of Object.entries(BUILT_IN)) {
    const { value } = get(name);
    if (value === undefined || known.some((word) => word.toLowerCase() === value.toLowerCase())) continue;
    throw settingError(get(name), `is ${value}, which is not supported: remove it`);
  }
  const protocol = get('ssl.protocol');
  versionsOfContext(protocol);
  const ciphers = listOf(get('ssl.cipher.suites'));
  // In Java, `ssl.protocol` takes effect only through a client's default cipher suites.
  const isCapped = side === 'client' && ciphers === undefined;
  const versions = versionsOf(get('ssl.enabled.protocols'), isCapped ? protocol : undefined);
  const isPkix = (get('ssl.keymanager.algorithm').value ?? 'SunX509').toLowerCase() !== 'sunx509';
  const manager: KeyManager = isPkix ? { name: 'PKIX', nowMs: env.clock.nowMs(), side } : { name: 'SunX509' };
  const hasPassword = typeof source('ssl.keystore.password') === 'string';
  const identity = await identityOf(env, get, manager, side, hasPassword);
  const trust = await trustOf(env, get);
  // An empty value is probably an unset template variable. Treating it as no store would trust all system
  // CAs.
  const empty =
    side === 'server' && trust.trusted === undefined && TRUST_KEYS.find((name) => source(name) === '');
  if (empty) throw settingError(get(empty), "is empty: set it, or remove it to trust Node's CAs");
  return { identity, versions, ciphers, ...trust };
}

function storeOf(get: Settings, store: 'keystore' | 'truststore'): StoreSettings {
  return {
    location: get(`ssl.${store}.location`),
    type: get(`ssl.${store}.type`),
    password: get(`ssl.${store}.password`),
    keyPassword: get('ssl.key.password'),
  };
}

function needs(given: Setting, needed: Setting): void {
  if (given.value === undefined || needed.value !== undefined) return;
  throw settingError(given, `is set, but ${needed.name} is not: set both or neither`);
}

/** Checks common to key and trust stores. */
function checkStore({ location, type, password, keyPassword }: StoreSettings, inline: Setting): void {
  if (inline.value === undefined && location.value === undefined) {
    needs(password, location);
    return;
  }
  if (inline.value !== undefined && !isPem(type))
    throw settingError(inline, `is PEM: set ${type.name} to PEM`);
  if (inline.value !== undefined && location.value !== undefined) {
    throw settingError(inline, `and ${location.name} are both set: remove one`);
  }
  if (isPem(type) && password.value !== undefined) {
    throw settingError(
      password,
      `cannot be used with PEM: remove it (for an encrypted key, set ${keyPassword.name})`,
    );
  }
}

async function identityOf(
  { disk }: Pick<Env, 'disk'>,
  get: Settings,
  manager: KeyManager,
  side: TlsSide,
  hasPassword: boolean,
): Promise<TlsIdentity | undefined> {
  const store = storeOf(get, 'keystore');
  const [key, chain] = [get('ssl.keystore.key'), get('ssl.keystore.certificate.chain')];
  needs(key, chain);
  needs(chain, key);
  checkStore(store, key);
  if (key.value !== undefined) {
    const { readPemIdentity, readPemKey } = await importStoreReaders();
    const opened = withConfigErrors(store, key, () => readPemKey(key.value ?? '', store.keyPassword.value));
    return withConfigErrors(store, chain, () => readPemIdentity(opened, chain.value ?? ''));
  }
  if (store.location.value === undefined) return undefined;
  // An empty password counts as set.
  if (!isPem(store.type) && !hasPassword) {
    throw settingError(
      store.location,
      `is set: set ${store.password.name} too, or ${store.type.name} to PEM`,
    );
  }
  return loadIdentity(disk, store, manager, side);
}

async function trustOf({ disk }: Pick<Env, 'disk'>, get: Settings): Promise<Trust> {
  const store = storeOf(get, 'truststore');
  const inline = get('ssl.truststore.certificates');
  checkStore(store, inline);
  if (inline.value !== undefined) {
    const { readPemCertificates } = await importStoreReaders();
    const trusted = withConfigErrors(store, inline, () => readPemCertificates(inline.value ?? ''));
    return { trusted, trustStore: inline.name };
  }
  return store.location.value === undefined ? { trusted: undefined } : loadTrust(disk, store, true);
}
