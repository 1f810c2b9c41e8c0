import { ByteReader } from '../../../base/byte-reader.ts';
import { ByteWriter } from '../../../base/byte-writer.ts';
import { Fifo } from '../../../base/fifo.ts';
import { hex } from '../../../base/hex.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { otherProtocolHint } from '../../../base/other-protocol.ts';
import { isTlsAlert } from '../../../base/tls-alert.ts';
import type { Env } from '../../../env/env.ts';
import type { Connection } from '../../../env/net.ts';
import type { Timer } from '../../../env/timers.ts';
import { TlsError } from '../../../env/tls.ts';
import { NO_BYTES, type SaslClient } from '../../../security/sasl/common/exchange.ts';
import { type Handshake, readConnectResponse } from '../../../wire/zookeeper/connect.ts';
import { ErrorCode } from '../../../wire/zookeeper/errors.ts';
import { FrameAssembler } from '../../../wire/zookeeper/frame-assembler.ts';
import { OpCode, SpecialXid } from '../../../wire/zookeeper/op-codes.ts';
import {
  ConnectRequest,
  type ConnectResponse,
  GetSASLRequest,
  ReplyHeader,
  RequestHeader,
  SetSASLResponse,
} from '../../../wire/zookeeper/protocol.ts';
import type { ServerAddress } from './connect-string.ts';
import type { ZooKeeperSecurity } from './security.ts';

const NOTIFICATION = SpecialXid.notification;

/** Why a connection failed before it had a session, in cases that the user may be able to fix. */
export interface HandshakeFailure {
  readonly text: string;
  /** Whether a retry with this server will fail in the same way. */
  readonly isLasting: boolean;
}

/** Events that a connection reports to its session. */
export interface SessionConnectionHandler {
  /** The server has responded to the connect request. Always the first event. */
  connectResponse(response: ConnectResponse): void;
  /** The connect response has arrived and authentication is complete, so requests may be sent. */
  established(response: ConnectResponse): void;
  /** Authentication failed. No events follow. */
  refused(reason: string): void;
  nextXid(): number;
  /** A reply or a notification arrived. `body` is positioned after the header. */
  reply(header: ReplyHeader, body: ByteReader): void;
  /** The connection is closed. No events follow. */
  lost(reason: string, problem: HandshakeFailure | undefined): void;
}

interface Login {
  readonly steps: SaslClient;
  readonly response: ConnectResponse;
  /** Xid of the SASL request in flight. */
  readonly xid: number;
}

/** Idle timeouts of a connection. */
export interface IdleLimits {
  /** A ping is sent after this long without sending anything. */
  pingMs: number;
  /** The connection is closed after this long without receiving anything. */
  silenceMs: number;
}

/**
 * One connection of a session to one server. Handles the handshake, framing, pings and the read timeout.
 *
 *     connecting --connected, with TLS if configured--> connect request sent
 *     connect request sent --response, then SASL if configured--> established
 *     any state  --failure, read timeout, drop()--> lost
 */
export class SessionConnection {
  readonly server: ServerAddress;
  private readonly env: Env;
  private readonly handler: SessionConnectionHandler;
  private readonly frames: FrameAssembler;
  private connection: Connection | undefined;
  private readonly security: ZooKeeperSecurity;
  private readonly lastZxidSeen: number;
  private isInHandshake = false;
  private hasConnectResponse = false;
  /** Set while SASL authentication is in progress. */
  private login: Login | undefined;
  /** Frames that were received but not yet handled. */
  private backlog: Buffer[] = [];
  /** Whether the backlog is scheduled for a later turn. */
  private isDeferred = false;
  private hasReceived = false;
  private isOver = false;
  private limits: IdleLimits | undefined;
  private timer: Timer;
  private leaps: Timer | undefined;
  private lastSentMs = 0;
  private lastReceivedMs = 0;
  /** Send time of each request in flight. */
  private readonly inFlightSentMs = new Fifo<number>();
  private confirmedMs = 0;

  constructor(
    env: Env,
    server: ServerAddress,
    handler: SessionConnectionHandler,
    options: {
      greeting: ConnectRequest;
      timeoutMs: number;
      maxFrameBytes: number;
      security: ZooKeeperSecurity;
    },
  ) {
    this.env = env;
    this.server = server;
    this.handler = handler;
    this.security = options.security;
    this.lastZxidSeen = options.greeting.lastZxidSeen;
    this.frames = new FrameAssembler(options.maxFrameBytes, checkResponseLength);
    // The network's timeout starts first, because its error tells a slow name server from a silent host.
    env.net.connect({ ...server, timeoutMs: options.timeoutMs, isAnyAddress: true }).then(
      (connection) => this.secure(connection, options),
      (error: Error) => this.lose(error.message),
    );
    this.timer = env.timers.after(options.timeoutMs, () => {
      const reason = `${this.name} did not respond within ${options.timeoutMs} ms`;
      this.lose(
        reason,
        this.isInHandshake ? { text: `${reason} in the TLS handshake`, isLasting: false } : undefined,
      );
    });
  }

