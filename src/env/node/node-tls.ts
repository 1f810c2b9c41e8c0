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

/** TLS using Node's OpenSSL. */
export const nodeTls: Tls = { context: (settings) => new NodeTlsContext(settings) };

class NodeTlsContext implements TlsContext {
  /** Loaded on demand, because importing it would slow the startup of programs that do not use TLS. */
  private readonly tls = createRequire(import.meta.url)('node:tls') as typeof NodeTls;
  private readonly settings: CheckedSettings;
  private readonly nodeOptions: NodeTls.ConnectionOptions | undefined;
  private readonly secureContext: NodeTls.SecureContext;

  constructor(settings: TlsSettings) {
    this.settings = checkSettings(settings);
    // In Node, an undefined option overrides its default, and some throw.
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
    // `rejectUnauthorized` would only make OpenSSL reject a client without a certificate, with a different
    // alert than the JDK.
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
  // Node rejects version limits if its options also set `secureProtocol`.
  const namesVersions =
    given.nodeOptions === undefined || given.versions !== undefined || ciphers !== undefined;
  return {
    ...(given.identity && { key: given.identity.key, cert: chain.join('') }),
    // The CA names are also sent in certificate requests, so that clients can choose a certificate.
    ...(trusted && { ca: trusted.map(String), allowPartialTrustChain: true }),
    ...(ciphers && { ciphers: ciphers.map(({ openSslName }) => openSslName).join(':') }),
    ...(namesVersions && { minVersion: versions.at(-1), maxVersion: versions[0] }),
    honorCipherOrder: true,
    dhparam: 'auto',
    // Node has no session cache, so disabling tickets prevents resumption: every connection presents its
    // certificate.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
    sessionIdContext: 'streamkeeper',
  };
}
