export type ServedVersion = 'TLSv1.2' | 'TLSv1.3';

export interface Cipher {
  /** The IANA name. */
  readonly name: string;
  readonly openSslName: string;
  readonly version: ServedVersion;
  /** The server key type that the cipher requires. TLS 1.3 works with any. */
  readonly key?: 'ec' | 'rsa';
}

const OF_1_3 = ['TLS_AES_256_GCM_SHA384', 'TLS_AES_128_GCM_SHA256', 'TLS_CHACHA20_POLY1305_SHA256'];

/** A TLS 1.2 cipher name consists of the key exchange followed by the record protection. */
const EXCHANGES = [
  { name: 'ECDHE_ECDSA', openSsl: 'ECDHE-ECDSA-', key: 'ec' },
  { name: 'ECDHE_RSA', openSsl: 'ECDHE-RSA-', key: 'rsa' },
  { name: 'DHE_RSA', openSsl: 'DHE-RSA-', key: 'rsa' },
  { name: 'RSA', openSsl: '', key: 'rsa' },
] as const;

const PROTECTIONS = [
  { name: 'AES_256_GCM_SHA384', openSsl: 'AES256-GCM-SHA384', goesWith: /./ },
  { name: 'AES_128_GCM_SHA256', openSsl: 'AES128-GCM-SHA256', goesWith: /./ },
  { name: 'CHACHA20_POLY1305_SHA256', openSsl: 'CHACHA20-POLY1305', goesWith: /DHE/ },
  { name: 'AES_256_CBC_SHA384', openSsl: 'AES256-SHA384', goesWith: /^ECDHE/ },
  { name: 'AES_256_CBC_SHA256', openSsl: 'AES256-SHA256', goesWith: /^(?!ECDHE)/ },
  { name: 'AES_128_CBC_SHA256', openSsl: 'AES128-SHA256', goesWith: /./ },
  { name: 'AES_256_CBC_SHA', openSsl: 'AES256-SHA', goesWith: /./ },
  { name: 'AES_128_CBC_SHA', openSsl: 'AES128-SHA', goesWith: /./ },
];

/** The ciphers enabled in both JDK 17 and OpenSSL 3, strongest first. */
export function knownCiphers(): Cipher[] {
  const modern = OF_1_3.map((name): Cipher => ({ name, openSslName: name, version: 'TLSv1.3' }));
  const older = PROTECTIONS.flatMap((protection) =>
    EXCHANGES.filter(({ name }) => protection.goesWith.test(name)).map(
      ({ name, openSsl, key }): Cipher => ({
        name: `TLS_${name}_WITH_${protection.name}`,
        openSslName: openSsl + protection.openSsl,
        version: 'TLSv1.2',
        key,
      }),
    ),
  );
  return [...modern, ...older];
}
