import { ByteReader } from '../../base/byte-reader.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import type { Connection, ConnectionHandler } from '../../env/net.ts';
import type { Timers } from '../../env/timers.ts';
import { readConnectRequest, readConnectResponse } from '../../wire/zookeeper/connect.ts';
import { FrameAssembler } from '../../wire/zookeeper/frame-assembler.ts';
import { OpCode } from '../../wire/zookeeper/op-codes.ts';
import { RequestHeader } from '../../wire/zookeeper/protocol.ts';
import type { Ending, LiveFault } from './fault.ts';
import type { ZooKeeperRule } from './fault-registry.ts';
import { FrameQueue, type Stage } from './frame-queue.ts';
import { overriding } from './overriding.ts';
import { ErrorReply } from './zookeeper-error-reply.ts';
import { readOperation, type SeenOperation } from './zookeeper-filter.ts';

/** A broker id, or the test kit. */
export type Initiator = number | 'kit';

interface TapOwner {
  /** The server's timers. */
  readonly timers: Timers;
  makerOf(): Initiator | undefined;
  rules(): readonly ZooKeeperRule[];
  strikes(rule: ZooKeeperRule, seen: SeenOperation): boolean;
  prepareExpiry(sessionId: bigint): (() => void) | undefined;
  onGone(): void;
}

const HEAD_BYTES = 8;
/** A connect request is a few numbers and a password. */
const MAX_CONNECT_BYTES = 1024;
/** Larger frames are passed through for the server to reject. */
const MAX_FRAME_BYTES = 64 * 1024 * 1024;
/** Identifies the first frame in each direction, which has no xid. */
const CONNECT = 'connect';
/** An xid that no client uses. */
const EXPIRY_XID = -0x7fff_0000;

/**
 * Applies faults at the server's end of a connection. Peer connections and four-letter words are recognized
 * by their first bytes and passed through, as are the test kit's own sessions.
 * States: new -> (a connect request) client -> gone; new -> (anything else) other -> gone.
 */
export class ZooKeeperTap {
  /** The connection that the server sees. */
  readonly connection: Connection;
  readonly server: number;
  broker: number | undefined;
  sessionId = 0n;
  readonly #inner: Connection;
  readonly #owner: TapOwner;
  #handler: ConnectionHandler | undefined;
  #state: 'new' | 'client' | 'other' | 'gone' = 'new';
  #isEstablished = false;
  #hasAsked = false;
  #hasAnswered = false;
  /**
   * Set during a forced expiry. Replies are then withheld, so that the client discovers the expiry on its
   * own.
   */
  #expiry: { promise: Promise<void>; resolve(): void; reject(error: Error): void } | undefined;
  readonly #received = new FrameAssembler(MAX_FRAME_BYTES);
  readonly #sent = new FrameAssembler(0x7fff_ffff);
  readonly #requests: FrameQueue;
  readonly #replies: FrameQueue;
  /** The stages to apply to the replies of in-flight requests, by xid. Pings share one xid. */
  readonly #awaited: { readonly xid: number | typeof CONNECT; readonly stages: Stage[] }[] = [];
  readonly #holds = new Set<(ending: Ending) => void>();
  #isFull = false;

