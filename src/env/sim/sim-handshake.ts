import type { Role } from '../handshake/certificates.ts';
import { alerted, closedEarly, speaksNoTls } from '../handshake/failures.ts';
import { PLAIN_ALERT_BYTES, plainAlert, RECORD } from '../handshake/records.ts';
import type { Prelude, Relay } from '../handshake/relay.ts';
import type { Connection, TlsSession } from '../net.ts';
import type { TlsError } from '../tls.ts';

/** One message of a simulated handshake. A client lists its options, and a server sends only its choice. */
export interface Flight {
  readonly versions?: readonly string[];
  readonly ciphers?: readonly string[];
  /** DER in Base64. */
  readonly chain?: readonly string[];
  readonly asksForCertificate?: boolean;
}

/** Why one side aborts the handshake, and the alert that it sends. */
export interface Objection {
  readonly error: TlsError;
  readonly alert?: number;
}

type Step = (flight: Flight) => Objection | undefined;

/** Type and version as in a TLS record, then the length of the JSON body. */
const HEAD_BYTES = 7;
const MAX_FLIGHT_BYTES = 256 * 1024;

/**
 * One side of a simulated handshake. It exchanges flights and alerts, then hands the stream to the
 * connection's handler.
 */
export class SimHandshake implements Prelude {
  readonly outcome: Promise<Connection>;
  private readonly relay: Relay;
  private readonly peer: Role;
  private resolve: (connection: Connection) => void = () => undefined;
  private reject: (error: TlsError) => void = () => undefined;
  private next: Step | undefined;
  private unread: Buffer = Buffer.alloc(0);
  private isSilent = true;
  private hasFailed = false;

  constructor(relay: Relay, peer: Role) {
    this.relay = relay;
    this.peer = peer;
    this.outcome = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
  }

  send(flight: Flight): void {
    const body = Buffer.from(JSON.stringify(flight));
    const head = Buffer.of(RECORD.handshake, 3, 3, 0, 0, 0, 0);
    head.writeUInt32BE(body.length, 3);
    this.relay.write([head, body]);
  }

  /**
   * Passes the next flight to `step`. If a step expects no further flight, the remaining bytes go to the
   * handler.
   */
  expect(step: Step): void {
    this.next = step;
  }

  succeed(session: TlsSession): void {
    this.relay.tls = session;
    this.resolve(this.relay);
  }

  private fail({ error, alert }: Objection): void {
    this.hasFailed = true;
    this.reject(error);
    if (alert === undefined) {
      this.relay.destroy(error);
    } else {
      this.relay.write([plainAlert(alert)]);
      this.relay.end();
    }
  }

  data(bytes: Buffer): Buffer | undefined {
    if (this.hasFailed) return undefined;
    this.unread = Buffer.concat([this.unread, bytes]);
    while (this.next !== undefined) {
      const step = this.next;
      const flight = this.takeFlight();
      if (flight === undefined) return undefined;
      this.next = undefined;
      const objection = step(flight);
      if (objection !== undefined) this.fail(objection);
    }
    return this.hasFailed ? undefined : this.unread;
  }

  close(error?: Error): void {
    this.reject(closedEarly(this.peer, this.isSilent, error));
  }

  /** Returns undefined if no complete flight has arrived. Any other data fails the handshake. */
  private takeFlight(): Flight | undefined {
    const { unread, peer } = this;
    if (unread.length < HEAD_BYTES) return undefined;
    if (unread[0] === RECORD.alert) {
      this.fail({ error: alerted(peer, unread.readUInt8(PLAIN_ALERT_BYTES - 1), this.isSilent) });
      return undefined;
    }
    const end = HEAD_BYTES + unread.readUInt32BE(3);
    const isFlight = unread[0] === RECORD.handshake && end <= MAX_FLIGHT_BYTES;
    if (isFlight && unread.length < end) return undefined;
    const flight = isFlight ? parseFlight(unread.toString('utf8', HEAD_BYTES, end)) : undefined;
    if (flight === undefined) this.fail({ error: speaksNoTls(peer) });
    this.unread = unread.subarray(end);
    this.isSilent = false;
    return flight;
  }
}

function parseFlight(text: string): Flight | undefined {
  try {
    const flight: Flight = JSON.parse(text);
    const lists = [flight.versions ?? [], flight.ciphers ?? [], flight.chain ?? []];
    return lists.every((list) => list.every((entry) => typeof entry === 'string')) ? flight : undefined;
  } catch {
    return undefined;
  }
}
