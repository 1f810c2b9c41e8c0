import { assert } from '../../../base/assert.ts';
import { ByteReader } from '../../../base/byte-reader.ts';
import { ByteWriter } from '../../../base/byte-writer.ts';
import { Fifo } from '../../../base/fifo.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { isTlsAlert } from '../../../base/tls-alert.ts';
import type { Env } from '../../../env/env.ts';
import type { Connection } from '../../../env/net.ts';
import type { Timer } from '../../../env/timers.ts';
import { TlsError } from '../../../env/tls.ts';
import { type Api, apis } from '../../../wire/kafka/apis.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { FrameSplitter, frame } from '../../../wire/kafka/frame.ts';
import { RequestHeader, ResponseHeader } from '../../../wire/kafka/headers.ts';
import { ApiVersionsRequest, ApiVersionsResponse } from '../../../wire/kafka/messages/18-api-versions.ts';
import type { Draft, Infer, Message } from '../../../wire/kafka/schema/index.ts';
import { CACHED_APIS, isFetch, LONG_RUNNING_APIS } from './api-kinds.ts';
import {
  apiVersionsRequestBody,
  type BrokerApiVersions,
  versionsIn,
  versionToRetry,
} from './api-versions.ts';
import { refusalOfTls } from './authentication-error.ts';
import type { BrokerSecurity } from './broker-security.ts';
import { encodingError } from './encoding-error.ts';
import { NetworkError, type NetworkErrorKind, OtherProtocolError } from './network-error.ts';
import { openSocket } from './open-socket.ts';
import { type Progress, suspectedMismatch } from './protocol-mismatch.ts';
import type { ObservedRequest, RequestObserver } from './request-observer.ts';
import { SaslSession } from './sasl-session.ts';

/** Apache's clients have no limit. Memory grows with the bytes received, not with the announced size. */
const DEFAULT_MAX_RESPONSE_BYTES = 512 * 1024 * 1024;
/** Maximum number of bytes preallocated for a response, whatever size it declares. */
const TRUSTED_RESPONSE_BYTES = 16 * 1024 * 1024;
const MAX_CORRELATION_ID = 0x7fff_ffff;

export interface BrokerConnectionOptions {
  readonly host: string;
  readonly port: number;
  readonly clientId: string | null;
  /** The connect timeout (`socket.connection.setup.timeout.ms`). */
  readonly connectTimeoutMs: number;
  /** The default response timeout (`request.timeout.ms`). */
  readonly requestTimeoutMs: number;
  /** A larger response closes the connection. */
  readonly maxResponseBytes?: number;
  /** The first correlation id, to continue from an earlier connection. Default 0. */
  readonly firstCorrelationId?: number;
  /** Called once when the connection is lost or closed. */
  readonly onClose?: (reason: NetworkError) => void;
  readonly observer?: RequestObserver | undefined;
  /** TLS and SASL. Default: plaintext without authentication. */
  readonly security?: BrokerSecurity | undefined;
  /** Whether a broker has responded to this client. A silent close is then no sign of a TLS port. */
  readonly isProtocolKnown?: boolean;
  /** Aborts a handshake or authentication in progress and closes the connection. */
  readonly signal?: AbortSignal | undefined;
}

/** The request and response schemas of an API. */
export interface ApiMessages<Q extends Message, R extends Message> {
  readonly request: Q;
  readonly response: R;
}

interface InFlight {
  readonly isAwaited: boolean;
  readonly correlationId: number;
  readonly api: Api;
  readonly version: number;
  deadlineMs: number;
  /** Wall-clock time; 0 if there is no observer. */
  readonly sentAtMs: number;
  /** Called with a reader positioned at the response body. */
  readonly answer: (body: ByteReader) => void;
  readonly fail: (error: NetworkError) => void;
}

/** A request that waits for SASL reauthentication. */
type Held = { readonly chunks: Buffer[] } & (
  | { readonly request: InFlight }
  /** A request without a response. */
  | { readonly request?: undefined; readonly taken: () => void; readonly fail: (error: NetworkError) => void }
);

/**
 * One connection to a broker. Requests are pipelined without limit, and responses arrive in the same order.
 * Any failure (a timeout, a malformed response, a closed socket) closes the connection and rejects all
 * requests in flight with a {@link NetworkError}. Reconnecting is up to the owner.
 *
 * When the SASL session is about to expire, the next request triggers reauthentication, and requests wait for
 * it.
 *
 * The connection keeps the process alive only while a foreground request is in flight.
 */