  constructor(inner: Connection, server: number, owner: TapOwner) {
    this.#inner = inner;
    this.server = server;
    this.#owner = owner;
    this.#requests = new FrameQueue(
      (frame, pass) => this.#judge(frame, pass),
      (frame) => this.#toServer(frame),
    );
    this.#replies = new FrameQueue(
      (frame, pass) => this.#answer(frame, pass),
      (frame) => {
        this.#isFull = !inner.write([framed(frame)]);
      },
    );
    this.connection = overriding(inner, {
      start: (handler) => this.#start(handler),
      write: (chunks, waits, isLast) =>
        this.#state === 'client' ? this.#write(chunks) : inner.write(chunks, waits, isLast),
      end: () => (this.#expiry === undefined ? this.#replies.whenEmpty(() => inner.end()) : inner.end()),
      destroy: () => this.#cut(),
    });
  }

  get hasSession(): boolean {
    return this.#state === 'client' && this.#isEstablished;
  }

  /**
   * Closes the session without notifying the client. The client is disconnected and learns of the expiry when
   * it reconnects.
   */
  expire(): Promise<void> {
    if (this.#expiry !== undefined) return this.#expiry.promise;
    let settle = { resolve: (): void => {}, reject: (_error: Error): void => {} };
    const promise = new Promise<void>((resolve, reject) => {
      settle = { resolve, reject };
    }).then(this.#owner.prepareExpiry(this.sessionId));
    this.#expiry = { promise, ...settle };
    this.#handler?.data(framed(RequestHeader.encode({ xid: EXPIRY_XID, type: OpCode.closeSession })));
    return promise;
  }

  gone(): void {
    if (this.#state === 'gone') return;
    this.#state = 'gone';
    this.#expiry?.reject(
      new Error('the connection to ZooKeeper has ended before the session could be expired'),
    );
    for (const end of [...this.#holds]) end('drop');
    this.#owner.onGone();
  }

  #cut(): void {
    this.#inner.destroy();
    this.gone();
  }

  #start(handler: ConnectionHandler): void {
    this.#handler = handler;
    this.#inner.start({
      data: (bytes) => this.#receive(bytes),
      drain: () => {
        this.#isFull = false;
        handler.drain?.();
      },
      close: (error) => {
        this.gone();
        handler.close(error);
      },
    });
  }

  #receive(bytes: Buffer): void {
    const received = this.#received;
    if (this.#state === 'other') this.#handler?.data(bytes);
    if (this.#state === 'other' || this.#state === 'gone') return;
    received.push(bytes);
    if (this.#state === 'new') this.#identify();
    while (this.#state === 'client') {
      const length = received.peekInt32() ?? 0;
      if (length < 0 || length > MAX_FRAME_BYTES) {
        this.#leaveAlone();
        break;
      }
      const frame = received.next();
      if (frame === undefined) break;
      this.#requests.push(frame);
    }
  }

  /**
   * A client starts with a length and protocol version 0. A learner starts with its packet type, 11 or 16.
   */
  #identify(): void {
    const length = this.#received.peekInt32();
    if (length === undefined) return;
    const version = this.#received.peek(HEAD_BYTES)?.readInt32BE(4);
    if (length < 28 || length > MAX_CONNECT_BYTES || (version ?? 0) !== 0) this.#leaveAlone();
    else if (version === 0) {
      const maker = this.#owner.makerOf();
      if (maker === 'kit') this.#leaveAlone();
      else {
        this.#state = 'client';
        this.broker = maker;
      }
    }
  }

  #leaveAlone(): void {
    this.#state = 'other';
    const bytes = this.#received.peek(this.#received.bufferedBytes);
    if (bytes !== undefined) this.#handler?.data(bytes);
  }

  #toServer(frame: Buffer): void {
    if (this.#state === 'client' && this.#expiry === undefined) this.#handler?.data(framed(frame));
  }

  #write(chunks: readonly Buffer[]): boolean {
    for (const chunk of chunks) this.#sent.push(chunk);
    for (let frame = this.#sent.next(); frame !== undefined; frame = this.#sent.next()) {
      if (this.#expiry === undefined) this.#replies.push(frame);
      else if (frame.readInt32BE(0) === EXPIRY_XID) this.#expiry.resolve();
    }
    return !this.#isFull;
  }

  #judge(frame: Buffer, pass: (frame: Buffer) => void): void {
    const isConnect = !this.#hasAsked;
    this.#hasAsked = true;
    const rules = this.#owner.rules();
    const seen = rules.length === 0 ? undefined : this.#see(frame, isConnect);
    if (seen === undefined) {
      pass(frame);
      return;
    }
    const xid = isConnect ? CONNECT : frame.readInt32BE(0);
    const stages: Stage[] = [];
    const through = (from: number, request: Buffer): void => {
      // No further fault applies to the substitute for a rejected request.
      const at =
        request !== frame
          ? -1
          : rules.findIndex((rule, index) => index >= from && this.#mayStrike(rule, seen));
      const rule = rules[at];
      if (rule !== undefined) {
        this.#strike(rule, seen, request, stages, (rest) => through(at + 1, rest));
        return;
      }
      if (stages.length > 0) this.#awaited.push({ xid, stages });
      pass(request);
    };
    through(0, frame);
  }

  #mayStrike(rule: ZooKeeperRule, seen: SeenOperation): boolean {
    const needsSession = rule.effect.kind === 'error' || rule.effect.kind === 'expireSession';
    return !(needsSession && seen.operation === CONNECT) && this.#owner.strikes(rule, seen);
  }

  #see(frame: Buffer, isConnect: boolean): SeenOperation | undefined {
    const { server, broker } = this;
    if (!isConnect) {
      const read =
        frame.length < HEAD_BYTES
          ? undefined
          : readOperation(frame.readInt32BE(4), frame.subarray(HEAD_BYTES));
      return read && { sessionId: this.sessionId, server, broker, ...read };
    }
    try {
      const { sessionId } = readConnectRequest(new ByteReader(frame)).record;
      return { operation: CONNECT, paths: [], parts: [], sessionId, server, broker };
    } catch (error) {
      if (error instanceof MalformedError) return undefined;
      throw error;
    }
  }

  /** `stages` collects the stages for the reply, innermost first. */
  #strike(
    { fault, filter, effect }: ZooKeeperRule,
    seen: SeenOperation,
    request: Buffer,
    stages: Stage[],
    next: (request: Buffer) => void,
  ): void {
    if (effect.kind === 'expireSession') {
      this.expire().then(
        () => fault.complete(),
        (error: unknown) => fault.fail(error),
      );
      return;
    }
    let stage: Stage;
    let requested = request;
    if (effect.kind === 'error') {
      const error = new ErrorReply(seen, filter, effect.code);
      stage = (reply, pass) => pass(error.from(reply));
      if (effect.when === 'before') requested = error.inPlaceOf(request);
    } else if (effect.kind === 'delay')
      stage = (frame, pass) => this.#delay(fault, effect.ms, () => pass(frame));
    else if (effect.kind === 'disconnect') stage = () => this.#disconnect();
    else stage = () => this.#hold(fault, () => this.#inner.destroy());
    const counted: Stage = (frame, pass) => {
      stage(frame, pass);
      fault.complete();
    };
    const isBefore = 'when' in effect ? effect.when === 'before' : effect.kind === 'blackHole';
    if (isBefore && effect.kind !== 'error') {
      counted(request, next);
      return;
    }
    stages.unshift(counted);
    next(requested);
  }

  /** Replies that were already sent still reach the client. */
  #disconnect(): void {
    this.#inner.end();
  }

  #delay(fault: LiveFault, ms: number, goOn: () => void): void {
    const timer = this.#owner.timers.after(ms, () => {
      forget();
      goOn();
    });
    const forget = this.#hold(fault, (ending) => {
      timer.cancel();
      if (ending === 'drop') this.#inner.destroy();
      else goOn();
    });
  }

  /** Holds until the fault ends, the connection closes, or the returned function is called. */
  #hold(fault: LiveFault, release: (ending: Ending) => void): () => void {
    const end = (ending: Ending): void => {
      forget();
      release(ending);
    };
    const letGo = fault.hold(end);
    const forget = (): void => {
      letGo();
      this.#holds.delete(end);
    };
    this.#holds.add(end);
    return forget;
  }

  #answer(frame: Buffer, pass: (frame: Buffer) => void): void {
    const isConnect = !this.#hasAnswered;
    this.#hasAnswered = true;
    if (isConnect) {
      this.sessionId = readConnectResponse(new ByteReader(frame)).record.sessionId;
      this.#isEstablished = this.sessionId !== 0n;
    }
    const xid = isConnect ? CONNECT : frame.readInt32BE(0);
    const at = this.#awaited.findIndex((each) => each.xid === xid);
    const stages = at < 0 ? [] : (this.#awaited.splice(at, 1)[0]?.stages ?? []);
    const through = (index: number, reply: Buffer): void => {
      const stage = stages[index];
      if (stage === undefined) pass(reply);
      else stage(reply, (passed) => through(index + 1, passed));
    };
    through(0, frame);
  }
}

function framed(frame: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(4 + frame.length);
  bytes.writeInt32BE(frame.length);
  frame.copy(bytes, 4);
  return bytes;
}
