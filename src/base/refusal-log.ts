import type { Env } from '../env/env.ts';
import type { LogFields } from '../env/log.ts';

/** Lines of one kind in one window. */
const MAX_LINES = 10;
const WINDOW_MS = 60_000;

interface Window {
  readonly sinceMs: number;
  lines: number;
  untold: number;
}

/**
 * Warns of what a server refuses its clients, for the operator has to explain it to them. A client that tries again
 * and again does not fill the log: of each text there are a few lines a minute, and the rest is counted.
 */
export class RefusalLog {
  private readonly env: Pick<Env, 'clock' | 'log'>;
  /** By text. */
  private readonly windows = new Map<string, Window>();

  constructor(env: Pick<Env, 'clock' | 'log'>) {
    this.env = env;
  }

  /** `text` is the same for each refusal of a kind; `fields` name the client, and the setting that it met. */
  warn(text: string, fields: LogFields): void {
    this.write('warn', text, fields);
  }

  /** Likewise, of what is refused because the operator wants it so. */
  info(text: string, fields: LogFields): void {
    this.write('info', text, fields);
  }

  private write(level: 'info' | 'warn', text: string, fields: LogFields): void {
    const nowMs = this.env.clock.monotonicMs();
    let window = this.windows.get(text);
    let untold = 0;
    if (window === undefined || nowMs - window.sinceMs >= WINDOW_MS) {
      untold = window?.untold ?? 0;
      window = { sinceMs: nowMs, lines: 0, untold: 0 };
      this.windows.set(text, window);
    }
    if (window.lines === MAX_LINES) {
      window.untold += 1;
      return;
    }
    window.lines += 1;
    this.env.log[level](text, untold === 0 ? fields : { ...fields, othersSinceLastLine: untold });
  }
}
