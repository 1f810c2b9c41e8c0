/** Options of Node's `tls.connect`; those that are not named here work too. Keys and certificates are PEM, not paths. */
export interface SslOptions {
  /** The authorities to trust, in the place of the system's. */
  ca?: string | Buffer | (string | Buffer)[] | undefined;
  /** For servers that ask for a certificate: this client's, followed by those that sign it. */
  cert?: string | Buffer | undefined;
  key?: string | Buffer | undefined;
  /** A PKCS12 store in the place of `cert` and `key`. */
  pfx?: Buffer | undefined;
  /** Of `key` or `pfx`. */
  passphrase?: string | undefined;
  /** The name that certificates must have, where it is not the one by which servers are reached. */
  servername?: string | undefined;
  /** With false any certificate is taken, and so anybody for a server. */
  rejectUnauthorized?: boolean | undefined;
  checkServerIdentity?: ((host: string, certificate: object) => Error | undefined) | undefined;
  minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  maxVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  /** By the names of OpenSSL, with colons between them. */
  ciphers?: string | undefined;
}

/** Node overlooks these mistakes, and the handshake fails for what seems another reason. */
export function mistakeInSsl(ssl: true | SslOptions): string | undefined {
  if (ssl === true) return undefined;
  if (typeof ssl !== 'object') return `ssl is a ${typeof ssl}: give true, or { ca, cert, key }`;
  for (const name of ['ca', 'cert', 'key'] as const) {
    const isText = (one: unknown) => typeof one === 'string' || Buffer.isBuffer(one);
    if ([ssl[name]].flat().some((one) => isText(one) && !String(one).includes('-----BEGIN '))) {
      return `ssl.${name} is not PEM: give what the file holds, not its path`;
    }
  }
  const isHalf = (ssl.cert === undefined) !== (ssl.key === undefined);
  return isHalf ? 'ssl has only one of cert and key: give both or neither' : undefined;
}