  get name(): string {
    return `${this.server.host}:${this.server.port}`;
  }

  /**
   * Send time of a recent request that has a response: the server saw this client at or after that time.
   * Delayed responses and notifications do not prove anything more recent.
   */
  get confirmedAtMs(): number {
    return this.confirmedMs;
  }

  /** Starts the ping and read timeouts once the session timeout is negotiated. */
  startIdleTimer(limits: IdleLimits): void {
    this.limits = limits;
    this.timer.cancel();
    this.leaps ??= this.env.timers.onLeap?.('signs', () => this.ping());
    this.tick();
  }

  /** Sends a request and returns its size. `writeBody` writes the bytes after the header. */
  send(header: RequestHeader, writeBody?: (writer: ByteWriter) => void): number {
    const writer = new ByteWriter();
    // Placeholder for the length, which is filled in at the end.
    writer.int32(0);
    RequestHeader.write(writer, header);
    writeBody?.(writer);
    const bytes = writer.length - 4;
    this.sendFrame(writer);
    return bytes;
  }

  /** Closes the connection without reporting an event. */
  drop(): void {
    this.isOver = true;
    this.timer.cancel();
    this.leaps?.cancel();
    this.connection?.destroy();
  }

  /** Sends a frame that starts with a placeholder for its length. */
  private sendFrame(writer: ByteWriter): void {
    const chunks = writer.chunks();
    chunks[0]?.writeInt32BE(writer.length - 4, 0);
    this.lastSentMs = this.env.clock.monotonicMs();
    this.inFlightSentMs.push(this.lastSentMs);
    this.connection?.write(chunks);
  }

  private secure(
    plain: Connection,
    { greeting, timeoutMs }: { greeting: ConnectRequest; timeoutMs: number },
  ): void {
    const { shakeHands } = this.security;
    if (shakeHands === undefined || this.isOver) {
      this.greet(plain, greeting);
      return;
    }
    this.connection = plain;
    this.isInHandshake = true;
    shakeHands(plain, { host: this.server.host, timeoutMs }).then(
      (connection) => this.greet(connection, greeting),
      (error: Error) => this.closed(error),
    );
  }

  private closed(error: Error | undefined): void {
    const reason = error?.message ?? `${this.name} closed the connection`;
    this.lose(reason, this.hasConnectResponse ? undefined : this.failureOf(error));
  }

  private failureOf(error: Error | undefined): HandshakeFailure {
    if (error instanceof TlsError) {
      const isLasting = error.kind !== 'closed' && error.kind !== 'timeout';
      const hint = isLasting ? '' : ' (is this its secureClientPort?)';
      return { text: `TLS handshake with ${this.name} failed: ${error.message}${hint}`, isLasting };
    }
    const wish = this.security.shakeHands === undefined ? 'TLS' : 'another certificate';
    const text = `${this.name} closed the connection without a response (it may not be serving, or may require ${wish})`;
    if (this.lastZxidSeen === 0) return { text, isLasting: false };
    const hint = `If it serves other clients, it may have lost data: it refuses this client until it has zxid ${hex(this.lastZxidSeen)}`;
    return { text: `${text}. ${hint}`, isLasting: false };
  }

  private greet(connection: Connection, greeting: ConnectRequest): void {
    this.isInHandshake = false;
    if (this.isOver) {
      connection.destroy();
      return;
    }
    this.connection = connection;
    connection.start({
      data: (bytes) => this.receive(bytes),
      close: (error) => this.closed(error),
    });
    const writer = new ByteWriter();
    writer.int32(0);
    ConnectRequest.write(writer, greeting);
    this.sendFrame(writer);
  }

  private receive(bytes: Buffer): void {
    if (this.isOver) return;
    this.lastReceivedMs = this.env.clock.monotonicMs();
    const isFirst = !this.hasReceived;
    this.hasReceived = true;
    if (isFirst && this.security.shakeHands === undefined && isTlsAlert(bytes)) {
      const text = `${this.name} requires TLS (ssl, zookeeper.client.secure, zookeeper.ssl.client.enable)`;
      this.lose(text, { text, isLasting: true });
      return;
    }
    try {
      this.backlog.push(...this.frames.read(bytes));
      if (!this.isDeferred) this.takeFrames();
    } catch (error) {
      this.loseMalformed(error);
    }
  }

