import { ByteReader } from '../../base/byte-reader.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import type { RefusalLog } from '../../base/refusal-log.ts';
import type { Env } from '../../env/env.ts';
import type { Connection, ConnectionHandler } from '../../env/net.ts';
import type { Timer } from '../../env/timers.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import { FrameSplitter } from '../../wire/kafka/frame.ts';
import { readRequestHeader } from '../../wire/kafka/headers.ts';
import { ProduceRequest } from '../../wire/kafka/messages/00-produce.ts';
import { type ConnectionInfo, closeConnection, noResponse } from '../api/common/handler.ts';
import type { RequestBudget } from './request-budget.ts';
import { type RequestCounts, RequestTrace } from './request-counts.ts';
import type { DispatchResult, RequestDispatcher } from './request-dispatcher.ts';
import { type ResponseMemoryPool, ResponseReservation } from './response-memory-pool.ts';
import { type ResponsePart, ResponseSender } from './response-sender.ts';

/** Requests that may wait behind the one under way before the socket is no longer read. */
const MAX_WAITING_REQUESTS = 64;
/** Their size, likewise: requests may be large, and there may be many clients. */
const MAX_WAITING_BYTES = 1024 * 1024;
/** What is kept of a client that is not served yet; it sends one request as a rule, and waits. */
const MAX_EARLY_BYTES = 64 * 1024;
/** Produce requests that may wait for replicas at the same time. */
const MAX_IN_FLIGHT_PRODUCES = 64;

/** A connection as the socket server keeps it. */
export interface Client {
  readonly info: ConnectionInfo;
  start(): void;
  /** After `start`: there is a place for it. */
  admit(): void;
  idleMs(nowMs: number): number;
  destroy(): void;
}

export interface ClientConnectionOptions {
  readonly env: Env;
  readonly connection: Connection;
  readonly info: ConnectionInfo;
  readonly dispatcher: Pick<RequestDispatcher, 'dispatch'>;
  /** `socket.request.max.bytes` */
  readonly maxRequestBytes: number;
  readonly requests: RequestBudget;
  readonly answers: ResponseMemoryPool;
  readonly refusals: RefusalLog;
  readonly counts?: RequestCounts | undefined;
  readonly onClose: () => void;
}

/** The place of an answer in the order of answers; undefined until it has come. */
interface ResponseSlot {
  result: DispatchResult | undefined;
  readonly trace: RequestTrace;
}

/**
 * One client. Requests are answered strictly in order and one at a time, as Apache does by muting a channel until
 * the response is out; what can be answered at once is, all in one turn and one write. Unlike in Apache, Produce
 * requests that follow one another need not wait for each other's replicas: each is appended in its turn, and one
 * round of replication serves all of them. Nobody can tell but by the time it takes.
 *
 * States: new -> (there is a place for it) reading; reading -> (a handler waits) busy -> reading; any -> (the client has not taken a large answer yet)
 * blocked -> reading; any -> (beyond a quota) muted -> reading; any -> closed.
 */
export class ClientConnection implements Client, ConnectionHandler {
  readonly info: ConnectionInfo;
  readonly copies = true;
  private readonly options: ClientConnectionOptions;
  private readonly connection: Connection;
  private readonly splitter: FrameSplitter;
  private readonly waiting: Buffer[] = [];
  private waitingBytes = 0;
  /** Counted for the request that is coming in. */
  private reservedBytes = 0;
  private lacksMemory = false;
  private readonly reserveAgain = (): void => {
    this.reserve();
    this.applyBackpressure();
  };
  /** Requests that wait for their handlers, and answers that wait behind those: in order. */
  private readonly inFlight: ResponseSlot[] = [];
  /** What is under way is Produce requests alone. */
  private onlyProduces = false;
  private blocked = false;
  /** Runs while a request waits for the end of a throttle time. */
  private muted: Timer | undefined;
  /** Of the Fetch under way: there is never more than one. */
  private readonly hold: ResponseReservation;
  private sender: ResponseSender | undefined;
  /** Of the request whose answer the socket has not taken yet. */
  private sending: RequestTrace | undefined;
  private readonly spareTraces: RequestTrace[] = [];
  /** When the last answer began to leave. */
  private respondedMs = 0;
  private paused = false;
  private closed = false;
  /** What has come from a client that nobody serves yet. */
  private early: Buffer[] | undefined = [];
  /** Monotonic time of the last byte in either direction. */
  private lastActiveMs: number;

  constructor(options: ClientConnectionOptions) {
    this.options = options;
    this.info = options.info;
    this.connection = options.connection;
    this.splitter = new FrameSplitter(options.maxRequestBytes);
    this.hold = new ResponseReservation(options.answers, options.connection.sendFile !== undefined);
    this.lastActiveMs = options.env.clock.monotonicMs();
    options.counts?.connected(this);
  }

