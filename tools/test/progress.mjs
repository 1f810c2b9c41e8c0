const TERMINAL_INTERVAL_MS = 500;
const LOG_INTERVAL_MS = 10_000;
const ERASE_LINE = '\r\x1b[2K';

/**
 * Shows `describe()` until it is stopped: as one line that is rewritten on a terminal, and otherwise as a new
 * line every ten seconds.
 */
export function showProgress(describe) {
  const { stdout } = process;
  const erase = () => stdout.isTTY && stdout.write(ERASE_LINE);
  const show = () =>
    stdout.write(stdout.isTTY ? ERASE_LINE + describe().slice(0, stdout.columns - 1) : `${describe()}\n`);
  const timer = setInterval(show, stdout.isTTY ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS);
  return {
    /** Prints a line that stays. */
    log(text) {
      erase();
      console.log(text);
    },
    stop() {
      clearInterval(timer);
      erase();
    },
  };
}
