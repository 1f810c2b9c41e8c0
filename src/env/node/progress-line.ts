const EVERY_MS = 100;
const ERASE_LINE = '\r\x1b[K';

/** One line on standard error that is written anew as work goes on; nothing where that is no terminal. */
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
