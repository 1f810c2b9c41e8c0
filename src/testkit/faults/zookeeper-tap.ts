import { ByteReader } from '../../base/byte-reader.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import type { Connection, ConnectionHandler } from '../../env/net.ts';
import type { Timers } from '../../env/timers.ts';
import { readConnectRequest, readConnectResponse } from '../../wire/zookeeper/connect.ts';
import { OpCode } from '../../wire/zookeeper/op-codes.ts';
import { RequestHeader } from '../../wire/zookeeper/protocol.ts';
import { FrameAssembler } from '../../zookeeper/server/core/frame-assembler.ts';
import type { Ending, LiveFault } from './fault.ts';
import type { ZooKeeperRule } from './fault-registry.ts';
import { FrameQueue, type Stage } from './frame-queue.ts';
import { overriding } from './overriding.ts';
import { ErrorReply } from './zookeeper-error-reply.ts';
import { readOperation, type SeenOperation } from './zookeeper-filter.ts';

/** A broker by its id, or the kit. */
export type Initiator = number | 'kit';

interface TapOwner {
  /** Of the server. */
  readonly timers: Timers;
  makerOf(): Initiator | undefined;
  rules(): readonly ZooKeeperRule[];
  strikes(rule: ZooKeeperRule, seen: SeenOperation): boolean;
  onGone(): void;
}

const HEAD_BYTES = 8;
/** A connect request is a few numbers and a password. */
const MAX_CONNECT_BYTES = 1024;
/** The server is left to refuse what is larger than it takes. */
const MAX_FRAME_BYTES = 64 * 1024 * 1024;
/** Stands for the first frame either way, which has no xid. */
const CONNECT = 'connect';
/** No client's. */
const EXPIRY_XID = -0x7fff_0000;

/**
 * The server's end of a connection, with the faults between it and the server. The server's other ports and four-letter
 * words are told by their first bytes, and left alone, as are the kit's own sessions.
 *
 * States: new -> (a connect request) client -> gone; new -> (anything else) other -> gone.
 */
export class ZooKeeperTap {
  /** What the server is given. */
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
  /** The server says no more to this client, which is to find out by itself. */
  #expiry: { promise: Promise<void>; resolve(): void; reject(error: Error): void } | undefined;
  readonly #received = new FrameAssembler(MAX_FRAME_BYTES);
  readonly #sent = new FrameAssembler(0x7fff_ffff);
  readonly #requests: FrameQueue;
  readonly #replies: FrameQueue;
  /** What is to happen to the replies to requests under way, by xid. Pings share theirs. */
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

  /** Closes the session behind its client's back, which loses the connection and is told at the next that it has expired. */
  expire(): Promise<void> {
    if (this.#expiry !== undefined) return this.#expiry.promise;
    let settle = { resolve: (): void => {}, reject: (_error: Error): void => {} };
    const promise = new Promise<void>((resolve, reject) => {
      settle = { resolve, reject };
    });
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

  /** A client begins with a length and the version 0 of the protocol; a learner with its type, 11 or 16. */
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
      // What has been put in the place of a refused request is no one's to strike.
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

  /** `stages` are those of the reply, the innermost first. */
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
    let asked = request;
    if (effect.kind === 'error') {
      const error = new ErrorReply(seen, filter, effect.code);
      stage = (reply, pass) => pass(error.from(reply));
      if (effect.when === 'before') asked = error.inPlaceOf(request);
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
    next(asked);
  }

  /** What has been answered before still reaches the client. */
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

  /** Until the fault ends, or the connection, or the function that is returned is called. */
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
