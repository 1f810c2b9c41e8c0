import { FIRST_WARNING_MS, OutageLog } from '../../../base/outage-log.ts';
import type { Pending } from '../../../base/stall-watch.ts';
import type { Env } from '../../../env/env.ts';
import type { LogFields } from '../../../env/log.ts';
import { isFetch } from '../network/api-kinds.ts';
import { AuthenticationError } from '../network/authentication-error.ts';
import type { BrokerConnection } from '../network/broker-connection.ts';
import { NetworkError, OtherProtocolError } from '../network/network-error.ts';
import type { Address } from './cluster-options.ts';

/** A broker that shuts down also closes a connection silently, but does not close several in a row. */
const MISMATCHES_TO_REPORT = 3;
/** A client that still needs a broker fails more often than this, with the default timeouts. */
const RECENT_FAILURE_MS = 45_000;
const MAX_CAUSES = 3;
/** Commands print their own warning at this consecutive failure to reach an address. */
const UNREACHABLE_REPORTED_AT = 2;
const ASSIGNMENT = "The group's assignment";
const REBALANCE_CAUSE =
  'the rebalance waits for the other members, and for a killed member until its session.timeout.ms has passed';

interface Failure {
  readonly message: string;
  readonly atMs: number;
  readonly isBootstrap: boolean;
}

/**
 * Tells the user why a client's connections fail, in the log and in the errors of timeouts. A broker that
 * rejects the client or seems to use another security protocol is reported at once, and any other address
 * when it keeps failing.
 */
export class ConnectionTroubles {
  private readonly env: Env;
  private readonly report: (error: NetworkError) => void;
  /** Whether the client's owner reports connection problems itself, so that errors need not explain them. */
  private readonly ownerReports: boolean;
  /** Undefined if the owner reports connection problems and has no `waitLog`. */
  private readonly outages: OutageLog | undefined;
  /** The latest rejection or protocol mismatch, cleared when a broker responds. */
  private latest: NetworkError | undefined;
  /** Consecutive rejections and protocol mismatches by address. */
  private readonly counts = new Map<string, number>();
  /** The last failure of each address that has not accepted a connection since. */
  private readonly failures = new Map<string, Failure>();
  /** The addresses that have ever accepted a connection. */
  private readonly reached = new Set<string>();
  /** The addresses that have let a request time out, and have served none since. */
  private readonly stalled = new Set<string>();

  constructor(env: Env, fields: LogFields, report: ((error: NetworkError) => void) | undefined) {
    this.env = env;
    // Non-retriable errors reach the caller, so they are not logged.
    this.report = report ?? ((error) => (error.retriable ? env.log.warn(error.message, fields) : undefined));
    this.ownerReports = report !== undefined;
    this.outages = !this.ownerReports || env.waitLog !== undefined ? new OutageLog(env, fields) : undefined;
  }

  /** The recent connection errors, or an empty string. */
  get cause(): string {
    if (this.latest !== undefined) return this.latest.message;
    this.forgetOldFailures();
    const messages = [...this.failures.values()].map(({ message }) => message);
    return messages.slice(0, MAX_CAUSES).join('; ');
  }

  connected(address: string, connection: BrokerConnection): void {
    this.reached.add(address);
    if (!this.stalled.has(address)) this.recovered(address);
    // A broker that cannot write or read its logs still accepts connections.
    else connection.whenServed(() => this.recovered(address));
  }

  /**
   * Records a failed connection attempt, and returns the error for its caller. `nodeId` is the broker that
   * advertises the address, or undefined for a bootstrap address. `attempts` counts consecutive failures.
   */
  attemptFailed(
    address: string,
    nodeId: number | undefined,
    error: NetworkError,
    attempts: number,
  ): NetworkError {
    this.noteMismatch(address, error);
    if (this.outages === undefined || (error instanceof AuthenticationError && !error.retriable))
      return error;
    const isSuspect = nodeId !== undefined && !this.reached.has(address) && !isMismatch(error);
    const explained = isSuspect ? withListenerAdvice(error, nodeId) : error;
    if (error.retriable && (this.counts.get(address) ?? 0) >= reportedAfter(error))
      this.outages.alreadyLogged(brokerAt(address));
    // A command's own warning lacks the advice on advertised.listeners, so it does not replace that one.
    if (
      this.ownerReports &&
      !isSuspect &&
      error.kind === 'unreachable' &&
      attempts === UNREACHABLE_REPORTED_AT
    )
      this.outages.alreadyLogged(brokerAt(address));
    this.stalled.delete(address);
    this.noteFailure(address, explained, nodeId === undefined);
    return this.ownerReports ? error : explained;
  }

