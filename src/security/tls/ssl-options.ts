type Pem = string | Buffer;

/** The option `ssl` of the clients: these and all other options of Node's `tls.connect`. */
export interface SslOptions {
  /** The authorities that are believed, in the place of the system's. */
  ca?: Pem | Pem[] | undefined;
  /** The client's certificate, followed by those that sign it. */
  cert?: Pem | Pem[] | undefined;
  key?: Pem | Pem[] | undefined;
  /** Key and certificate as PKCS12. */
  pfx?: Buffer | undefined;
  /** Of `key` or `pfx`. */
  passphrase?: string | undefined;
  /** The name that the server's certificate has to have, where it is not that of the address. */
  servername?: string | undefined;
  /** With false any server is believed. */
  rejectUnauthorized?: boolean | undefined;
  [option: string]: unknown;
}
