import type { SslOptions } from '../../security/tls/ssl-options.ts';

/** The REST API of a Kafka Connect worker. */
export interface ConnectAddress {
  /** Such as `http://127.0.0.1:8083`, without credentials. */
  readonly connectUrl?: string | undefined;
  /** Basic or bearer authentication at `connectUrl`. */
  readonly connectAuth?:
    | { readonly username: string; readonly password: string }
    | { readonly token: string }
    | undefined;
  /** TLS options for an `https` URL. */
  readonly connectSsl?: SslOptions | undefined;
}

/** Throws if the address is invalid. The error quotes no value, which may be a secret. */
export function checkConnectAddress({ connectUrl: url, connectAuth: auth }: ConnectAddress): void {
  if (url !== undefined && !(/^https?:\/\/[^?#@]+$/i.test(url) && URL.canParse(url)))
    throw new Error('the Connect URL must have the form http(s)://host[:port][/path], without credentials');
  if (auth !== undefined && 'token' in auth && !/^[ -~]+$/.test(auth.token))
    throw new Error('the Connect token must consist of printable ASCII');
}
