const REMINDER_MS = 300_000;

/** Keeps the error of a retry loop from flooding the log and hiding the line that explains it. */
export class RepeatedError {
  private last: { readonly text: string; readonly atMs: number } | undefined;

  /** Returns `debug` if the same error was the last one logged, in the past five minutes. */
  levelOf(error: unknown, nowMs: number): 'error' | 'debug' {
    const text = String(error);
    if (this.last?.text === text && nowMs - this.last.atMs < REMINDER_MS) return 'debug';
    this.last = { text, atMs: nowMs };
    return 'error';
  }
}
