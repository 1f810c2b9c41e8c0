import type { Log, LogFields, LogLevel } from '../log.ts';

/** A line that a simulated process logged. */
export interface SimLogLine {
  atMs: number;
  host: string;
  level: LogLevel;
  text: string;
  fields: LogFields;
}

/** Collects the log lines of all hosts. */
export interface LogKeeper {
  /** Virtual time. */
  readonly nowMs: number;
  addLogLine(line: SimLogLine): void;
}

/** Creates a log that stamps each line with the virtual time and the host. */
export function createSimLog(keeper: LogKeeper, host: string, bound: LogFields = {}): Log {
  const at =
    (level: LogLevel) =>
    (text: string, fields: LogFields = {}): void => {
      keeper.addLogLine({ atMs: keeper.nowMs, host, level, text, fields: { ...bound, ...fields } });
    };
  return {
    trace: at('trace'),
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: (fields) => createSimLog(keeper, host, { ...bound, ...fields }),
    isEnabled: () => true,
  };
}
