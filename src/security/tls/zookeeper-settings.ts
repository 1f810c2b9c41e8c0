/** ZooKeeper's TLS settings, interpreted like `X509Util` 3.9. Cheap to import. */
import type { Disk } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import type { TlsSettings } from '../../env/tls.ts';
import { textOfFile } from '../../storage/text-file.ts';
import type { TlsSide } from './choose-key.ts';
import {
  listOf,
  loadIdentity,
  loadTrust,
  readNamedFile,
  type Setting,
  type SettingSource,
  type StoreSettings,
  settingError,
  settingOf,
} from './store-settings.ts';
import { versionsOf, versionsOfContext } from './versions.ts';

export interface ZooKeeperTlsOptions {
  readonly side: TlsSide;
  /** Such as `ssl.`, `ssl.quorum.` or `zookeeper.ssl.`. */
  readonly prefix: string;
  /**
   * A broker spells the keys after the prefix differently from ZooKeeper: `keystore.location`,
   * `enabled.protocols`.
   */
  readonly spelling?: 'zookeeper' | 'kafka' | undefined;
}

type Settings = (name: string) => Setting;

const KAFKA_WORDS: Readonly<Record<string, string>> = {
  enabledProtocols: 'enabled.protocols',
  ciphersuites: 'cipher.suites',
  crl: 'crl.enable',
  ocsp: 'ocsp.enable',
};

/** Reads full key names, including the prefix, from `source`. Throws `ConfigError`. */
export async function zooKeeperTlsSettings(
  { disk, clock }: Pick<Env, 'disk' | 'clock'>,
  source: SettingSource,
  { side, prefix, spelling }: ZooKeeperTlsOptions,
): Promise<TlsSettings> {
  const get: Settings = (word) => {
    const name =
      prefix + (spelling === 'kafka' ? (KAFKA_WORDS[word] ?? word.replace('Store', 'store')) : word);
    return settingOf(name, source(name));
  };
  refuseUnserved(get);
  const [protocol, enabled] = [get('protocol'), get('enabledProtocols')];
  versionsOfContext(protocol);
  const versions = versionsOf(enabled, listOf(enabled) === undefined ? protocol : undefined);
  const keys = await storeOf(disk, get, 'keyStore');
  const trust = await storeOf(disk, get, 'trustStore');
  return {
    identity: keys && (await loadIdentity(disk, keys, { name: 'PKIX', nowMs: clock.nowMs(), side }, side)),
    ...(trust ? await loadTrust(disk, trust, false) : { trusted: undefined }),
    versions,
    ciphers: listOf(get('ciphersuites')),
  };
}

/** Rejects unsupported settings, because ignoring them would admit peers that they should block. */
function refuseUnserved(get: Settings): void {
  for (const check of [get('crl'), get('ocsp')]) {
    if (check.value?.trim().toLowerCase() !== 'true') continue;
    throw settingError(check, 'is true, but certificate revocation checking is not supported: remove it');
  }
  const supplier = get('context.supplier.class');
  if (supplier.value !== undefined) {
    throw settingError(
      supplier,
      'names a Java class, which is not supported: configure a key store and a trust store',
    );
  }
}

async function storeOf(disk: Disk, get: Settings, store: string): Promise<StoreSettings | undefined> {
  const location = get(`${store}.location`);
  if (location.value === undefined) return undefined;
  const path = get(`${store}.passwordPath`);
  const password =
    path.value === undefined
      ? get(`${store}.password`)
      : settingOf(path.name, textOfFile(await readNamedFile(disk, path)).replace(/\r?\n$/, ''));
  return { location, type: typeOf(get(`${store}.type`), location.value), password, keyPassword: password };
}

function typeOf(type: Setting, path: string): Setting {
  if (type.value !== undefined) return type;
  const extension = /\.(jks|pem|p12|bcfks)$/i.exec(path)?.[1]?.toUpperCase();
  if (extension !== undefined) return { name: type.name, value: extension === 'P12' ? 'PKCS12' : extension };
  throw settingError(
    type,
    `is not set, and ${path} ends in none of .p12, .jks and .pem: set it to PKCS12, JKS or PEM`,
  );
}
