const EVERY_MS = 100;
const ERASE_LINE = '\r\x1b[K';

/** A progress line on standard error that is updated in place. Prints nothing unless that is a terminal. */
export class ProgressLine {
  private shownAtMs: number | undefined;

  show(text: string): void {
    const nowMs = performance.now();
    if (!process.stderr.isTTY || (this.shownAtMs !== undefined && nowMs - this.shownAtMs < EVERY_MS)) return;
    this.shownAtMs = nowMs;
    process.stderr.write(`${ERASE_LINE}${text}`);
  }

  erase(): void {
    if (this.shownAtMs !== undefined) process.stderr.write(ERASE_LINE);
    this.shownAtMs = undefined;
  }
}
