import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { badCertificate, faultOfChain, LONGEST_CHAIN, type Role } from '../handshake/certificates.ts';
import { closedEarly, noCertificate } from '../handshake/failures.ts';
import { alertOnCertificate, PLAIN_ALERT_BYTES } from '../handshake/records.ts';
import type { Connection, TlsSession, TlsVersion } from '../net.ts';
import { TlsError } from '../tls.ts';
import { destroyAfter, LINGER_MS } from './socket-connection.ts';
import { type Carrier, carrierOf } from './tls-carrier.ts';
import { TlsConnection } from './tls-connection.ts';
import { isOfSignature, onTlsError, reasonOf, translate } from './tls-errors.ts';
import { Refusal } from './tls-refusal.ts';
import { remedyForChain, remedyForWeakness } from './tls-remedies.ts';

/** What differs between the two sides of a handshake. */
export interface Side {
  readonly peer: Role;
  /** Whether the peer is asked for a certificate. */
  readonly asks: boolean;
  open(stream: Carrier['stream']): TLSSocket;
  /** What speaks against a peer that has proved to own the first of `certificates`, if there is any. */
  faultOf(socket: TLSSocket, certificates: readonly Buffer[]): TlsError | undefined;
}

/** The socket is in nobody's hands until its peer has been judged, so no byte of one that is refused reaches anybody. */
export function shakeHands(connection: Connection, side: Side): Promise<Connection> {
  const { peer } = side;
  return new Promise((resolve, reject) => {
    const carrier = carrierOf(connection);
    if (carrier.stream.destroyed) throw closedEarly(peer, false);
    const socket = open(side, carrier, connection);
    const refusal = peer === 'client' && side.asks ? new Refusal(socket) : undefined;
    let isSettled = false;

    const fail = (cause?: Error): void => {
      if (isSettled) return;
      isSettled = true;
      const isJudged = cause !== undefined && isOfSignature(cause) && socket.getProtocol() !== null;
      const judged = isJudged ? judge(side, socket) : undefined;
      // Such errors also come of a bad key in a ClientHello, when no certificate can be missed yet.
      const fault = judged !== undefined && judged.certificates.length > 0 ? judged.fault : undefined;
      const alert = fault && refusal?.record(alertOnCertificate(true));
      if (alert !== undefined && !carrier.stream.destroyed) carrier.endWith(alert);
      refusal?.forget();
      reject(fault ?? failureOf(socket, peer, carrier.bytesRead, cause));
      socket.destroy();
    };
    onTlsError(socket, fail);
    socket.on('end', () => fail()).on('close', () => fail());

    socket.once(peer === 'client' ? 'secure' : 'secureConnect', () => {
      if (isSettled || socket.destroyed) return;
      isSettled = true;
      const { certificates, fault } = judge(side, socket);
      if (fault === undefined) {
        resolve(new TlsConnection(socket, connection, peer, sessionOf(socket, certificates)));
      } else {
        turnAway(socket, carrier, refusal?.record(alertOnCertificate(certificates.length > 0)));
        reject(fault);
      }
      refusal?.forget();
    });
  });
}

function open(side: Side, carrier: Carrier, connection: Connection): TLSSocket {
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
      ? `the settings of TLS cannot be used: ${reason}`
      : `the key store is rejected (${reason}): ${remedy}`;
  return new TlsError('settings', problem, { cause });
}

function failureOf(socket: TLSSocket, peer: Role, bytesRead: number, cause: Error | undefined): TlsError {
  // Where Node itself judges, by options of its own.
  if (cause !== undefined && socket.authorizationError) {
    return new TlsError('certificate', `the ${peer}'s certificate is not taken: ${cause.message}`, { cause });
  }
  const known = cause && translate(cause, peer, bytesRead <= PLAIN_ALERT_BYTES);
  return known ?? closedEarly(peer, bytesRead === 0, cause);
}

function turnAway(socket: TLSSocket, carrier: Carrier, alert: Buffer | undefined): void {
  if (alert === undefined) {
    socket.destroy();
    return;
  }
  carrier.endWith(alert);
  // To close with bytes unread would reset the connection, and the alert might be lost with it.
  socket.on('end', () => socket.destroy()).resume();
  destroyAfter(socket, LINGER_MS);
}

function judge(side: Side, socket: TLSSocket): { certificates: Buffer[]; fault: TlsError | undefined } {
  try {
    const certificates = side.asks ? certificatesOf(socket) : [];
    return { certificates, fault: side.faultOf(socket, certificates) };
  } catch (cause) {
    // Strangers make these bytes, and Node throws at some that OpenSSL has read.
    const message = `the ${side.peer}'s certificate cannot be read (${reasonOf(cause)}): have it made anew`;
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
  while (next?.raw !== undefined && certificates.length < LONGEST_CHAIN) {
    certificates.push(next.raw);
    next = next.issuerCertificate === next ? undefined : next.issuerCertificate;
  }
  return certificates;
}

/** OpenSSL's verdict on the peer's chain, in our words where we have some. Anything but its plain yes is a no. */
export function faultOfTrust(
  socket: TLSSocket,
  peer: Role,
  certificates: readonly Buffer[],
  trusted: readonly X509Certificate[] = [],
): TlsError | undefined {
  const [first, ...others] = certificates;
  if (first === undefined) return noCertificate(peer);
  // `authorized` is only set on the sockets of a `tls.Server`.
  const ssl = Reflect.get(socket, 'ssl') as { verifyError?(): Error | null } | null | undefined;
  const verdict = ssl?.verifyError?.();
  if (verdict === null) return undefined;
  const own = new X509Certificate(first);
  const signers = others.map((der) => new X509Certificate(der));
  // The system's certificates cannot be looked into: where OpenSSL has found its way to one, that is the last.
  const isAnchored =
    trusted.length === 0 && !/issuer|self.signed|first certificate/.test(verdict?.message ?? 'issuer');
  const anchors = isAnchored ? [signers.at(-1) ?? own] : trusted;
  const reason = verdict?.message ?? 'it could not be checked';
  return (
    faultOfChain(peer, [own, ...signers], anchors, Date.now()) ??
    badCertificate(peer, own, `is rejected (${reason}): ${remedyForChain(reason, peer)}`)
  );
}
