import { InvariantViolation } from '../../invariant.ts';

const LIMIT_MS = 2000;

/** The calls and deliveries that clients wait for. None may fail or take longer than the limit. */
export class Waits {
  completed = 0;
  longestMs = 0;
  private readonly clock: { readonly nowMs: number };
  /** Start times by description, oldest first. */
  private readonly pending = new Map<string, number>();
  private failure: InvariantViolation | undefined;

  constructor(clock: { readonly nowMs: number }) {
    this.clock = clock;
  }

  /** When the oldest pending wait began. */
  get oldestMs(): number {
    return this.pending.values().next().value ?? Number.POSITIVE_INFINITY;
  }

  begin(what: string): void {
    this.pending.set(what, this.clock.nowMs);
  }

  end(what: string): void {
    const beganMs = this.pending.get(what);
    if (beganMs === undefined) return;
    this.checkOldest();
    this.pending.delete(what);
    this.completed++;
    this.longestMs = Math.max(this.longestMs, this.clock.nowMs - beganMs);
  }

  fail(what: string, error: unknown): void {
    this.failure ??= new InvariantViolation('no failed calls', `${what} failed with ${String(error)}`);
  }

  /** Throws InvariantViolation. */
  judge(): void {
    this.checkOldest();
    if (this.failure !== undefined) throw this.failure;
  }

  private checkOldest(): void {
    if (this.clock.nowMs - this.oldestMs <= LIMIT_MS) return;
    const [what] = this.pending.keys();
    const text = `${what} began at ${Math.round(this.oldestMs)} ms and took over ${LIMIT_MS} ms`;
    this.failure ??= new InvariantViolation('bounded waits', text);
  }
}
