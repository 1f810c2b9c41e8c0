import type { SchemeName } from '../../pipeline/auth-schemes.ts';
import type { SecurityConfig } from './security-config.ts';

const PROVIDERS: ReadonlyMap<string, SchemeName> = new Map(
  (['Digest', 'Ensemble', 'IP', 'Key', 'SASL', 'X509'] as const).map((name) => [
    `org.apache.zookeeper.server.auth.${name}AuthenticationProvider`,
    name.toLowerCase() as SchemeName,
  ]),
);

const STORE_WORDS = ['location', 'password', 'passwordPath', 'type'];

/** The valid suffixes of `ssl.` and `ssl.quorum.`. */
export const SSL_WORDS: readonly string[] = [
  ...['keyStore', 'trustStore'].flatMap((store) => STORE_WORDS.map((word) => `${store}.${word}`)),
  'allowReverseDnsLookup',
  'authProvider',
  'ciphersuites',
  'clientAuth',
  'clientHostnameVerification',
  'context.supplier.class',
  'crl',
  'enabledProtocols',
  'hostnameVerification',
  'ocsp',
  'protocol',
];

/**
 * Collects the security keys that come in families: `ssl.*`, `authProvider.N` and `superUser.N`. The last
 * value wins.
 */
export class SecurityLines {
  private readonly ssl = new Map<string, string>();
  private readonly providers = new Map<string, SchemeName | undefined>();
  private readonly superUsers = new Map<string, string>();

  /** Returns false for other keys. The text passed to `warn` is appended to the key. */
  add(key: string, value: string, warn: (why: string) => void): boolean {
    if (key.startsWith('ssl.') && SSL_WORDS.includes(key.replace(/^ssl\.(quorum\.)?/, ''))) {
      this.ssl.set(key, value);
    } else if (key.startsWith('authProvider.')) {
      this.providers.set(key, PROVIDERS.get(value));
      if (!PROVIDERS.has(value)) {
        warn(
          "is not one of Apache's built-in providers, and Java classes cannot be loaded: no client can authenticate with its scheme " +
            'or access the nodes that it protects',
        );
      }
    } else if (key === 'superUser' || key.startsWith('superUser.')) {
      this.superUsers.set(key, value);
    } else if (key === 'requireClientAuthScheme') {
      warn('has no effect, here or in Apache ZooKeeper: write sessionRequireClientSASLAuth=true');
    } else {
      return false;
    }
    return true;
  }

  get options(): SecurityConfig {
    const authSchemes = [...this.providers.values()].filter((scheme) => scheme !== undefined);
    return {
      ...(this.ssl.size > 0 && { sslProperties: this.ssl }),
      ...(authSchemes.length > 0 && { authSchemes }),
      ...(this.superUsers.size > 0 && { saslSuperUsers: [...this.superUsers.values()] }),
    };
  }
}
