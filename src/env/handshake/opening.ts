import type { Connection } from '../net.ts';
import type { Timers } from '../timers.ts';
import type { TlsAcceptOptions } from '../tls.ts';
import type { Role } from './certificates.ts';
import { closedEarly, speaksNoTls, timedOut } from './failures.ts';
import { ALERT, plainAlert, RECORD } from './records.ts';

/** A connection that can be looked into before it is started. */
export interface Peekable extends Connection {
  /** The first byte that comes, which stays to be read. Undefined when the connection closes without any. */
  firstByte(): Promise<number | undefined>;
}

/** What `handshake` comes to, or a timeout, for which the connection is destroyed. */
export function inTime<T>(
  timers: Timers,
  connection: Connection,
  { peer, timeoutMs }: { readonly peer: Role; readonly timeoutMs: number },
  handshake: Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const giveUp = (): void => {
      reject(timedOut(peer, timeoutMs));
      connection.destroy();
    };
    const timer = timers.after(timeoutMs, giveUp, { inBackground: true });
    handshake.finally(() => timer.cancel()).then(resolve, reject);
  });
}

/**
 * Spends nothing on a client before its first byte, which tells a handshake from all else: as the start of a length it would
 * announce 352 MiB. Nothing more is waited for, since a four-letter word is shorter than the head of a record.
 */
export async function acceptByFirstByte(
  connection: Peekable,
  { allowsPlain, turn }: TlsAcceptOptions,
  handshake: () => Promise<Connection>,
): Promise<Connection> {
  const first = await connection.firstByte();
  if (first === undefined) throw closedEarly('client', true);
  if (first === RECORD.handshake) return turn === undefined ? handshake() : turn().then(handshake);
  if (allowsPlain === true) return connection;
  // The answer of the JDK, by which clients such as librdkafka know what they have met.
  connection.start({ data: () => undefined, copies: true, close: () => undefined });
  connection.write([plainAlert(ALERT.internalError)]);
  connection.end();
  throw speaksNoTls('client');
}
