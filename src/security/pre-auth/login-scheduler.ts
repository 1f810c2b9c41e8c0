import { getOrPut } from '../../base/get-or-put.ts';
import type { Env } from '../../env/env.ts';

/** The work of one turn of the event loop, in small frames. The beginning of a TLS handshake takes all of it. */
const WORK_PER_TURN = 16;
const FRAME_BYTES_PER_WORK = 4096;
/** Work may be owed up to this before anybody has to wait for it. */
const CREDIT = 32 * WORK_PER_TURN;
/** So that a few logins after a flood make up for it. */
const MAX_OWED = 2 * CREDIT;
/** More than a login takes, so that clients who are far away, and many of them under way, gain speed. */
const PAID_BY_LOGIN = 3 * WORK_PER_TURN;
/** Of a turn that took longer, the rest had other reasons. */
const MAX_TURN_MS = 50;
const THROTTLE_FACTOR = 19;
const MAX_THROTTLE_MS = 250;

export interface LoginJob {
  readonly host: string;
  /** The length of a frame. */
  readonly what: 'handshake' | number;
  readonly run: () => void;
}

/**
 * Spreads the work on those who have not logged in over the turns of the event loop. Addresses take turns, and so do the new
 * handshakes of one and its logins under way.
 *
 * Their number does not tell a flood from clients who all come back at once; that these log in does. So work is owed until
 * logins pay for it. While too much is owed in all, the work gets half of the time, and the handshakes of addresses that owe too
 * much themselves, the debtors, get a twentieth together: a stranger chooses the curve, and with it milliseconds for each.
 */
export class LoginScheduler {
  private readonly env: Pick<Env, 'clock' | 'timers'>;
  /** The first is next. */
  private readonly queues = new Map<string, LoginJob[]>();
  private readonly owedByHost = new Map<string, number>();
  private owed = 0;
  private workOfTurn = 0;
  private debtors: 'may go' | 'had this turn' | 'rest' = 'may go';

  constructor(env: Pick<Env, 'clock' | 'timers'>) {
    this.env = env;
  }

  /** Runs it within the call if this turn has room for it. */
  add(job: LoginJob): void {
    getOrPut(this.queues, queueOf(job), () => []).push(job);
    this.work();
  }

  /** False where it does not wait any more. */
  remove(job: LoginJob): boolean {
    const queue = this.queues.get(queueOf(job)) ?? [];
    const at = queue.indexOf(job);
    if (at < 0) return false;
    queue.splice(at, 1);
    if (queue.length === 0) this.queues.delete(queueOf(job));
    return true;
  }

  loggedIn(host: string): void {
    const wasDebtor = this.isDebtor(host);
    this.charge(host, -PAID_BY_LOGIN);
    if (wasDebtor && !this.isDebtor(host)) this.env.timers.soon(() => this.work());
  }

  /** Nobody of this address waits any more. */
  forget(host: string): void {
    this.owedByHost.delete(host);
  }

  private work(): void {
    while (this.workOfTurn < WORK_PER_TURN) {
      const job = this.takeNext();
      if (job === undefined) return;
      if (this.workOfTurn === 0) this.beginTurn();
      const work = job.what === 'handshake' ? WORK_PER_TURN : 1 + job.what / FRAME_BYTES_PER_WORK;
      this.workOfTurn += work;
      this.charge(job.host, work);
      job.run();
    }
  }

  private takeNext(): LoginJob | undefined {
    for (const [name, line] of this.queues) {
      const isOfDebtor = line[0]?.what === 'handshake' && this.isDebtor(line[0].host);
      if (isOfDebtor && this.debtors !== 'may go') continue;
      if (isOfDebtor) this.debtors = 'had this turn';
      // The newest, or a client that shares its address with a flood would wait for all that the flood has left behind.
      const job = isOfDebtor ? line.pop() : line.shift();
      this.queues.delete(name);
      if (line.length > 0) this.queues.set(name, line);
      return job;
    }
    return undefined;
  }

  /** It is timed as a whole, for OpenSSL does its part when the job has returned. */
  private beginTurn(): void {
    const { clock, timers } = this.env;
    const beganMs = clock.monotonicMs();
    timers.soon(() => {
      const tookMs = Math.min(clock.monotonicMs() - beganMs, MAX_TURN_MS);
      // Work during the rest would be of no turn, and nothing would ever end it for the debtors.
      this.workOfTurn = WORK_PER_TURN;
      if (this.debtors === 'had this turn') {
        this.debtors = 'rest';
        this.rest(Math.min(tookMs * THROTTLE_FACTOR, MAX_THROTTLE_MS), () => {
          this.debtors = 'may go';
        });
      }
      this.rest(this.owed > CREDIT ? tookMs : 0, () => {
        this.workOfTurn = 0;
      });
    });
  }

  private rest(restMs: number, end: () => void): void {
    const goOn = () => {
      end();
      this.work();
    };
    if (restMs < 1) goOn();
    else this.env.timers.after(Math.floor(restMs), goOn);
  }

  private charge(host: string, work: number): void {
    const charged = (owed: number) => Math.max(0, Math.min(owed + work, MAX_OWED));
    this.owed = charged(this.owed);
    this.owedByHost.set(host, charged(this.owedByHost.get(host) ?? 0));
  }

  private isDebtor(host: string): boolean {
    return (this.owedByHost.get(host) ?? 0) > CREDIT;
  }
}

function queueOf({ host, what }: LoginJob): string {
  return what === 'handshake' ? `${host} handshakes` : host;
}
