import type { Env } from '../env/env.ts';
import type { LogFields } from '../env/log.ts';

/** Maximum number of lines per message in one window. */
const MAX_LINES = 10;
const WINDOW_MS = 60_000;

interface Window {
  readonly sinceMs: number;
  lines: number;
  untold: number;
}

/**
 * A rate-limited log of rejected client requests, for operators. Each message is logged a few times a minute
 * and the rest are counted, so a retrying client cannot flood the log.
 */
export class RefusalLog {
  private readonly env: Pick<Env, 'clock' | 'log'>;
  /** By message text. */
  private readonly windows = new Map<string, Window>();

  constructor(env: Pick<Env, 'clock' | 'log'>) {
    this.env = env;
  }

  /**
   * `text` must be constant for each kind of rejection. `fields` identify the client and the setting
   * involved.
   */
  warn(text: string, fields: LogFields): void {
    this.write('warn', text, fields);
  }

  /** Like `warn`, for rejections that the operator intends. */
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