  /**
   * Handles received frames. A notification that follows a reply is deferred to a later turn, so that code
   * awaiting the reply runs before the watch that the same request set.
   */
  private takeFrames(): void {
    const frames = this.backlog;
    this.backlog = [];
    let replies = 0;
    for (const [index, frame] of frames.entries()) {
      if (this.isOver) return;
      const isNotification =
        this.hasConnectResponse && frame.length >= 4 && frame.readInt32BE(0) === NOTIFICATION;
      if (isNotification && replies > 0) {
        this.backlog = frames.slice(index);
        this.isDeferred = true;
        this.env.timers.soon(() => this.takeDeferred());
        return;
      }
      if (!isNotification) replies += 1;
      this.receiveFrame(new ByteReader(frame));
    }
  }

  private takeDeferred(): void {
    this.isDeferred = false;
    try {
      this.takeFrames();
    } catch (error) {
      this.loseMalformed(error);
    }
  }

  private loseMalformed(error: unknown): void {
    if (!(error instanceof MalformedError)) throw error;
    const reason = `${this.name} sent a malformed packet: ${error.message}`;
    const text = `${reason} (it may require TLS, or not be a ZooKeeper client port)`;
    this.lose(reason, this.hasConnectResponse ? undefined : { text, isLasting: false });
  }

  private receiveFrame(reader: ByteReader): void {
    if (this.login !== undefined) {
      this.receiveLogin(this.login, reader);
      return;
    }
    if (this.hasConnectResponse) {
      const header = ReplyHeader.read(reader);
      if (header.xid !== NOTIFICATION) this.countResponse();
      if (header.xid !== SpecialXid.ping) this.handler.reply(header, reader);
      return;
    }
    const { record }: Handshake<ConnectResponse> = readConnectResponse(reader);
    this.hasConnectResponse = true;
    this.countResponse();
    this.handler.connectResponse(record);
    if (this.isOver) return;
    const steps = this.security.logIn?.();
    if (steps === undefined) this.handler.established(record);
    else this.stepLogin(steps, record, NO_BYTES);
  }

  private stepLogin(steps: SaslClient, response: ConnectResponse, challenge: Buffer): void {
    const step = steps.step(challenge);
    this.login = undefined;
    if (step.kind === 'done') this.handler.established(response);
    else if (step.kind === 'failed') this.refuse(step.reason);
    else {
      const xid = this.handler.nextXid();
      this.login = { steps, response, xid };
      this.send({ xid, type: OpCode.sasl }, (writer) => GetSASLRequest.write(writer, { token: step.bytes }));
    }
  }

  private receiveLogin({ steps, response, xid }: Login, reader: ByteReader): void {
    const header = ReplyHeader.read(reader);
    if (header.xid !== xid)
      throw new MalformedError(`unexpected response to request ${header.xid} during SASL authentication`);
    // SASL requests do not refresh the session on the server, so they do not advance `confirmedAtMs`.
    this.inFlightSentMs.shift();
    if (header.err !== ErrorCode.OK) {
      this.refuse('it does not accept this user name and password');
      return;
    }
    const { token } = SetSASLResponse.read(reader);
    if (token !== null) this.stepLogin(steps, response, token);
    else
      this.refuse('it has no SASL (no JAAS section Server), or does not accept this user name and password');
  }

  private refuse(why: string): void {
    this.drop();
    this.handler.refused(`SASL authentication failed at ${this.name}: ${why}`);
  }

  /**
   * Every request gets one response, so the request of the n-th response was sent no earlier than the n-th
   * request.
   */
  private countResponse(): void {
    this.confirmedMs = this.inFlightSentMs.shift() ?? this.confirmedMs;
  }

  private ping(): void {
    this.send({ xid: SpecialXid.ping, type: OpCode.ping });
  }

  /** Sends a ping or closes the connection if either is due, and schedules the next check. */
  private tick(): void {
    const limits = this.limits;
    if (limits === undefined || this.isOver) return;
    const nowMs = this.env.clock.monotonicMs();
    const silentMs = nowMs - this.lastReceivedMs;
    if (silentMs >= limits.silenceMs) {
      this.lose(`received nothing from ${this.name} for ${Math.round(silentMs)} ms`);
      return;
    }
    if (nowMs - this.lastSentMs >= limits.pingMs) this.ping();
    const nextMs = Math.min(this.lastSentMs + limits.pingMs, this.lastReceivedMs + limits.silenceMs) - nowMs;
    // Round up: an early check would do nothing and be rescheduled immediately.
    this.timer = this.env.timers.after(Math.max(1, Math.ceil(nextMs)), () => this.tick());
  }

  private lose(reason: string, problem?: HandshakeFailure): void {
    if (this.isOver) return;
    this.drop();
    this.handler.lost(reason, problem);
  }
}

function checkResponseLength(length: number, maxBytes: number): number {
  if (length >= 0 && length <= maxBytes) return length;
  throw new MalformedError(
    `invalid frame length ${length}: at most ${maxBytes} bytes are accepted${otherProtocolHint(length)}`,
  );
}