  pendingAttempt(address: string, attempt: object): Pending {
    const cause =
      'no response to a new connection: check the address, advertised.listeners, firewalls, and whether the broker is frozen';
    return { id: attempt, stalled: () => this.outages?.failed(brokerAt(address), cause, FIRST_WARNING_MS) };
  }

  /** The request that a connection waits for, unless that is a fetch which may still wait for new records. */
  pendingRequest(
    address: string,
    connection: BrokerConnection,
    requestTimeoutMs: number,
  ): Pending | undefined {
    const request = connection.oldestRequest;
    if (request === undefined) return undefined;
    const { name } = request.api;
    const nowMs = this.env.clock.monotonicMs();
    if (isFetch(name) && request.deadlineMs - nowMs > requestTimeoutMs) return undefined;
    if (name === 'JoinGroup' || name === 'SyncGroup') {
      return {
        id: request,
        stalled: () => this.outages?.waiting(ASSIGNMENT, REBALANCE_CAUSE, FIRST_WARNING_MS),
        ended: () => (connection.isOpen ? this.outages?.waitEnded(ASSIGNMENT) : undefined),
      };
    }
    const cause =
      connection.throttledUntilMs > nowMs
        ? 'it throttles this client, which has exceeded a quota'
        : `no response to the ${name} request: the broker may be frozen, or wait for its followers or for ZooKeeper`;
    return {
      id: request,
      stalled: () => this.outages?.failed(brokerAt(address), cause, FIRST_WARNING_MS),
      ended: () => (connection.isOpen ? this.recovered(address) : undefined),
    };
  }

  /** Records that a connection has closed. `established` is undefined if that happened during the handshake. */
  closed(address: string, error: NetworkError, established: BrokerConnection | undefined): void {
    this.noteMismatch(address, error);
    if (established === undefined || error.kind !== 'timed-out') return;
    if (established.hasStalled) this.stalled.add(address);
    this.noteFailure(address, error, false, this.env.clock.monotonicMs() - established.lastSentMs);
  }

  /** Records a metadata response, after which the client depends only on the brokers that it lists. */
  responded(brokers: readonly Address[]): void {
    this.latest = undefined;
    for (const [address, { isBootstrap }] of this.failures) if (isBootstrap) this.failures.delete(address);
    // A broker that has just started lists none.
    if (brokers.length > 0)
      this.outages?.keepOnly(new Set(brokers.map(({ host, port }) => brokerAt(`${host}:${port}`))));
  }

  private recovered(address: string): void {
    this.stalled.delete(address);
    this.failures.delete(address);
    this.outages?.connected(brokerAt(address));
  }

  private noteFailure(address: string, { message }: NetworkError, isBootstrap: boolean, waitedMs = 0): void {
    if (this.outages === undefined) return;
    this.forgetOldFailures();
    if (!this.ownerReports)
      this.failures.set(address, { message, atMs: this.env.clock.monotonicMs(), isBootstrap });
    this.outages.failed(brokerAt(address), message, waitedMs);
  }

  private forgetOldFailures(): void {
    const oldestMs = this.env.clock.monotonicMs() - RECENT_FAILURE_MS;
    for (const [address, { atMs }] of this.failures) if (atMs < oldestMs) this.failures.delete(address);
  }

  private noteMismatch(address: string, error: NetworkError): void {
    // The same error is reported by both the close callback and the connection attempt.
    if (error === this.latest) return;
    if (!isMismatch(error)) {
      this.counts.delete(address);
      return;
    }
    this.latest = error;
    const count = (this.counts.get(address) ?? 0) + 1;
    this.counts.set(address, count);
    if (count === reportedAfter(error)) this.report(error);
  }
}

function brokerAt(address: string): string {
  return `Kafka broker ${address}`;
}

function isMismatch(error: NetworkError): boolean {
  return error instanceof AuthenticationError || error instanceof OtherProtocolError;
}

function reportedAfter(error: NetworkError): number {
  return error instanceof AuthenticationError ? 1 : MISMATCHES_TO_REPORT;
}

function withListenerAdvice(error: NetworkError, nodeId: number): NetworkError {
  if (!error.retriable) return error;
  const { kind, message, cause, address, socketError } = error;
  const advice = `a bootstrap server responded, but this address of broker ${nodeId} never has: check that the broker is running and that this client can reach its advertised.listeners`;
  return new NetworkError(kind, `${message}; ${advice}`, { cause, address, socketError });
}
