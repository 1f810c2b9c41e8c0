import { getOrPut } from '../../base/get-or-put.ts';
import type { Env } from '../../env/env.ts';
import { type LoginJob, LoginScheduler } from './login-scheduler.ts';

/** What all who have not logged in may have sent together; a login takes a few hundred bytes, with a token a few thousand. */
const MAX_BYTES = 16 * 1024 * 1024;

/** A connection that has not logged in yet. */
export interface UnauthenticatedConnection {
  readonly host: string;
  /** Has to close and leave. */
  evict(reason: string): void;
}

/**
 * Bounds what strangers cost a server: their number, the memory for what they send, and their share of each turn. Beyond a
 * bound it is not the newcomer who is turned away, or a flood would keep everybody out.
 */
export class PreAuthLimiter {
  private readonly turns: LoginScheduler;
  private readonly maxConnections: number;
  private readonly evictionReason: string;
  private readonly connections = new Set<UnauthenticatedConnection>();
  /** Of those who have sent anything. */
  private readonly sent = new Map<UnauthenticatedConnection, number>();
  /** Of each address, first the one that has not got on for longest. */
  private readonly byHost = new Map<string, Set<UnauthenticatedConnection>>();
  private bytes = 0;
  /** The last of each. */
  private readonly jobs = new Map<UnauthenticatedConnection, LoginJob>();

  /** `evictionReason` is told to who makes way for one more than `maxConnections`. */
  constructor(env: Pick<Env, 'clock' | 'timers'>, maxConnections: number, evictionReason: string) {
    this.turns = new LoginScheduler(env);
    this.maxConnections = maxConnections;
    this.evictionReason = evictionReason;
  }

  get size(): number {
    return this.connections.size;
  }

  enter(connection: UnauthenticatedConnection): void {
    if (this.connections.size >= this.maxConnections) {
      const [slowest] = largest(this.byHost.values(), ({ size }) => size) ?? [];
      slowest?.evict(this.evictionReason);
    }
    this.connections.add(connection);
    getOrPut(this.byHost, connection.host, () => new Set()).add(connection);
  }

  /** Counts until the guest leaves, for a mechanism may keep what it was given. The guest itself may have to make way. */
  received(connection: UnauthenticatedConnection, bytes: number): void {
    if (!this.connections.has(connection)) return;
    this.sent.set(connection, (this.sent.get(connection) ?? 0) + bytes);
    this.bytes += bytes;
    while (this.bytes > MAX_BYTES && this.connections.size > 1) {
      const [heaviest] = largest(this.sent, ([, sent]) => sent) ?? [];
      heaviest?.evict('those who wait to log in have sent too much, and this one the most');
    }
  }

  /** Runs `action` within the call if this turn has room for it, else in a later one; at the latest when the guest leaves. */
  inTurn(connection: UnauthenticatedConnection, what: LoginJob['what'], action: () => void): void {
    const run = () => {
      const ofHost = this.byHost.get(connection.host);
      if (ofHost?.delete(connection)) ofHost.add(connection);
      action();
    };
    if (!this.connections.has(connection)) {
      action();
      return;
    }
    const job = { host: connection.host, what, run };
    this.jobs.set(connection, job);
    this.turns.add(job);
  }

  /** For `TlsAcceptOptions.turn`. */
  turnForHandshake(connection: UnauthenticatedConnection): Promise<void> {
    return new Promise((resolve) => this.inTurn(connection, 'handshake', resolve));
  }

  /** It leaves, and the work on it was not in vain. */
  loggedIn(connection: UnauthenticatedConnection): void {
    if (this.connections.has(connection)) this.turns.loggedIn(connection.host);
    this.leave(connection);
  }

  clear(reason: string): void {
    for (const connection of this.connections) connection.evict(reason);
  }

  leave(connection: UnauthenticatedConnection): void {
    if (!this.connections.delete(connection)) return;
    this.bytes -= this.sent.get(connection) ?? 0;
    this.sent.delete(connection);
    const ofHost = this.byHost.get(connection.host);
    if (ofHost?.delete(connection) && ofHost.size === 0) {
      this.byHost.delete(connection.host);
      this.turns.forget(connection.host);
    }
    const job = this.jobs.get(connection);
    this.jobs.delete(connection);
    if (job !== undefined && this.turns.remove(job)) job.run();
  }
}

/** The first of equals. */
function largest<T>(items: Iterable<T>, sizeOf: (item: T) => number): T | undefined {
  let found: T | undefined;
  let max = -1;
  for (const item of items) {
    const size = sizeOf(item);
    if (size <= max) continue;
    found = item;
    max = size;
  }
  return found;
}