  get queued(): { requests: number; responses: number } {
    const ready = this.inFlight.filter(({ result }) => result !== undefined).length;
    return { requests: this.waiting.length, responses: ready + Number(this.blocked) };
  }

  /** Hears the client, also that it goes, before it is served. Who has started the connection itself passes on its events. */
  start(): void {
    this.connection.start(this);
  }

  data(bytes: Buffer): void {
    if (this.early === undefined) this.receive(bytes);
    else this.keep(this.early, bytes);
  }

  drain(): void {
    this.lastActiveMs = this.options.env.clock.monotonicMs();
    if (this.sender === undefined) this.responseSent();
    else this.sender.drained();
  }

  /** There is a place for it: from now on requests are answered, those first that have come already. */
  admit(): void {
    const { early = [] } = this;
    this.early = undefined;
    for (const bytes of early) this.receive(bytes);
    this.applyBackpressure();
  }

  /**
   * Milliseconds since anything happened; 0 while a request is being answered. Who keeps files open that the log has
   * removed counts as idle from when the answer began, however slowly it is read.
   */
  idleMs(nowMs: number): number {
    if (this.inFlight.length > 0) return 0;
    return nowMs - (this.hold.hasLeftOvers ? this.respondedMs : this.lastActiveMs);
  }

  /** Closes at once. */
  destroy(): void {
    this.connection.destroy();
    this.handleClosed();
  }

  private keep(early: Buffer[], bytes: Buffer): void {
    if (this.closed) return;
    early.push(Buffer.from(bytes));
    if (this.paused || early.reduce((sum, { length }) => sum + length, 0) <= MAX_EARLY_BYTES) return;
    this.paused = true;
    this.connection.pause();
  }

  private receive(bytes: Buffer): void {
    if (this.closed) return;
    this.lastActiveMs = this.options.env.clock.monotonicMs();
    try {
      for (const request of this.splitter.push(bytes)) {
        this.waiting.push(request);
        this.waitingBytes += request.length;
        if (this.reservedBytes === 0) this.options.requests.add(request.length);
        this.reservedBytes = 0;
      }
    } catch (error) {
      this.fail(error);
      return;
    }
    this.reserve();
    this.work();
  }

  /** Nothing more is read of a request for which there is no memory. */
  private reserve(): void {
    const { announcedBytes } = this.splitter;
    const isCounted = announcedBytes === 0 || this.reservedBytes > 0;
    this.lacksMemory = !isCounted && !this.options.requests.take(announcedBytes, this.reserveAgain);
    if (!isCounted && !this.lacksMemory) this.reservedBytes = announcedBytes;
  }

  private work(): void {
    while (!this.blocked && !this.closed) {
      const [request] = this.waiting;
      if (request === undefined || !this.mayServe(request) || this.isMuted()) break;
      this.waiting.shift();
      this.waitingBytes -= request.length;
      this.serve(request);
    }
    this.applyBackpressure();
  }

  private mayServe(request: Buffer): boolean {
    if (this.inFlight.length === 0) return true;
    return this.onlyProduces && isProduce(request) && this.inFlight.length < MAX_IN_FLIGHT_PRODUCES;
  }

  /** Sees to it that work goes on when the throttle time is over. */
  private isMuted(): boolean {
    const { mutedUntilMs } = this.info;
    if (mutedUntilMs === undefined) return false;
    const { clock, timers } = this.options.env;
    const leftMs = mutedUntilMs - clock.monotonicMs();
    if (leftMs <= 0) return false;
    this.muted ??= timers.after(Math.max(1, Math.floor(leftMs)), () => {
      this.muted = undefined;
      this.work();
    });
    return true;
  }

  private serve(request: Buffer): void {
    const { requests, dispatcher, env } = this.options;
    const trace = this.spareTraces.pop() ?? new RequestTrace();
    const freeSinceMs = Math.max(this.lastActiveMs, this.info.mutedUntilMs ?? 0);
    let result: ReturnType<RequestDispatcher['dispatch']>;
    try {
      result = dispatcher.dispatch(request, this.info, this.hold, trace);
    } catch (error) {
      requests.release(request.length);
      this.fail(error);
      return;
    }
    trace.arrivedMs = Math.min(freeSinceMs, trace.beganMs);
    trace.handledMs = env.clock.monotonicMs();
    if (!(result instanceof Promise)) {
      requests.release(request.length);
      trace.readyMs = trace.handledMs;
      if (this.inFlight.length > 0) this.inFlight.push({ result, trace });
      else this.respond(result, trace, trace.readyMs);
      return;
    }
    const slot: ResponseSlot = { result: undefined, trace };
    this.onlyProduces = isProduce(request);
    this.inFlight.push(slot);
    result.then(
      (later) => {
        requests.release(request.length);
        slot.result = later;
        trace.readyMs = env.clock.monotonicMs();
        this.respondInOrder(trace.readyMs);
        this.work();
      },
      (error: unknown) => {
        requests.release(request.length);
        this.fail(error);
      },
    );
  }

