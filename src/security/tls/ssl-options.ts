import type { TlsContext } from '../../env/tls.ts';

/**
 * Options for Node's `tls.connect`; options not listed here also work. Keys and certificates are PEM
 * contents, not paths.
 */
export interface SslOptions {
  /** The CAs to trust instead of the system's. */
  ca?: string | Buffer | (string | Buffer)[] | undefined;
  /** The client certificate, followed by its issuers, for servers that request one. */
  cert?: string | Buffer | undefined;
  key?: string | Buffer | undefined;
  /** A PKCS12 store, instead of `cert` and `key`. */
  pfx?: Buffer | undefined;
  /** The passphrase of `key` or `pfx`. */
  passphrase?: string | undefined;
  /** The name that server certificates must have, if it differs from the host name used to connect. */
  servername?: string | undefined;
  /** If false, any certificate is accepted, so anyone can impersonate a server. */
  rejectUnauthorized?: boolean | undefined;
  checkServerIdentity?: ((host: string, certificate: object) => Error | undefined) | undefined;
  minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  maxVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  /** OpenSSL cipher names, separated by colons. */
  ciphers?: string | undefined;
}

/** For options that were read from files, the context that follows changes of those files. */
export const reloadingContexts: WeakMap<SslOptions, TlsContext> = new WeakMap();

/** Detects mistakes that Node ignores, after which the handshake would fail with a misleading error. */
export function mistakeInSsl(ssl: true | SslOptions): string | undefined {
  if (ssl === true) return undefined;
  if (typeof ssl !== 'object') return `ssl is a ${typeof ssl}: pass true, or { ca, cert, key }`;
  for (const name of ['ca', 'cert', 'key'] as const) {
    const isText = (one: unknown) => typeof one === 'string' || Buffer.isBuffer(one);
    if ([ssl[name]].flat().some((one) => isText(one) && !String(one).includes('-----BEGIN '))) {
      return `ssl.${name} is not PEM: pass the contents of the file, not its path`;
    }
  }
  const isHalf = (ssl.cert === undefined) !== (ssl.key === undefined);
  return isHalf ? 'ssl has only one of cert and key: pass both or neither' : undefined;
}
