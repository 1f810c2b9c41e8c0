import { ConfigError } from '../../../base/config-keys/config-error.ts';
import type { Env } from '../../../env/env.ts';
import { type TlsContext, TlsError, type TlsSettings, tlsContext } from '../../../env/tls.ts';
import { type Certificates, checkRenewal } from '../../../security/tls/certificate-validity.ts';
import { withJdkSettings } from '../../../security/tls/jdk-settings.ts';
import { withJvmTrustStore } from '../../../security/tls/store-settings.ts';
import { StoreWatcher, stampOfFiles } from '../../../security/tls/store-watcher.ts';
import { zooKeeperTlsSettings } from '../../../security/tls/zookeeper-settings.ts';
import type { PortTlsConfig } from '../config/security-config.ts';

export interface TlsStoresOptions {
  readonly prefix: 'ssl.' | 'ssl.quorum.';
  readonly properties: ReadonlyMap<string, string>;
  readonly given: PortTlsConfig | undefined;
  /** The setting that requires TLS; undefined if only the trust store is needed. */
  readonly askedBy: string | undefined;
  /** JVM flags, for ports that verify peers and fall back on the JVM's trust store. */
  readonly systemProperties?: ReadonlyMap<string, string> | undefined;
}

interface Loaded extends Certificates {
  readonly context: TlsContext;
}

const FILES = [
  'keyStore.location',
  'keyStore.passwordPath',
  'trustStore.location',
  'trustStore.passwordPath',
];
/** The default ciphers of X509Util 3.9.5, in its order. */
const DEFAULT_CIPHERS = [
  ...[
    '128_GCM_SHA256',
    '256_GCM_SHA384',
    '128_CBC_SHA256',
    '128_CBC_SHA',
    '256_CBC_SHA384',
    '256_CBC_SHA',
  ].flatMap((cipher) => ['ECDSA', 'RSA'].map((key) => `TLS_ECDHE_${key}_WITH_AES_${cipher}`)),
  'TLS_AES_256_GCM_SHA384',
  'TLS_AES_128_GCM_SHA256',
  'TLS_CHACHA20_POLY1305_SHA256',
];

/** The key store and trust store of the client or quorum ports, as of their last successful load. */
export class TlsStores {
  private readonly env: Env;
  private readonly options: TlsStoresOptions;
  private loaded: Loaded;
  private readonly stamp: string;
  private watcher: StoreWatcher | undefined;

  private constructor(env: Env, options: TlsStoresOptions, stamp: string, loaded: Loaded) {
    this.env = env;
    this.options = options;
    this.stamp = stamp;
    this.loaded = loaded;
  }

  /** Rejects with ConfigError. */
  static async load(env: Env, options: TlsStoresOptions): Promise<TlsStores> {
    return new TlsStores(env, options, await stampOf(env, options), await read(env, options));
  }

  get context(): TlsContext {
    return this.loaded.context;
  }

  /** Undefined if Node's CAs are used. */
  get trusted(): readonly string[] | undefined {
    return this.loaded.trusted;
  }

  get certificates(): Certificates {
    return this.loaded;
  }

  /** Starts polling the files, and reloads changed ones for later handshakes. */
  watch(): void {
    const { env, options } = this;
    if (!FILES.some((word) => options.properties.has(options.prefix + word))) return;
    const stores = {
      fields: { keys: `${options.prefix}*` },
      stamp: () => stampOf(env, options),
      reload: () => this.reload(),
    };
    this.watcher = new StoreWatcher(env, stores, this.stamp);
  }

  close(): void {
    this.watcher?.close();
  }

  private async reload(): Promise<boolean> {
    const next = await read(this.env, this.options);
    checkRenewal(this.loaded, next, this.env.clock.nowMs());
    this.loaded = next;
    return true;
  }
}

function stampOf({ disk }: Env, { prefix, properties }: TlsStoresOptions): Promise<string> {
  const paths = FILES.flatMap((word) => properties.get(prefix + word) || []);
  return stampOfFiles(disk, paths);
}

async function read(env: Env, options: TlsStoresOptions): Promise<Loaded> {
  const { prefix, properties, given, askedBy, systemProperties } = options;
  const stored = await zooKeeperTlsSettings(env, (name) => properties.get(name), { side: 'server', prefix });
  const isForClients = prefix === 'ssl.';
  // On client ports, ClientX509Util of 3.9.5 treats `protocol` as the only version rather than the highest.
  const isNewestAlone =
    isForClients && properties.get('ssl.protocol') === 'TLSv1.3' && !properties.get('ssl.enabledProtocols');
  const configured: TlsSettings = {
    identity: given?.identity ?? stored.identity,
    // X509AuthenticationProvider trusts no certificate without a trust store.
    trusted: given?.trusted ?? stored.trusted ?? (isForClients ? [] : undefined),
    trustStore: given?.trusted ? undefined : (stored.trustStore ?? `${prefix}trustStore.location is not set`),
    versions: given?.versions ?? (isNewestAlone ? ['TLSv1.3'] : stored.versions),
    ciphers: given?.ciphers ?? stored.ciphers ?? DEFAULT_CIPHERS,
  };
  const flag = (name: string): string | undefined => systemProperties?.get(name);
  const settings = await withJdkSettings(
    env,
    await withJvmTrustStore(env, configured, flag, 'clients'),
    'server',
    flag,
  );
  if (settings.identity === undefined && askedBy !== undefined) {
    throw new ConfigError(`${askedBy} needs a key and its certificate: add ${prefix}keyStore.location`);
  }
  try {
    return { context: tlsContext(env, settings), identity: settings.identity, trusted: settings.trusted };
  } catch (error) {
    if (!(error instanceof TlsError)) throw error;
    const file = given?.identity === undefined && properties.get(`${prefix}keyStore.location`);
    throw new ConfigError(
      `${prefix}*: ${error.message}${file ? ` (${prefix}keyStore.location=${file})` : ''}`,
    );
  }
}
