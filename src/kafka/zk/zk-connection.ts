import { ConcurrencyLimiter } from '../../base/concurrency-limiter.ts';
import { Summary } from '../../base/summary.ts';
import { completesWithin } from '../../base/within.ts';
import type { Clock } from '../../env/clock.ts';
import type { Env } from '../../env/env.ts';
import type { Log } from '../../env/log.ts';
import type { Timers } from '../../env/timers.ts';
import { endsSession, isZooKeeperError, type OpenSession, type ZooKeeperSession } from './port.ts';

/** Receives session changes. */
export interface SessionChangeListener {
  /** The session has expired: everything ephemeral and every watch is gone. */
  sessionLost?(): void;
  /** A new session is established; watches and ephemeral znodes must be recreated. */
  sessionRenewed?(): void;
}

/** Thrown to callers that are still waiting when the connection is closed. */
export class ZkClosedError extends Error {
  override name = 'ZkClosedError';
  constructor() {
    super('the connection to ZooKeeper is closed');
  }
}

/** The part of a connection that runs operations. */
export type ZkRunner = Pick<ZkConnection, 'run'>;

const reopenDelayMs = 1000;
const CLOSE_TIMEOUT_MS = 2000;
/**
 * Bounds the responses that arrive together to a few milliseconds of work, even when the controller writes a
 * large topic.
 */
export const MAX_IN_FLIGHT_REQUESTS = 32;

/**
 * A broker's long-lived connection to ZooKeeper, which replaces expired sessions.
 *
 * States: open (connected or reconnecting) -> renewing (expired; retrying until a new session is established)
 * -> open; any -> closed, permanently. Operations wait while no server is available and are retried after a
 * connection loss, as in `KafkaZkClient.retryRequestsUntilConnected`.
 */
export class ZkConnection {
  readonly counts = { connects: 0, disconnects: 0, expiries: 0, latencyMs: new Summary() };
  readonly #clock: Clock;
  readonly #open: OpenSession;
  readonly #timers: Timers;
  readonly #log: Log;
  readonly #listeners = new Set<SessionChangeListener>();
  readonly #lanes = new ConcurrencyLimiter(MAX_IN_FLIGHT_REQUESTS);
  #session: Promise<ZooKeeperSession>;
  /** Incremented for every session, so that late events from an old one are ignored. */
  #generation = 0;
  #closed = false;
  #isConnected = false;
  #isSessionClosed = false;
  /** Reject callbacks of the operations waiting for ZooKeeper, which can be many during an outage. */
  readonly #waiting = new Set<(error: ZkClosedError) => void>();

  private constructor(env: Pick<Env, 'clock' | 'timers' | 'log'>, open: OpenSession) {
    this.#open = open;
    this.#clock = env.clock;
    this.#timers = env.timers;
    this.#log = env.log;
    this.#session = this.#openOnce();
  }

  /** Opens the first session; fails when that cannot be done. */
  static async open(env: Pick<Env, 'clock' | 'timers' | 'log'>, open: OpenSession): Promise<ZkConnection> {
    const connection = new ZkConnection(env, open);
    await connection.#session;
    connection.#connected();
    return connection;
  }

  /** Whether there is a session that is connected to a server. */
  get isConnected(): boolean {
    return this.#isConnected;
  }

  /** Whether {@link close} has reached ZooKeeper. Otherwise the session lasts until it expires. */
  get isSessionClosed(): boolean {
    return this.#isSessionClosed;
  }

  #connected(): void {
    this.#isConnected = true;
    this.counts.connects += 1;
  }

  /** The id of the current session, once it is established. */
  async sessionId(): Promise<bigint> {
    return (await this.#current()).sessionId;
  }

  /** Runs an operation, retrying until ZooKeeper responds. */
  run<T>(operation: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
    return this.#lanes.run(() => this.#repeat(operation));
  }

  async #repeat<T>(operation: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
    for (;;) {
      const session = await this.#current();
      const generation = this.#generation;
      const beganMs = this.#clock.monotonicMs();
      try {
        const result = await operation(session);
        this.counts.latencyMs.add(this.#clock.monotonicMs() - beganMs);
        return result;
      } catch (error) {
        if (this.#closed) throw new ZkClosedError();
        if (endsSession(error)) this.#expire(generation);
        else if (isZooKeeperError(error, 'CONNECTIONLOSS')) await this.#reattached(session, generation);
        else throw error;
      }
    }
  }

  /** Returns a function that removes the listener. */
  listen(listener: SessionChangeListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Closes the session, so that its ephemeral znodes are deleted immediately. Waits only briefly. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    for (const reject of this.#waiting) reject(new ZkClosedError());
    if (await completesWithin(this.#timers, CLOSE_TIMEOUT_MS, this.#closeSession())) return;
    this.#log.warn('ZooKeeper has not confirmed the end of the session, which may last until it expires');
  }

  async #closeSession(): Promise<void> {
    const session = await this.#session.catch(() => null);
    const wasConnected = this.#isConnected;
    await session?.close();
    this.#isSessionClosed = wasConnected;
  }

  #current(): Promise<ZooKeeperSession> {
    return this.#unlessClosed(this.#session);
  }

  /** Settles as `promise` does, or rejects when the connection is closed first. */
  #unlessClosed<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#waiting.add(reject);
      if (this.#closed) reject(new ZkClosedError());
      promise.then(resolve, reject).finally(() => this.#waiting.delete(reject));
    });
  }

  async #reattached(session: ZooKeeperSession, generation: number): Promise<void> {
    try {
      await this.#unlessClosed(session.connected());
    } catch (error) {
      if (!endsSession(error)) throw error;
      this.#expire(generation);
    }
  }

  #openOnce(): Promise<ZooKeeperSession> {
    this.#generation += 1;
    const generation = this.#generation;
    return this.#open({
      disconnected: () => {
        this.#isConnected = false;
        this.counts.disconnects += 1;
        this.#log.warn('lost the connection to ZooKeeper');
      },
      reconnected: () => {
        this.#connected();
        this.#log.info('connected to ZooKeeper again, in the same session');
      },
      expired: () => this.#expire(generation),
    });
  }

  /** Replaces the expired session of this generation. Repeated calls do nothing. */
  #expire(generation: number): void {
    if (this.#closed || generation !== this.#generation) return;
    this.#generation += 1;
    this.#isConnected = false;
    this.counts.expiries += 1;
    this.#log.warn('the ZooKeeper session has expired; opening a new one');
    const renewed = this.#openUntilItStands();
    this.#session = renewed;
    for (const listener of [...this.#listeners]) listener.sessionLost?.();
    renewed.then(
      () => {
        this.#connected();
        for (const listener of [...this.#listeners]) listener.sessionRenewed?.();
      },
      (error: unknown) => this.#log.debug('could not open a new ZooKeeper session', { error }),
    );
  }

  async #openUntilItStands(): Promise<ZooKeeperSession> {
    for (;;) {
      if (this.#closed) throw new ZkClosedError();
      try {
        return await this.#openOnce();
      } catch (error) {
        this.#log.warn('cannot open a ZooKeeper session', { error, retryMs: reopenDelayMs });
        const pause = new Promise<void>((resolve) => void this.#timers.after(reopenDelayMs, resolve));
        await this.#unlessClosed(pause);
      }
    }
  }
}
