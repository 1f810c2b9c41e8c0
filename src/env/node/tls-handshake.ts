import { createCipheriv, X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import {
  badCertificate,
  faultOfChain,
  faultOfUnverifiedChain,
  MAX_CHAIN_LENGTH,
  type Role,
} from '../handshake/certificates.ts';
import type { CheckedSettings } from '../handshake/checked-settings.ts';
import { closedEarly, noCertificate, withTrustStore } from '../handshake/failures.ts';
import { alertOnCertificate, FATAL, PLAIN_ALERT_BYTES, plainAlert, RECORD } from '../handshake/records.ts';
import { Relay } from '../handshake/relay.ts';
import type { Connection, TlsSession, TlsVersion } from '../net.ts';
import { TlsError } from '../tls.ts';
import { nodeTimers } from './node-timers.ts';
import { destroyAfter, LINGER_MS } from './socket-connection.ts';
import { StreamTlsConnection, TlsConnection } from './tls-connection.ts';
import { isOfSignature, isOfVerification, onTlsError, reasonOf, translate } from './tls-errors.ts';
import { secretIn, TAG_BYTES, trafficKeys } from './tls-key-schedule.ts';
import { ConnectionStream, type TlsTransport, transportOf } from './tls-transport.ts';

/**
 * Builds the alert with which a server rejects a client certificate. Node has no API for this and always
 * completes the handshake. A client that is just disconnected retries forever, while an alert shows that it
 * was rejected.
 *
 * When Node emits `secure`, OpenSSL's response to the client's last message has not been sent yet, and this
 * record replaces it. In TLS 1.2, that response would have enabled encryption, so the alert is plaintext. In
 * TLS 1.3, the alert is the first record under the server's traffic secret, and its nonce is unique as long
 * as no OpenSSL output follows.
 */
class Refusal {
  private readonly socket: TLSSocket;
  private secret: Buffer | undefined;
  private readonly onKeylog = (line: Buffer): void => {
    this.secret ??= secretIn(line, 'SERVER_TRAFFIC_SECRET_0');
  };

  /** Must be created before the handshake of `socket` starts. */
  constructor(socket: TLSSocket) {
    this.socket = socket;
    socket.on('keylog', this.onKeylog);
  }

  /** Returns undefined if the record cannot be built. */
  record(alert: number): Buffer | undefined {
    if (this.socket.getProtocol() !== 'TLSv1.3') return plainAlert(alert);
    // Before the secrets exist, Node may return no cipher, despite its type definitions.
    if (this.secret === undefined) return undefined;
    const keys = trafficKeys(this.socket.getCipher().standardName, this.secret);
    if (keys === undefined) return undefined;
    const content = Buffer.of(FATAL, alert, RECORD.alert);
    const head = Buffer.of(RECORD.data, 3, 3, 0, content.length + TAG_BYTES);
    const { key, nonce } = keys;
    const options = { authTagLength: TAG_BYTES };
    const cipher =
      keys.cipher === 'chacha20-poly1305'
        ? createCipheriv(keys.cipher, key, nonce, options)
        : createCipheriv(keys.cipher, key, nonce, options);
    cipher.setAAD(head, { plaintextLength: content.length });
    return Buffer.concat([head, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
  }

  forget(): void {
    this.socket.off('keylog', this.onKeylog);
    this.secret?.fill(0);
    this.secret = undefined;
  }
}

/**
 * OpenSSL errors for certificate chains that Java may accept. OpenSSL reports only a chain's last error, so the
 * whole chain must be verified again.
 */
const STRICTER_THAN_JAVA = [
  /^certificate signature failure/, // OpenSSL tries only the first CA with the issuer's name.
  /^self.signed certificate/, // A certificate has the subject of its CA.
  /certificate purpose/, // OpenSSL rejects anyExtendedKeyUsage, and applies the extended key usage of CAs.
  /(digest algorithm|key) too weak/, // SHA-1, and RSA keys of 1024 bits at security level 2.
];

/** The behavior that differs between the client and server sides of a handshake. */
export interface Side {
  readonly peer: Role;
  /** Whether the peer is asked for a certificate. */
  readonly asks: boolean;
  open(stream: TlsTransport['stream']): TLSSocket;
  /**
   * Returns the reason to reject a peer, if any. The peer has proved that it owns the first of
   * `certificates`.
   */
  faultOf(socket: TLSSocket, certificates: readonly Buffer[]): TlsError | undefined;
}

/** The socket is returned only after the peer is verified, so no byte from a rejected peer is delivered. */
export function runHandshake(connection: Connection, side: Side): Promise<Connection> {
  const { peer } = side;
  return new Promise((resolve, reject) => {
    const carrier = transportOf(connection);
    if (carrier.stream.destroyed) throw closedEarly(peer, false);
    const socket = open(side, carrier, connection);
    const refusal = peer === 'client' && side.asks ? new Refusal(socket) : undefined;
    let isSettled = false;

    const fail = (cause?: Error): void => {
      if (isSettled) return;
      isSettled = true;
      refusal?.forget();
      reject(failureOf(socket, peer, carrier.bytesRead, cause));
      socket.destroy();
    };
    ignoreSignatureError(socket);
    onTlsError(socket, fail);
    socket.on('end', () => fail()).on('close', () => fail());

    socket.once(peer === 'client' ? 'secure' : 'secureConnect', () => {
      if (isSettled || socket.destroyed) return;
      isSettled = true;
      const { certificates, fault } = verifyPeer(side, socket);
      if (fault === undefined) {
        resolve(established(carrier, socket, connection, peer, sessionOf(socket, certificates)));
      } else {
        rejectPeer(socket, carrier, refusal?.record(alertOnCertificate(certificates.length > 0)));
        reject(fault);
      }
      refusal?.forget();
    });
  });
}

function established(
  carrier: TlsTransport,
  ...parts: ConstructorParameters<typeof TlsConnection>
): Connection {
  if (!(carrier instanceof ConnectionStream)) return new TlsConnection(...parts);
  const secure = new StreamTlsConnection(carrier, ...parts);
  return Object.assign(new Relay(secure, nodeTimers), { tls: secure.tls });
}

/** The part of Node's handle that a `TLSSocket` does not expose. */
interface Handle {
  onerror?(error: Error): void;
  /** Only to be called with a peer certificate: Node crashes if no cipher has been chosen. */
  verifyError?(): Error | null;
}

function handleOf(socket: TLSSocket): Handle | undefined {
  return (Reflect.get(socket, 'ssl') as Handle | null | undefined) ?? undefined;
}

/**
 * When a certificate's signature does not match the issuer that OpenSSL has tried, OpenSSL records that in its verdict and
 * continues, but leaves an error in its queue. If the rest of the handshake has not arrived yet, Node finds that error and
 * destroys the socket. This lets the handshake finish, so that the chain is validated like any other. After a fatal error
 * OpenSSL never finishes it.
 */
function ignoreSignatureError(socket: TLSSocket): void {
  const handle = handleOf(socket);
  const onerror = handle?.onerror;
  if (handle === undefined || onerror === undefined) return;
  handle.onerror = (error) => {
    handle.onerror = onerror;
    // Such errors also come from a bad key in a ClientHello.
    const isInVerdict = isOfSignature(error) && hasReadableCertificate(socket) && handle.verifyError?.();
    if (!isInVerdict) onerror.call(handle, error);
  };
}

function hasReadableCertificate(socket: TLSSocket): boolean {
  try {
    return certificatesOf(socket).length > 0;
  } catch {
    return false;
  }
}

function open(side: Side, carrier: TlsTransport, connection: Connection): TLSSocket {
  try {
    const socket = side.open(carrier.stream);
    socket.allowHalfOpen = false;
    return socket;
  } catch (cause) {
    connection.destroy();
    throw unusable(cause);
  }
}

export function unusable(cause: unknown): TlsError {
  const reason = reasonOf(cause);
  const remedy = remedyForWeakness(reason);
  const problem =
    remedy === undefined
      ? `the TLS settings cannot be used: ${reason}`
      : `the key store is rejected (${reason}): ${remedy}`;
  return new TlsError('settings', problem, { cause });
}

/** `reason` is OpenSSL's reason text. Both cases are listed in docs/reference/compatibility.md. */
function remedyForWeakness(reason: string): string | undefined {
  if (/(md|digest algorithm) too weak/.test(reason)) {
    return 'a certificate in the chain is signed with SHA-1 or MD5; reissue it with SHA-256';
  }
  if (/key too (small|weak)/.test(reason)) {
    return 'a key in the chain is too short; reissue its certificate with an RSA key of at least 2048 bits, or an EC key';
  }
  return undefined;
}

function failureOf(socket: TLSSocket, peer: Role, bytesRead: number, cause: Error | undefined): TlsError {
  // Node verified the certificate itself, using the user's options.
  if (cause !== undefined && (socket.authorizationError || isOfVerification(cause))) {
    return new TlsError('certificate', `the ${peer}'s certificate is rejected: ${cause.message}`, { cause });
  }
  const known = cause && translate(cause, peer, bytesRead <= PLAIN_ALERT_BYTES);
  return known ?? closedEarly(peer, bytesRead === 0, cause);
}

function rejectPeer(socket: TLSSocket, carrier: TlsTransport, alert: Buffer | undefined): void {
  if (alert === undefined) {
    socket.destroy();
    return;
  }
  carrier.endWith(alert);
  // Closing with unread bytes would reset the connection and might discard the alert.
  socket.on('end', () => socket.destroy()).resume();
  destroyAfter(socket, LINGER_MS);
}

function verifyPeer(side: Side, socket: TLSSocket): { certificates: Buffer[]; fault: TlsError | undefined } {
  try {
    const certificates = side.asks ? certificatesOf(socket) : [];
    return { certificates, fault: side.faultOf(socket, certificates) };
  } catch (cause) {
    // These bytes come from an untrusted peer, and Node throws on some certificates that OpenSSL accepts.
    const message = `the ${side.peer}'s certificate cannot be read (${reasonOf(cause)}): reissue it`;
    return { certificates: [], fault: new TlsError('certificate', message, { cause }) };
  }
}

function sessionOf(socket: TLSSocket, certificates: readonly Buffer[]): TlsSession {
  return {
    version: socket.getProtocol() as TlsVersion,
    cipher: socket.getCipher().standardName,
    certificates,
  };
}

function certificatesOf(socket: TLSSocket): Buffer[] {
  const certificates: Buffer[] = [];
  // Without a certificate this is an empty object, and a root is its own issuer.
  let next: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true);
  while (next?.raw !== undefined && certificates.length < MAX_CHAIN_LENGTH) {
    certificates.push(next.raw);
    next = next.issuerCertificate === next ? undefined : next.issuerCertificate;
  }
  return certificates;
}

/** Accepts a chain that OpenSSL accepts, or that leads to one of `trusted` by Java's rules where OpenSSL is stricter. */
export function faultOfTrust(
  socket: TLSSocket,
  peer: Role,
  certificates: readonly Buffer[],
  { trusted = [], trustStore }: Partial<CheckedSettings>,
): TlsError | undefined {
  const [first, ...others] = certificates;
  if (first === undefined) return noCertificate(peer);
  return withTrustStore(faultOfVerdict(socket, peer, [first, ...others], trusted), trustStore);
}

function faultOfVerdict(
  socket: TLSSocket,
  peer: Role,
  [first, ...others]: readonly [Buffer, ...Buffer[]],
  trusted: readonly X509Certificate[],
): TlsError | undefined {
  // `authorized` is only set on the sockets of a `tls.Server`.
  const verdict = handleOf(socket)?.verifyError?.();
  if (verdict === null) return undefined;
  const own = new X509Certificate(first);
  // Validating the chain here instead would skip the checks that only OpenSSL makes, such as that of a CRL.
  if (verdict === undefined)
    return badCertificate(peer, own, 'cannot be verified by this runtime: use a supported version of Node');
  const signers = others.map((der) => new X509Certificate(der));
  const reason = verdict.message;
  if (trusted.length > 0 && STRICTER_THAN_JAVA.some((pattern) => pattern.test(reason))) {
    return faultOfUnverifiedChain(peer, [own, ...signers], trusted, Date.now());
  }
  // Node's CAs cannot be listed. If OpenSSL built a path to one, it is the last certificate.
  const isAnchored = trusted.length === 0 && !/issuer|self.signed|first certificate/.test(reason);
  const anchors = isAnchored ? [signers.at(-1) ?? own] : trusted;
  return (
    faultOfChain(peer, [own, ...signers], anchors, Date.now()) ??
    badCertificate(peer, own, `is rejected (${reason}): ${remedyForWeakness(reason) ?? 'reissue it'}`)
  );
}
