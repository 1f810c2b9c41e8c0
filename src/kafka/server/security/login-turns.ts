import { getOrPut } from '../../../base/get-or-put.ts';
import type { Env } from '../../../env/env.ts';

/** The work of one turn of the event loop, in small frames. The beginning of a TLS handshake takes all of it. */
const WORK_PER_TURN = 16;
const FRAME_BYTES_PER_WORK = 4096;
/** A turn that took longer did so for other reasons. */
const LONGEST_REST_MS = 50;

export interface LoginJob {
  readonly host: string;
  /** The length of a frame. */
  readonly what: 'handshake' | number;
  readonly run: () => void;
}

/**
 * Spreads the work on those who have not logged in over the turns of the event loop, and over half of the time at most.
 * Addresses take turns, and so do the new handshakes of one and its logins under way.
 */
export class LoginTurns {
  private readonly env: Pick<Env, 'clock' | 'timers'>;
  /** The first is next. */
  private readonly lines = new Map<string, Set<LoginJob>>();
  private workOfTurn = 0;

  constructor(env: Pick<Env, 'clock' | 'timers'>) {
    this.env = env;
  }

  /** Runs it within the call if this turn has room for it. */
  add(job: LoginJob): void {
    getOrPut(this.lines, lineOf(job), () => new Set()).add(job);
    this.work();
  }

  /** False where it does not wait any more. */
  remove(job: LoginJob): boolean {
    const line = this.lines.get(lineOf(job));
    if (line === undefined || !line.delete(job)) return false;
    if (line.size === 0) this.lines.delete(lineOf(job));
    return true;
  }

  private work(): void {
    while (this.workOfTurn < WORK_PER_TURN) {
      const [first] = this.lines;
      const [job] = first?.[1] ?? [];
      if (first === undefined || job === undefined) return;
      const [name, line] = first;
      this.lines.delete(name);
      line.delete(job);
      if (line.size > 0) this.lines.set(name, line);
      if (this.workOfTurn === 0) this.beginTurn();
      this.workOfTurn += job.what === 'handshake' ? WORK_PER_TURN : 1 + job.what / FRAME_BYTES_PER_WORK;
      job.run();
    }
  }

  /** It is timed as a whole, for OpenSSL does its part when the job has returned. */
  private beginTurn(): void {
    const { clock, timers } = this.env;
    const beganMs = clock.monotonicMs();
    const goOn = () => {
      this.workOfTurn = 0;
      this.work();
    };
    timers.soon(() => {
      const restMs = Math.min(Math.floor(clock.monotonicMs() - beganMs), LONGEST_REST_MS);
      if (this.lines.size > 0 && restMs > 0) timers.after(restMs, goOn);
      else goOn();
    });
  }
}

function lineOf({ host, what }: LoginJob): string {
  return what === 'handshake' ? `${host} handshakes` : host;
}
