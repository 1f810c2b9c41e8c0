import { ByteReader } from '../../base/byte-reader.ts';
import { errorMessage } from '../../base/error-message.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { isError, isPromise } from '../../base/realm.ts';
import type { RefusalLog } from '../../base/refusal-log.ts';
import type { Env } from '../../env/env.ts';
import type { Connection, ConnectionHandler } from '../../env/net.ts';
import type { Timer } from '../../env/timers.ts';
import { ApiKey } from '../../wire/kafka/apis.ts';
import { FrameSplitter } from '../../wire/kafka/frame.ts';
import { readRequestHeader } from '../../wire/kafka/headers.ts';
import { ProduceRequest } from '../../wire/kafka/messages/00-produce.ts';
import { type ConnectionInfo, closeConnection, noResponse } from '../api/common/handler.ts';
import { PIPELINE_ALLOWANCE, type PipelineBudget } from './pipeline-budget.ts';
import { type ProduceBudget, ProduceUsage } from './produce-budget.ts';
import type { RequestBudget } from './request-budget.ts';
import { type RequestCounts, RequestTrace } from './request-counts.ts';
import type { DispatchResult, RequestDispatcher } from './request-dispatcher.ts';
import { type ResponseMemoryPool, ResponseReservation } from './response-memory-pool.ts';
import { type ResponsePart, ResponseSender } from './response-sender.ts';

/** Number of queued requests at which the socket stops being read. */
const MAX_WAITING_REQUESTS = 64;
/**
 * Bytes of queued requests and of records that are not stored yet, at which the socket stops being read. Bounds
 * the memory of one connection when requests are large.
 */
const MAX_WAITING_BYTES = 1024 * 1024;
/** Bytes buffered for a client that is not admitted yet. It usually sends one request and waits. */
const MAX_EARLY_BYTES = 64 * 1024;
/** A larger OffsetCommit request waits for those before it, because commits keep their content in memory. */
const MAX_PIPELINED_COMMIT_BYTES = MAX_WAITING_BYTES / PIPELINE_ALLOWANCE;

/** A client connection as seen by the socket server. */
export interface Client {
  readonly info: ConnectionInfo;
  start(): void;
  /** Called after `start`, when a connection slot is free. */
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
  readonly produces: ProduceBudget;
  readonly pipelines: PipelineBudget;
  readonly answers: ResponseMemoryPool;
  readonly refusals: RefusalLog;
  readonly counts?: RequestCounts | undefined;
  readonly onClose: () => void;
}

/** A position in the response order. `result` is undefined until the handler completes. */
interface ResponseSlot {
  result: DispatchResult | undefined;
  readonly trace: RequestTrace;
  readonly isProduce: boolean;
  /** What the request still counts toward the memory budgets. */
  heldBytes: number;
  /** What it counts toward the {@link PipelineBudget}. */
  pipelinedBytes: number;
}

/**
 * One client connection. Requests are handled one at a time and in order, as Apache does by muting a channel
 * until the response is sent. Responses that are ready immediately go out in one turn and one write. Unlike
 * in Apache, consecutive Produce or OffsetCommit requests are appended in order without waiting for each other's
 * responses, so one sync and one replication round serve them all. Only the latency differs.
 *
 * States: new -> (slot is free) reading; reading -> (a handler waits) busy -> reading; any -> (a large
 * response is still being sent) blocked -> reading; any -> (over quota) muted -> reading; any -> closed.
 */
export class ClientConnection implements Client, ConnectionHandler {
  readonly info: ConnectionInfo;
  readonly copies = true;
  private readonly options: ClientConnectionOptions;
  private readonly connection: Connection;
  private readonly splitter: FrameSplitter;
  private readonly waiting: Buffer[] = [];
  private waitingBytes = 0;
  /** Bytes reserved for the request being received. */
  private reservedBytes = 0;
  private lacksMemory = false;
  private readonly reserveAgain = (): void => {
    this.reserve();
    this.applyBackpressure();
  };
  private readonly produceUsage = new ProduceUsage(() => {
    // The wait for memory was not the client's idle time.
    this.lastActiveMs = this.options.env.clock.monotonicMs();
    this.applyBackpressure();
  });
  /** Requests waiting for their handlers, and responses queued behind them, in order. */
  private readonly inFlight: ResponseSlot[] = [];
  /** Whether all in-flight requests are Produce requests. */
  private onlyProduces = false;
  private blocked = false;
  /** Runs while a request waits for the throttle time to end. */
  private muted: Timer | undefined;
  /** Memory and files held for the in-flight Fetch; there is at most one. */
  private readonly hold: ResponseReservation;
  private sender: ResponseSender | undefined;
  /** Trace of the request whose response the socket has not yet accepted. */
  private sending: RequestTrace | undefined;
  private readonly spareTraces: RequestTrace[] = [];
  /** When sending of the last response began. */
  private respondedMs = 0;
  private paused = false;
  private closed = false;
  /** Bytes received before the client was admitted. */
  private early: Buffer[] | undefined = [];
  /** Monotonic time of the last byte in either direction. */
  private lastActiveMs: number;

