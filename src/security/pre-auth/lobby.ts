import { getOrPut } from '../../base/get-or-put.ts';
import type { Env } from '../../env/env.ts';
import { type LoginJob, LoginTurns } from './login-turns.ts';

/** What all who have not logged in may have sent together; a login takes a few hundred bytes, with a token a few thousand. */
const MOST_BYTES = 16 * 1024 * 1024;

/** A connection that has not logged in yet. */
export interface Guest {
  readonly host: string;
  /** Has to close and leave. */
  makeWay(reason: string): void;
}

/**
 * Bounds what strangers cost a server: their number, the memory for what they send, and their share of each turn. Beyond a
 * bound it is not the newcomer who is turned away, or a flood would keep everybody out.
 */
export class Lobby {
  private readonly turns: LoginTurns;
  private readonly mostGuests: number;
  private readonly whyFull: string;
  private readonly guests = new Set<Guest>();
  /** Of those who have sent anything. */
  private readonly sent = new Map<Guest, number>();
  /** Of each address, first the one that has not got on for longest. */
  private readonly byHost = new Map<string, Set<Guest>>();
  private bytes = 0;
  /** The last of each. */
  private readonly jobs = new Map<Guest, LoginJob>();

  /** `whyFull` is told to who makes way for one more than `mostGuests`. */
  constructor(env: Pick<Env, 'clock' | 'timers'>, mostGuests: number, whyFull: string) {
    this.turns = new LoginTurns(env);
    this.mostGuests = mostGuests;
    this.whyFull = whyFull;
  }

  get size(): number {
    return this.guests.size;
  }

  enter(guest: Guest): void {
    if (this.guests.size >= this.mostGuests) {
      const [slowest] = largest(this.byHost.values(), ({ size }) => size) ?? [];
      slowest?.makeWay(this.whyFull);
    }
    this.guests.add(guest);
    getOrPut(this.byHost, guest.host, () => new Set()).add(guest);
  }

  /** Counts until the guest leaves, for a mechanism may keep what it was given. The guest itself may have to make way. */
  received(guest: Guest, bytes: number): void {
    if (!this.guests.has(guest)) return;
    this.sent.set(guest, (this.sent.get(guest) ?? 0) + bytes);
    this.bytes += bytes;
    while (this.bytes > MOST_BYTES && this.guests.size > 1) {
      const [heaviest] = largest(this.sent, ([, sent]) => sent) ?? [];
      heaviest?.makeWay('those who wait to log in have sent too much, and this one the most');
    }
  }

  /** Runs `action` within the call if this turn has room for it, else in a later one; at the latest when the guest leaves. */
  inTurn(guest: Guest, what: LoginJob['what'], action: () => void): void {
    const run = () => {
      const ofHost = this.byHost.get(guest.host);
      if (ofHost?.delete(guest)) ofHost.add(guest);
      action();
    };
    if (!this.guests.has(guest)) {
      action();
      return;
    }
    const job = { host: guest.host, what, run };
    this.jobs.set(guest, job);
    this.turns.add(job);
  }

  /** For `TlsAcceptOptions.turn`. */
  turnForHandshake(guest: Guest): Promise<void> {
    return new Promise((resolve) => this.inTurn(guest, 'handshake', resolve));
  }

  /** It leaves, and the work on it was not in vain. */
  loggedIn(guest: Guest): void {
    if (this.guests.has(guest)) this.turns.loggedIn(guest.host);
    this.leave(guest);
  }

  clear(reason: string): void {
    for (const guest of this.guests) guest.makeWay(reason);
  }

  leave(guest: Guest): void {
    if (!this.guests.delete(guest)) return;
    this.bytes -= this.sent.get(guest) ?? 0;
    this.sent.delete(guest);
    const ofHost = this.byHost.get(guest.host);
    if (ofHost?.delete(guest) && ofHost.size === 0) {
      this.byHost.delete(guest.host);
      this.turns.forget(guest.host);
    }
    const job = this.jobs.get(guest);
    this.jobs.delete(guest);
    if (job !== undefined && this.turns.remove(job)) job.run();
  }
}

/** The first of equals. */
function largest<T>(items: Iterable<T>, sizeOf: (item: T) => number): T | undefined {
  let found: T | undefined;
  let most = -1;
  for (const item of items) {
    const size = sizeOf(item);
    if (size <= most) continue;
    found = item;
    most = size;
  }
  return found;
}
