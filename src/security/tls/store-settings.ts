/** Store settings shared by Kafka and ZooKeeper. The readers are loaded only when a store is configured. */
import { ConfigError } from '../../base/config-keys/config-error.ts';
import { lazyImport } from '../../base/lazy-import.ts';
import type { Disk } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import { openAsync, statAsync } from '../../env/off-thread.ts';
import type { TlsIdentity, TlsSettings } from '../../env/tls.ts';
import type { KeyManager, TlsSide } from './choose-key.ts';
import { StoreError } from './store.ts';

export const importStoreReaders = lazyImport(() => import('./read-stores.ts'));

/** Twenty times the size of a system's root CA bundle. */
const MAX_FILE_BYTES = 4 * 1024 * 1024;
const JVM_TRUST_STORE = 'javax.net.ssl.trustStore';

/** Returns the value of a setting by name. A list may be a comma-separated string. */
export type SettingSource = (name: string) => string | readonly string[] | boolean | null | undefined;

export interface Setting {
  /** The name as the user wrote it. */
  readonly name: string;
  /** Undefined if empty. */
  readonly value: string | undefined;
}

export interface StoreSettings {
  readonly location: Setting;
  readonly type: Setting;
  readonly password: Setting;
  readonly keyPassword: Setting;
}

export function settingOf(name: string, given: ReturnType<SettingSource>): Setting {
  return { name, value: String(given ?? '') || undefined };
}

export function listOf({ value }: Setting): string[] | undefined {
  const items = (value ?? '').split(',').map((item) => item.trim());
  return items.some(Boolean) ? items.filter(Boolean) : undefined;
}

export const settingError = ({ name }: Setting, problem: string): ConfigError =>
  new ConfigError(`${name} ${problem}`, name);

export function isPem(type: Setting): boolean {
  const name = (type.value ?? 'JKS').toUpperCase();
  if (name === 'PEM' || name === 'JKS' || name === 'PKCS12') return name === 'PEM';
  throw settingError(
    type,
    `is ${type.value}, which is not supported: use PKCS12, JKS or PEM (keytool -importkeystore converts stores)`,
  );
}

/** Matches what remains of `C:\kafka` in a properties file, where a backslash is an escape. */
const LOST_SLASH = /^[a-z]:[^/\\]/i;
const SLASHES = ', and write / or \\\\ for each \\ in a properties file';

export async function readNamedFile(disk: Disk, location: Setting): Promise<Buffer> {
  const path = location.value ?? '';
  const refusal = (problem: string): ConfigError => settingError(location, `names ${path}, which ${problem}`);
  try {
    const stat = await statAsync(disk, path);
    if (stat === undefined)
      throw refusal(`does not exist: correct the path${LOST_SLASH.test(path) ? SLASHES : ''}`);
    if (stat.kind !== 'file') throw refusal('is not a file: correct the path');
    if (stat.size > MAX_FILE_BYTES)
      throw refusal(`has more than ${MAX_FILE_BYTES} bytes: is it the right file?`);
    const file = await openAsync(disk, path, 'read');
    try {
      const bytes = Buffer.alloc(Math.min(file.size(), MAX_FILE_BYTES));
      return bytes.subarray(0, await file.readAsync(bytes, 0));
    } finally {
      file.close();
    }
  } catch (error) {
    const code = (error as { code?: unknown } | null)?.code;
    if (typeof code !== 'string') throw error;
    throw refusal(`cannot be read (${code}): check the path and its permissions`);
  }
}

/**
 * Runs a reader and converts its error to a ConfigError that names the setting. `source` is the store's
 * location or inline text.
 */
export function withConfigErrors<T>(store: StoreSettings, source: Setting, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const what = source === store.location ? `${source.name} names ${source.value}, which` : source.name;
    if (error.fault === 'content') throw new ConfigError(`${what} ${error.message}`, source.name);
    const { name } = store[error.fault];
    throw new ConfigError(`${what} ${error.message}: set ${name} to match`, name);
  }
}

export async function loadIdentity(
  disk: Disk,
  store: StoreSettings,
  manager: KeyManager,
  side: TlsSide,
): Promise<TlsIdentity | undefined> {
  const pem = isPem(store.type);
  const bytes = await readNamedFile(disk, store.location);
  const { readKeyStore, readPemIdentity, readPemKey } = await importStoreReaders();
  const [password = '', keyPassword] = [store.password.value, store.keyPassword.value];
  return withConfigErrors(store, store.location, () =>
    pem
      ? readPemIdentity(readPemKey(bytes, keyPassword), bytes)
      : readKeyStore(bytes, { password, keyPassword, manager, side }),
  );
}

export type Trust = Pick<TlsSettings, 'trusted' | 'trustStore'>;

export async function loadTrust(disk: Disk, store: StoreSettings, trustsOwn: boolean): Promise<Trust> {
  const pem = isPem(store.type);
  const bytes = await readNamedFile(disk, store.location);
  const { readPemCertificates, readTrustStore } = await importStoreReaders();
  const trusted = withConfigErrors(store, store.location, () =>
    pem ? readPemCertificates(bytes) : readTrustStore(bytes, { password: store.password.value, trustsOwn }),
  );
  return { trusted, trustStore: `${store.location.name}=${store.location.value}` };
}

/** The store of `-Djavax.net.ssl.trustStore`, which Java uses wherever no trust store is configured. */
export function jvmTrustStore(systemProperty: SettingSource): StoreSettings | undefined {
  const get = (suffix: string): Setting =>
    settingOf(`-D${JVM_TRUST_STORE}${suffix}`, systemProperty(JVM_TRUST_STORE + suffix));
  const [location, password] = [get(''), get('Password')];
  if (location.value === undefined) return undefined;
  return { location, type: get('Type'), password, keyPassword: password };
}

/** Other errors are reported when the file is read. */
async function isMissing(disk: Disk, { value = '' }: Setting): Promise<boolean> {
  const [result] = await Promise.allSettled([statAsync(disk, value)]);
  return result.status === 'fulfilled' && result.value === undefined;
}

/**
 * Settings without a trust store get the JVM's, if one is named. If that file is missing, TrustStoreManager
 * of JDK 17 trusts the public CAs. Here that applies only to verifying servers. For verifying clients it is a
 * `ConfigError`, because any public certificate would be accepted.
 */
export async function withJvmTrustStore(
  { disk, log }: Pick<Env, 'disk' | 'log'>,
  settings: TlsSettings,
  systemProperty: SettingSource,
  verifies: 'servers' | 'clients',
): Promise<TlsSettings> {
  const location = settings.trusted === undefined ? jvmTrustStore(systemProperty)?.location : undefined;
  if (location !== undefined && verifies === 'servers' && (await isMissing(disk, location))) {
    const { name, value } = location;
    log.warn(`${name} names ${value}, which does not exist, so Node's CAs are trusted: correct the path`);
    return settings;
  }
  const store = settings.trusted === undefined ? jvmTrustStore(systemProperty) : undefined;
  return store === undefined ? settings : { ...settings, ...(await loadTrust(disk, store, true)) };
}
