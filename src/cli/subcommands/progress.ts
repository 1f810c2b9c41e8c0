import type { Clock } from '../../env/clock.ts';
import type { Output } from './output.ts';

const BAR_WIDTH = 30;
const REDRAW_MS = 100;
const LOG_INTERVAL_MS = 5000;

/** A progress bar on standard error. It is shown only on a terminal. */
export class Progress {
  protected readonly output: Output;
  protected readonly clock: Clock;
  private readonly what: string;
  private readonly total: number | undefined;
  private drawnAtMs = Number.NEGATIVE_INFINITY;
  private readonly startedAtMs: number;

  /** `total` is undefined if it is unknown. */
  constructor(output: Output, clock: Clock, what: string, total?: number) {
    this.output = output;
    this.clock = clock;
    this.what = what;
    this.total = total;
    this.startedAtMs = clock.monotonicMs();
  }

  update(done: number): void {
    if (!this.output.showsProgress) return;
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.drawnAtMs < REDRAW_MS && done !== this.total) return;
    this.drawnAtMs = nowMs;
    this.output.rewriteLine(this.text(done, nowMs));
  }

  protected text(done: number, nowMs: number): string {
    // An estimated total can be too low.
    const total = done > (this.total ?? 0) ? undefined : this.total;
    return progressText(this.what, done, total, (nowMs - this.startedAtMs) / 1000);
  }

  /** Erases the bar. */
  end(): void {
    if (this.output.showsProgress && this.drawnAtMs !== Number.NEGATIVE_INFINITY) this.output.rewriteLine('');
  }
}

/** Formats a bar such as `records [#######.......] 50/100 25/s`. */
export function progressText(
  what: string,
  done: number,
  total: number | undefined,
  elapsedSeconds: number,
): string {
  const rate = elapsedSeconds > 0 ? ` ${Math.round(done / elapsedSeconds)}/s` : '';
  if (total === undefined || total <= 0) return `${what} ${done}${rate}`;
  const filled = Math.min(BAR_WIDTH, Math.floor((done / total) * BAR_WIDTH));
  return `${what} [${'#'.repeat(filled)}${'.'.repeat(BAR_WIDTH - filled)}] ${done}/${total}${rate}`;
}

/** For a long job. Without a terminal, it prints a line at intervals. */
export class LoggedProgress extends Progress {
  private loggedAtMs = this.clock.monotonicMs();

  override update(done: number): void {
    super.update(done);
    const nowMs = this.clock.monotonicMs();
    if (this.output.showsProgress || nowMs - this.loggedAtMs < LOG_INTERVAL_MS) return;
    this.loggedAtMs = nowMs;
    this.output.remark(this.text(done, nowMs));
  }
}