  constructor(options: ClientConnectionOptions) {
    this.options = options;
    this.info = options.info;
    this.connection = options.connection;
    this.splitter = new FrameSplitter(options.maxRequestBytes);
    this.hold = new ResponseReservation(
      options.answers,
      options.connection.sendFile !== undefined,
      options.env.clock,
    );
    this.lastActiveMs = options.env.clock.monotonicMs();
    options.counts?.connected(this);
  }

  get queued(): { requests: number; responses: number } {
    const ready = this.inFlight.filter(({ result }) => result !== undefined).length;
    return { requests: this.waiting.length, responses: ready + Number(this.blocked) };
  }

  /**
   * Starts receiving data and close events, before admission. A caller that has already started the
   * connection forwards its events instead.
   */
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

  /** Starts handling requests, beginning with the buffered ones, once a connection slot is free. */
  admit(): void {
    const { early = [] } = this;
    this.early = undefined;
    for (const bytes of early) this.receive(bytes);
    this.applyBackpressure();
  }

  /**
   * Milliseconds since the last activity; 0 while a request is in flight or waits for memory. A client that keeps
   * deleted segment files open counts as idle from the start of the response, however slowly it reads.
   */
  idleMs(nowMs: number): number {
    if (this.inFlight.length > 0 || this.options.produces.isWaiting(this.produceUsage)) return 0;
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
    let hasNewRequest = false;
    try {
      for (const request of this.splitter.push(bytes)) {
        hasNewRequest = true;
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
    this.serveWaiting();
    // Only now that the request counts as unstored, or its memory would be given to another connection.
    if (hasNewRequest) this.options.produces.endReceiving(this.produceUsage);
    this.applyBackpressure();
  }

  /** Reserves memory for the incoming request. Reading pauses if there is none. */
  private reserve(): void {
    const { announcedBytes } = this.splitter;
    const isCounted = announcedBytes === 0 || this.reservedBytes > 0;
    this.lacksMemory = !isCounted && !this.options.requests.take(announcedBytes, this.reserveAgain);
    if (!isCounted && !this.lacksMemory) this.reservedBytes = announcedBytes;
  }

  private work(): void {
    this.serveWaiting();
    this.applyBackpressure();
  }

  private serveWaiting(): void {
    while (!this.blocked && !this.closed) {
      const request = this.waiting[0];
      if (request === undefined || !this.mayServe(request) || this.isMuted()) break;
      this.waiting.shift();
      this.waitingBytes -= request.length;
      const next = this.waiting[0];
      this.info.isProduceQueued = next !== undefined && isProduce(next);
      this.serve(request);
    }
  }

  private mayServe(request: Buffer): boolean {
    if (this.inFlight.length === 0) return true;
    const mayFollow = this.onlyProduces
      ? isProduce(request)
      : this.info.isCommitAppended === true && isSmallCommit(request);
    return mayFollow && this.options.pipelines.admits(this.inFlight.length);
  }

  /** If the connection is throttled, also schedules processing for the end of the throttle time. */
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

  /** No callback here may refer to `request`, because it would keep the buffer until the response. */
  private serve(request: Buffer): void {
    const { produces, pipelines, dispatcher, env } = this.options;
    const trace = this.spareTraces.pop() ?? new RequestTrace();
    const slot: ResponseSlot = {
      result: undefined,
      trace,
      isProduce: isProduce(request),
      heldBytes: request.length,
      pipelinedBytes: 0,
    };
    this.info.isCommitAppended = false;
    if (slot.isProduce) produces.add(this.produceUsage, slot.heldBytes);
    const onStored = slot.isProduce ? () => this.stored(slot) : undefined;
    const freeSinceMs = Math.max(this.lastActiveMs, this.info.mutedUntilMs ?? 0);
    let result: ReturnType<RequestDispatcher['dispatch']>;
    try {
      result = dispatcher.dispatch(request, this.info, this.hold, trace, onStored);
    } catch (error) {
      this.release(slot);
      this.fail(error);
      return;
    }
    trace.arrivedMs = Math.min(freeSinceMs, trace.beganMs);
    trace.handledMs = env.clock.monotonicMs();
    slot.pipelinedBytes = pipelines.take(this.inFlight.length, request.length);
    if (!isPromise(result)) {
      this.release(slot);
      slot.result = result;
      trace.readyMs = trace.handledMs;
      if (this.inFlight.length > 0) this.inFlight.push(slot);
      else this.respond(result, trace, trace.readyMs, this.waiting.length === 0);
      return;
    }
    this.onlyProduces = slot.isProduce;
    this.inFlight.push(slot);
    result.then(
      (later) => this.settle(slot, later),
      (error: unknown) => {
        this.fail(error);
        this.settle(slot, closeConnection);
      },
    );
  }

  private settle(slot: ResponseSlot, result: DispatchResult): void {
    this.release(slot);
    slot.result = result;
    slot.trace.readyMs = this.options.env.clock.monotonicMs();
    this.respondInOrder(slot.trace.readyMs);
    this.work();
  }

  /** A Produce request waits for replicas without its records, so that a stalled partition delays no other. */
  private stored(slot: ResponseSlot): void {
    this.release(slot);
    if (this.paused) this.applyBackpressure();
  }

  private release(slot: ResponseSlot): void {
    const { heldBytes } = slot;
    if (heldBytes === 0) return;
    slot.heldBytes = 0;
    this.options.requests.release(heldBytes);
    if (slot.isProduce) this.options.produces.release(this.produceUsage, heldBytes);
  }

  private respondInOrder(nowMs: number): void {
    for (;;) {
      const slot = this.inFlight[0];
      if (slot?.result === undefined) return;
      this.inFlight.shift();
      this.options.pipelines.release(slot.pipelinedBytes);
      // The responses to pipelined requests may be ready in one turn.
      const isLast = !this.onlyProduces && this.inFlight.length + this.waiting.length === 0;
      this.respond(slot.result, slot.trace, nowMs, isLast);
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
    // A pipelined response may follow one that the socket has not yet accepted.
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
    if (this.spareTraces.length < PIPELINE_ALLOWANCE) this.spareTraces.push(trace);
  }

  /** Called when the socket has accepted a large response, so the next request can be handled. */
  private responseSent(): void {
    this.completeSending();
    this.sender = undefined;
    this.hold.clear();
    this.blocked = false;
    this.work();
    this.hold.ahead.start();
  }

  private failResponse(error: unknown): void {
    if (this.closed) return;
    const { clientHost: client, listenerName: listener } = this.info;
    const reason = errorMessage(error);
    this.options.refusals.warn('closing a connection: the rest of a response cannot be read', {
      client,
      listener,
      reason,
    });
    this.destroy();
  }

  /** Stops reading while too many requests are queued, so that a client cannot exhaust memory. */
  private applyBackpressure(): void {
    if (this.closed) return;
    const full =
      this.lacksMemory ||
      this.muted !== undefined ||
      this.waiting.length >= MAX_WAITING_REQUESTS ||
      this.waitingBytes + this.produceUsage.unstoredBytes >= MAX_WAITING_BYTES ||
      !this.hasProduceMemory();
    if (full === this.paused) return;
    this.paused = full;
    if (full) this.connection.pause();
    else this.connection.resume();
  }

  private hasProduceMemory(): boolean {
    const { splitter, produceUsage } = this;
    const { produces } = this.options;
    const incomingBytes = splitter.firstInt16 === ApiKey.Produce ? splitter.announcedBytes : 0;
    if (produces.mayRead(produceUsage, incomingBytes)) return true;
    if (produces.isWaiting(produceUsage)) splitter.shrink();
    return false;
  }

  private fail(error: unknown): void {
    if (this.closed) return;
    const { log } = this.options.env;
    const { listenerName: listener, clientHost, clientPort } = this.info;
    const where = { listener, client: `${clientHost}:${clientPort}` };
    if (error instanceof MalformedError) {
      this.options.refusals.warn('closing a connection: the request is malformed or unsupported', {
        ...where,
        reason: error.message,
      });
    } else {
      log.error('closing a connection: unexpected error while handling a request', {
        ...where,
        error: isError(error) ? error.stack : String(error),
      });
    }
    this.destroy();
  }

  /** An acks=0 producer may disconnect right after sending, so its queued requests are still processed. */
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
    const { requests, produces } = this.options;
    produces.endReceiving(this.produceUsage);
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

function isSmallCommit(request: Buffer): boolean {
  const { length } = request;
  return (
    length >= 2 && length <= MAX_PIPELINED_COMMIT_BYTES && request.readInt16BE(0) === ApiKey.OffsetCommit
  );
}

/**
 * Whether this is a Produce request with acks=0; other producers resend when they get no response. False for
 * malformed bytes.
 */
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
