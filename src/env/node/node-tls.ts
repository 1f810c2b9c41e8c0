import { constants, X509Certificate } from 'node:crypto';
import { createRequire } from 'node:module';
import type * as NodeTls from 'node:tls';
import { type CheckedSettings, checkSettings } from '../handshake/checked-settings.ts';
import { noIdentity } from '../handshake/failures.ts';
import { faultOfHost, serverNameOf } from '../handshake/host-check.ts';
import { acceptByFirstByte, inTime } from '../handshake/opening.ts';
import { Relay } from '../handshake/relay.ts';
import type { Connection } from '../net.ts';
import type { Tls, TlsAcceptOptions, TlsConnectOptions, TlsContext, TlsProbe, TlsSettings } from '../tls.ts';
import { NodeConnection } from './node-connection.ts';
import { nodeTimers } from './node-timers.ts';
import { probeHandshake } from './tls-certificate-request.ts';
import { faultOfTrust, type Side, shakeHands, unusable } from './tls-handshake.ts';

/** TLS by the OpenSSL that is in Node. */
export const nodeTls: Tls = { context: (settings) => new NodeTlsContext(settings) };

class NodeTlsContext implements TlsContext {
  /** Not imported: loading it would slow the start of every program that has no use for it. */
  private readonly tls = createRequire(import.meta.url)('node:tls') as typeof NodeTls;
  private readonly settings: CheckedSettings;
  private readonly nodeOptions: NodeTls.ConnectionOptions | undefined;
  private readonly secureContext: NodeTls.SecureContext;

  constructor(settings: TlsSettings) {
    this.settings = checkSettings(settings);
    // Node lets an option that is undefined replace its default, and throws at some.
    this.nodeOptions =
      settings.nodeOptions &&
      Object.fromEntries(Object.entries(settings.nodeOptions).filter(([, value]) => value !== undefined));
    const options = { ...contextOptions(settings, this.settings), ...this.nodeOptions };
    try {
      this.secureContext = this.nodeOptions?.secureContext ?? this.tls.createSecureContext(options);
    } catch (cause) {
      throw unusable(cause);
    }
  }

  accept(connection: Connection, options: TlsAcceptOptions): Promise<Connection> {
    const peekable = NodeConnection.isUnwrapped(connection) ? connection : new Relay(connection, nodeTimers);
    const handshake = acceptByFirstByte(peekable, options, () => {
      if (this.settings.chain.length > 0) return shakeHands(peekable, this.asServer(options));
      peekable.destroy();
      throw noIdentity();
    });
    return inTime(nodeTimers, peekable, { peer: 'client', timeoutMs: options.timeoutMs }, handshake);
  }

  connect(connection: Connection, options: TlsConnectOptions): Promise<Connection> {
    const handshake = shakeHands(connection, this.asClient(options));
    return inTime(nodeTimers, connection, { peer: 'server', timeoutMs: options.timeoutMs }, handshake);
  }

  probe(connection: Connection, options: TlsConnectOptions): Promise<TlsProbe> {
    const handshake = probeHandshake(connection, this.asClient(options));
    return inTime(nodeTimers, connection, { peer: 'server', timeoutMs: options.timeoutMs }, handshake);
  }

  private asServer({ clientAuth }: TlsAcceptOptions): Side {
    const { secureContext } = this;
    const asks = clientAuth !== 'none';
    const needs = asks && clientAuth !== 'want';
    // `rejectUnauthorized` would only have OpenSSL refuse a client without a certificate, by another alert than the JDK's.
    const options = { isServer: true, secureContext, requestCert: asks, rejectUnauthorized: false };
    // Node's options may have other CAs or revocation lists, which only OpenSSL evaluates.
    const trust = this.nodeOptions === undefined ? this.settings : {};
    return {
      peer: 'client',
      asks,
      open: (stream) => new this.tls.TLSSocket(stream, options),
      faultOf: (socket, certificates) =>
        needs || certificates.length > 0 ? faultOfTrust(socket, 'client', certificates, trust) : undefined,
    };
  }

  private asClient({ host, address, verifies }: TlsConnectOptions): Side {
    const { secureContext, nodeOptions } = this;
    const servername = serverNameOf(host);
    const options = {
      host,
      ...(servername === undefined ? {} : { servername }),
      ...(nodeOptions ?? { rejectUnauthorized: false, checkServerIdentity: () => undefined }),
      secureContext,
    };
    return {
      peer: 'server',
      asks: true,
      open: (socket) => this.tls.connect({ ...options, socket }),
      faultOf: (socket, certificates) => {
        if (nodeOptions !== undefined || verifies === 'nothing') return undefined;
        const fault = faultOfTrust(socket, 'server', certificates, this.settings);
        const [own] = certificates;
        if (fault !== undefined || own === undefined || verifies === 'chain') return fault;
        return faultOfHost(new X509Certificate(own), host, address);
      },
    };
  }
}

function contextOptions(given: TlsSettings, checked: CheckedSettings): NodeTls.SecureContextOptions {
  const { chain, trusted, versions, ciphers } = checked;
  // Node refuses these beside a `secureProtocol` of its own options.
  const namesVersions =
    given.nodeOptions === undefined || given.versions !== undefined || ciphers !== undefined;
  return {
    ...(given.identity && { key: given.identity.key, cert: chain.join('') }),
    // Their names also go to clients that are asked for a certificate, for them to choose by.
    ...(trusted && { ca: trusted.map(String), allowPartialTrustChain: true }),
    ...(ciphers && { ciphers: ciphers.map(({ openSslName }) => openSslName).join(':') }),
    ...(namesVersions && { minVersion: versions.at(-1), maxVersion: versions[0] }),
    honorCipherOrder: true,
    dhparam: 'auto',
    // Without tickets no session is resumed, for Node keeps none: every connection shows its certificate anew.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
    sessionIdContext: 'streamkeeper',
  };
}