export class BrokerConnection {
  /**
   * The monotonic time until which the connection does not count as idle, because closing it would release
   * the locks of a share session.
   */
  neededUntilMs = 0;
  /** Whether a request has timed out, other than ApiVersions or Metadata. */
  hasStalled = false;
  readonly host: string;
  readonly port: number;
  private readonly env: Env;
  /** Private fields, so that `inspect` cannot reach the TLS keys behind these two. */
  readonly #options: BrokerConnectionOptions;
  readonly #connection: Connection;
  private readonly splitter: FrameSplitter;
  /** The requests in flight, in send order. */
  private readonly inFlight = new Fifo<InFlight>();
  /** Those of `inFlight` that a broker may delay on purpose. */
  private readonly longRunning: InFlight[] = [];
  /** The number of requests in flight that keep the process alive. */
  private awaited = 0;
  private nextCorrelationId: number;
  private reason: NetworkError | undefined;
  private timer: Timer | undefined;
  private timerAtMs = Number.POSITIVE_INFINITY;
  private sentMs: number;
  /**
   * The broker throttles this connection until then (KIP-219). That time does not count towards request
   * timeouts.
   */
  throttledUntilMs = Number.NEGATIVE_INFINITY;
  /** Callbacks that wait for the socket to drain. */
  private readonly drained: (() => void)[] = [];
  private session: SaslSession | undefined;
  /** The API versions fetched before authentication. */
  private versions: BrokerApiVersions | undefined;
  /** Set while authentication is in progress. */
  private login: { readonly timer: Timer; readonly fail: (error: NetworkError) => void } | undefined;
  private readonly held = new Fifo<Held>();
  /** What the broker has sent so far. Used to diagnose a lost connection. */
  private progress: Progress = 'nothing';
  private onServed: (() => void) | undefined;

  private constructor(env: Env, options: BrokerConnectionOptions, connection: Connection) {
    this.env = env;
    this.#options = options;
    this.host = options.host;
    this.port = options.port;
    this.#connection = connection;
    this.nextCorrelationId = options.firstCorrelationId ?? 0;
    this.splitter = new FrameSplitter(
      options.maxResponseBytes ?? DEFAULT_MAX_RESPONSE_BYTES,
      TRUSTED_RESPONSE_BYTES,
    );
    this.sentMs = env.clock.monotonicMs();
    connection.start({
      copies: true,
      data: (bytes) => this.receive(bytes),
      drain: () => this.notifyDrained(),
      close: (error) => this.lost(error),
    });
  }