  private respondInOrder(nowMs: number): void {
    for (;;) {
      const slot = this.inFlight[0];
      if (slot?.result === undefined) return;
      this.inFlight.shift();
      // Only a producer has several requests under way, whose answers may come in one turn.
      this.respond(slot.result, slot.trace, nowMs, !this.onlyProduces && this.waiting.length === 0);
    }
  }

  private respond(result: DispatchResult, trace: RequestTrace, nowMs: number, isLast = false): void {
    trace.leavingMs = nowMs;
    if (this.closed || result === noResponse || result === closeConnection) {
      this.complete(trace);
      if (!this.closed && result === closeConnection) this.destroy();
      return;
    }
    this.lastActiveMs = nowMs;
    this.respondedMs = nowMs;
    // Producers' answers may follow one that the socket has not taken.
    this.completeSending();
    this.sending = trace;
    const { hold, connection } = this;
    if (isInMemory(result)) {
      const isSmall = hold.isSmall;
      if (isSmall) hold.clear();
      this.blocked = !connection.write(result, !isSmall, isLast);
      if (!this.blocked) this.completeSending();
      return;
    }
    this.blocked = true;
    this.sender = new ResponseSender({
      parts: result,
      connection,
      budget: this.options.answers,
      hold,
      onEnd: () => this.responseSent(),
      onFailure: (error) => this.failResponse(error),
    });
    this.sender.start();
  }

  private completeSending(): void {
    if (this.sending !== undefined) this.complete(this.sending);
    this.sending = undefined;
  }

  private complete(trace: RequestTrace): void {
    this.options.counts?.completed(trace, this.info);
    this.spareTraces.push(trace);
  }

  /** The socket has taken a large answer: the client may have the next one. */
  private responseSent(): void {
    this.completeSending();
    this.sender = undefined;
    this.hold.clear();
    this.blocked = false;
    this.work();
  }

  private failResponse(error: unknown): void {
    if (this.closed) return;
    const { clientHost: client, listenerName: listener } = this.info;
    const reason = error instanceof Error ? error.message : String(error);
    this.options.refusals.warn('closing a connection: the rest of an answer cannot be read', {
      client,
      listener,
      reason,
    });
    this.destroy();
  }

  /** Stops reading while too many requests wait, so that a client cannot fill the memory. */
  private applyBackpressure(): void {
    if (this.closed) return;
    const full =
      this.lacksMemory ||
      this.muted !== undefined ||
      this.waiting.length >= MAX_WAITING_REQUESTS ||
      this.waitingBytes >= MAX_WAITING_BYTES;
    if (full === this.paused) return;
    this.paused = full;
    if (full) this.connection.pause();
    else this.connection.resume();
  }

  private fail(error: unknown): void {
    if (this.closed) return;
    const { log } = this.options.env;
    const { listenerName: listener, clientHost, clientPort } = this.info;
    const where = { listener, client: `${clientHost}:${clientPort}` };
    if (error instanceof MalformedError) {
      this.options.refusals.warn('closing a connection: what came in is no request that can be served', {
        ...where,
        reason: error.message,
      });
    } else {
      log.error('closing a connection: its request met an unexpected error', {
        ...where,
        error: error instanceof Error ? error.stack : String(error),
      });
    }
    this.destroy();
  }

  /** A producer that wants no answers (acks=0) goes when it has sent its last records, which may still wait here. */
  close(): void {
    while (!this.closed) {
      const request = this.waiting.shift();
      if (request === undefined) break;
      this.waitingBytes -= request.length;
      if (expectsNoResponse(request)) this.serve(request);
      else this.options.requests.release(request.length);
    }
    this.handleClosed();
  }

  private handleClosed(): void {
    if (this.closed) return;
    this.closed = true;
    this.waiting.length = 0;
    const { requests } = this.options;
    requests.forget(this.reserveAgain);
    requests.release(this.waitingBytes + this.reservedBytes);
    this.completeSending();
    this.options.counts?.connections.delete(this);
    this.muted?.cancel();
    this.sender?.stop();
    this.hold.close();
    for (const listener of this.info.closeListeners) listener();
    this.options.onClose();
  }
}

function isInMemory(parts: readonly ResponsePart[]): parts is readonly Buffer[] {
  return parts.every((part) => Buffer.isBuffer(part));
}

function isProduce(request: Buffer): boolean {
  return request.length >= 2 && request.readInt16BE(0) === ApiKey.Produce;
}

/** Who waits for an answer in vain sends the records again. False for bytes that are no request. */
function expectsNoResponse(request: Buffer): boolean {
  if (!isProduce(request)) return false;
  try {
    const reader = new ByteReader(request);
    const version = readRequestHeader(reader).header.requestApiVersion;
    if (version < 0 || version > ProduceRequest.versions.max) return false;
    return ProduceRequest.at(version).read(reader).acks === 0;
  } catch (error) {
    if (error instanceof MalformedError) return false;
    throw error;
  }
}