  /**
   * Connects, with the TLS handshake and SASL authentication that `security` specifies. Rejects with a
   * {@link NetworkError}; an `AuthenticationError` means that a retry will not help.
   */
  static async connect(env: Env, options: BrokerConnectionOptions): Promise<BrokerConnection> {
    const { host, port, connectTimeoutMs: timeoutMs, security, signal } = options;
    const socket = await openSocket(env, { host, port, timeoutMs }, security?.tls, signal);
    const connection = new BrokerConnection(env, options, socket);
    signal?.addEventListener('abort', () => connection.close(), { once: true });
    if (signal?.aborted === true) connection.close();
    if (security?.login === undefined) return connection;
    try {
      const versions = await connection.apiVersions();
      const session = new SaslSession(env, security.login, security.renewsBeforeEndMs, {
        host,
        port,
        versions,
        ask: (request, response, version, body) =>
          connection.requestForLogin(request, response, version, body),
      });
      connection.versions = versions;
      connection.session = session;
      await new Promise<void>((resolve, reject) => connection.logIn(session, { resolve, reject }));
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  get isOpen(): boolean {
    return this.reason === undefined;
  }

  /** The correlation id of the next request. */
  get correlationId(): number {
    return this.nextCorrelationId;
  }

  /** The request whose response comes next. */
  get oldestRequest(): { readonly api: Api; readonly deadlineMs: number } | undefined {
    return this.inFlight.peek();
  }

  /** The number of requests that wait for a response. */
  get requestsInFlight(): number {
    return this.inFlight.length + this.held.length;
  }

  /**
   * Sends a request in exactly this version and resolves to its response. Rejects with a
   * {@link NetworkError}. Throws UnsupportedVersionError if the version cannot express the request.
   */
  request<Q extends Message, R extends Message>(
    messages: ApiMessages<Q, R>,
    version: number,
    body: Draft<Q>,
    options: { readonly timeoutMs?: number; readonly inBackground?: boolean } = {},
  ): Promise<Infer<R>> {
    return this.query(messages.request, version, body, {
      timeoutMs: options.timeoutMs,
      inBackground: options.inBackground,
      read: (reader) => messages.response.at(version).read(reader) as Infer<R>,
    });
  }

  /** Calls `action` at the next response, other than to ApiVersions or Metadata. */
  whenServed(action: () => void): void {
    this.onServed = action;
  }

  /** When the last request was sent, on the monotonic clock. */
  get lastSentMs(): number {
    return this.sentMs;
  }

  /**
   * Sends a request that has no response (Produce with acks=0). Under backpressure it returns a promise that
   * resolves when the socket drains or closes, and rejects if the request was never written.
   */
  send<Q extends Message>(request: Q, version: number, body: Draft<Q>): Promise<void> | undefined {
    if (this.reason !== undefined) throw this.reason;
    this.sentMs = this.env.clock.monotonicMs();
    const chunks = this.encode(apiOf(request), version, body);
    if (this.mustHold()) return new Promise((taken, fail) => this.hold({ chunks, taken, fail }));
    if (this.#connection.write(chunks)) return undefined;
    return new Promise((resolve) => this.drained.push(resolve));
  }

  /**
   * Requests the broker's API versions, with the highest ApiVersions version that it supports (KIP-511).
   * Rejects with a {@link NetworkError}.
   */
  async apiVersions(): Promise<BrokerApiVersions> {
    if (this.versions !== undefined) return this.versions;
    let version = Math.min(ApiVersionsRequest.versions.max, 4);
    for (;;) {
      const response = await this.requestVersions(version);
      const lower = versionToRetry(response, ApiVersionsRequest, version);
      if (lower === undefined) return versionsIn(response);
      version = lower;
    }
  }

  /** Closes the connection after flushing written data. Requests in flight reject. */
  close(): void {
    this.end('disconnected', 'the connection was closed');
  }

  private requestVersions(version: number): Promise<Infer<typeof ApiVersionsResponse>> {
    return this.query(ApiVersionsRequest, version, apiVersionsRequestBody(version), {
      timeoutMs: undefined,
      read(reader) {
        const start = reader.offset;
        const errorCode = reader.int16();
        reader.offset = start;
        // A broker rejects an unsupported version in the format of version 0.
        const readable = errorCode === ErrorCode.UNSUPPORTED_VERSION ? 0 : version;
        return ApiVersionsResponse.at(readable).read(reader);
      },
    });
  }

  private query<Q extends Message, A>(
    request: Q,
    version: number,
    body: Draft<Q>,
    how: {
      readonly timeoutMs: number | undefined;
      readonly inBackground?: boolean | undefined;
      readonly isOfLogin?: true;
      readonly read: (reader: ByteReader) => A;
    },
  ): Promise<A> {
    const api = apiOf(request);
    return new Promise((resolve, reject) => {
      if (this.reason !== undefined) {
        reject(this.reason);
        return;
      }
      const correlationId = this.nextCorrelationId;
      const chunks = this.encode(api, version, body);
      const nowMs = this.env.clock.monotonicMs();
      const startMs = Math.max(nowMs, this.throttledUntilMs);
      const deadlineMs =
        how.timeoutMs === undefined
          ? this.behindFetches(startMs + this.#options.requestTimeoutMs)
          : startMs + how.timeoutMs;
      this.sentMs = nowMs;
      const isAwaited = how.inBackground !== true;
      if (isAwaited && this.awaited++ === 0) this.#connection.holdProcess?.(true);
      const requested: InFlight = {
        isAwaited,
        correlationId,
        api,
        version,
        deadlineMs,
        sentAtMs: this.#options.observer === undefined ? 0 : this.env.clock.nowMs(),
        answer: (reader) => resolve(this.applyThrottle(how.read(reader))),
        fail: reject,
      };
      this.watch(deadlineMs);
      if (how.isOfLogin !== true && this.mustHold()) {
        this.hold({ chunks, request: requested });
        return;
      }
      this.addInFlight(requested);
      this.#connection.write(chunks);
      this.observeQueue();
    });
  }

  /**
   * A broker responds in order, so a request must not time out (and close the connection) while an earlier
   * fetch is still waiting.
   */
  private behindFetches(deadlineMs: number): number {
    let latestMs = deadlineMs;
    for (const { api, deadlineMs: fetchMs } of this.longRunning) {
      if (fetchMs > latestMs && isFetch(api.name)) latestMs = fetchMs;
    }
    return latestMs;
  }

  private requestForLogin<Q extends Message, R extends Message>(
    request: Q,
    response: R,
    version: number,
    body: Draft<Q>,
  ): Promise<Infer<R>> {
    return this.query(request, version, body, {
      // One timer covers the whole authentication.
      timeoutMs: Number.POSITIVE_INFINITY,
      inBackground: true,
      isOfLogin: true,
      read: (reader) => response.at(version).read(reader) as Infer<R>,
    });
  }

  /**
   * Authenticates, and closes the connection on failure. `first` receives the outcome of the initial
   * authentication.
   */
  private logIn(session: SaslSession, first?: { resolve(): void; reject(error: NetworkError): void }): void {
    if (this.reason !== undefined) {
      first?.reject(this.reason);
      return;
    }
    const { security, requestTimeoutMs } = this.#options;
    const timeoutMs = security?.loginTimeoutMs ?? requestTimeoutMs;
    const late = () => this.end('timed-out', `SASL authentication did not complete within ${timeoutMs} ms`);
    const mutedMs = Math.max(0, Math.ceil(this.throttledUntilMs - this.env.clock.monotonicMs()));
    this.login = {
      timer: this.env.timers.after(mutedMs + timeoutMs, late),
      fail: (error) => first?.reject(error),
    };
    session.logIn().then(
      () => {
        this.login?.timer.cancel();
        this.login = undefined;
        this.release(true);
        first?.resolve();
      },
      (error: NetworkError) => this.endWith(error),
    );
  }

  private mustHold(): boolean {
    const { session } = this;
    if (session === undefined) return false;
    if (this.login !== undefined || this.held.length > 0) return true;
    return this.env.clock.monotonicMs() >= session.renewAtMs || this.isKeptBeyond(session.renewAtMs);
  }

  private isKeptBeyond(timeMs: number): boolean {
    return this.longRunning.some(({ deadlineMs }) => deadlineMs > timeMs);
  }

  private addInFlight(request: InFlight): void {
    this.inFlight.push(request);
    if (LONG_RUNNING_APIS.has(request.api.name)) this.longRunning.push(request);
  }

  private hold(held: Held): void {
    this.held.push(held);
    this.release(false);
  }

  /** Sends the held requests that can go now, or starts the reauthentication that they wait for. */
  private release(isJustRenewed: boolean): void {
    const { session } = this;
    if (session === undefined || this.login !== undefined || this.held.length === 0) return;
    if (!isJustRenewed && this.env.clock.monotonicMs() >= session.renewAtMs) {
      if (this.inFlight.length === 0) this.logIn(session);
      return;
    }
    while (!this.isKeptBeyond(session.renewAtMs)) {
      const next = this.held.shift();
      if (next === undefined) break;
      if (next.request !== undefined) this.addInFlight(next.request);
      const hasRoom = this.#connection.write(next.chunks);
      if (next.request !== undefined) continue;
      if (hasRoom) next.taken();
      else this.drained.push(next.taken);
    }
    this.observeQueue();
  }

  private pendingRequests(): InFlight[] {
    return [...this.inFlight.toArray(), ...this.held.toArray().flatMap(({ request }) => request ?? [])];
  }

  /** Extends request deadlines by the throttle time, like `InFlightRequests.incrementThrottleTime`. */
  private applyThrottle<A>(answer: A): A {
    const { throttleTimeMs = 0 } = answer as { readonly throttleTimeMs?: number };
    if (throttleTimeMs <= 0) return answer;
    this.throttledUntilMs = Math.max(this.throttledUntilMs, this.env.clock.monotonicMs() + throttleTimeMs);
    for (const request of this.pendingRequests()) request.deadlineMs += throttleTimeMs;
    return answer;
  }

  /** Encodes the next request as a frame. */
  private encode(api: Api, version: number, body: unknown): Buffer[] {
    const writer = new ByteWriter();
    const correlationId = this.nextCorrelationId;
    const header = {
      requestApiKey: api.key,
      requestApiVersion: version,
      correlationId,
      clientId: this.#options.clientId,
    };
    try {
      RequestHeader.at(api.requestHeaderVersion(version)).write(writer, header);
      api.request.at(version).write(writer, body);
    } catch (error) {
      throw encodingError(api, error);
    }
    this.nextCorrelationId = correlationId === MAX_CORRELATION_ID ? 0 : correlationId + 1;
    return frame(writer.chunks());
  }

  private receive(bytes: Buffer): void {
    if (this.reason !== undefined) return;
    if (this.progress === 'nothing') {
      this.progress = isTlsAlert(bytes) ? 'alert' : 'bytes';
    }
    try {
      for (const answer of this.splitter.push(bytes)) {
        // An earlier response in the same chunk may have closed the connection.
        if (this.reason !== undefined) return;
        this.take(answer);
      }
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.end('malformed', error.message);
    }
  }

  private take(answer: Buffer): void {
    const reader = new ByteReader(answer);
    const request = this.inFlight.peek();
    if (request === undefined) throw new MalformedError('received a response with no request in flight');
    const { api, version, correlationId } = request;
    const header = ResponseHeader.at(api.responseHeaderVersion(version)).read(reader);
    if (header.correlationId !== correlationId) {
      throw new MalformedError(
        `received the response to request ${header.correlationId}, but expected the response to ${api.name} request ${correlationId}`,
      );
    }
    request.answer(reader);
    this.inFlight.shift();
    if (this.longRunning[0] === request) this.longRunning.shift();
    if (request.isAwaited && --this.awaited === 0) this.#connection.holdProcess?.(false);
    if (this.progress !== 'more') this.progress = api.request === ApiVersionsRequest ? 'versions' : 'more';
    if (this.onServed !== undefined && !CACHED_APIS.has(api.name)) {
      this.onServed();
      this.onServed = undefined;
    }
    if (this.held.length > 0) this.release(false);
    const { observer } = this.#options;
    if (observer === undefined) return;
    const durationMs = this.env.clock.nowMs() - request.sentAtMs;
    observer.onResponse(this.observed(request), durationMs, answer.length);
    this.observeQueue();
  }

  /**
   * Moves the timer forward to this deadline if it is earlier. Deadlines of completed requests are ignored
   * when it fires.
   */
  private watch(deadlineMs: number): void {
    if (deadlineMs >= this.timerAtMs) return;
    this.timer?.cancel();
    this.timerAtMs = deadlineMs;
    const delayMs = Math.max(0, deadlineMs - this.env.clock.monotonicMs());
    this.timer = this.env.timers.after(Math.ceil(delayMs), () => this.checkTimeouts(), {
      inBackground: true,
    });
  }

  private checkTimeouts(): void {
    this.timerAtMs = Number.POSITIVE_INFINITY;
    const nowMs = this.env.clock.monotonicMs();
    let next = Number.POSITIVE_INFINITY;
    for (const request of this.pendingRequests()) {
      const { api, deadlineMs } = request;
      if (deadlineMs <= nowMs) {
        this.#options.observer?.onTimeout(this.observed(request));
        this.hasStalled = !CACHED_APIS.has(api.name);
        this.end('timed-out', `the ${api.name} request timed out`);
        return;
      }
      next = Math.min(next, deadlineMs);
    }
    this.watch(next);
  }

  private notifyDrained(): void {
    for (const action of this.drained.splice(0)) action();
  }

  private observed({ api, version, correlationId, sentAtMs }: InFlight): ObservedRequest {
    return {
      apiKey: api.key,
      apiName: api.name,
      apiVersion: version,
      broker: `${this.host}:${this.port}`,
      clientId: this.#options.clientId,
      correlationId,
      sentAtMs,
    };
  }

  private observeQueue(): void {
    const { observer, clientId } = this.#options;
    observer?.onQueueSize(`${this.host}:${this.port}`, clientId, this.inFlight.length);
  }

  private lost(error: Error | undefined): void {
    // With TLS 1.3, a client learns only after its handshake that its certificate was rejected.
    const isRefusal = error instanceof TlsError && this.progress === 'nothing';
    const refusal = isRefusal ? refusalOfTls(`${this.host}:${this.port}`, error) : undefined;
    const why = error?.message ?? 'the broker closed the connection';
    const suspicion = suspectedMismatch(this.#options, this.progress, this.inFlight.peek()?.api);
    if (refusal !== undefined) this.endWith(refusal);
    else if (suspicion === undefined) this.end('disconnected', why, error);
    else this.end('disconnected', `${why}; ${suspicion}`, error, OtherProtocolError);
  }

  private end(kind: NetworkErrorKind, why: string, socketError?: Error, ErrorClass = NetworkError): void {
    if (this.reason !== undefined) return;
    const { host, port } = this;
    this.endWith(new ErrorClass(kind, `${host}:${port}: ${why}`, { address: { host, port }, socketError }));
  }

  private endWith(reason: NetworkError): void {
    if (this.reason !== undefined) return;
    this.reason = reason;
    this.timer?.cancel();
    // Flush first: acks=0 requests may have been written in this turn.
    if (reason.kind === 'disconnected' && this.#connection.pendingBytes > 0) this.#connection.end();
    else this.#connection.destroy();
    this.login?.timer.cancel();
    this.login?.fail(reason);
    for (const { fail } of this.inFlight.drain()) fail(reason);
    for (const held of this.held.drain()) (held.request === undefined ? held : held.request).fail(reason);
    this.notifyDrained();
    this.#options.onClose?.(reason);
  }
}

function apiOf(request: Message): Api {
  const api = apis.get(request.key ?? -1);
  assert(api?.request === request, `${request.name} is not a request`);
  return api;
}
