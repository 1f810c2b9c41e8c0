import type { Log, LogFields, LogLevel } from '../../env/log.ts';

/** Wraps a log that can be muted, to silence the leftover work of a killed process. */
export function mutableLog(log: Log, isActive: () => boolean): Log {
  const line = (level: LogLevel) => (text: string, fields?: LogFields) => {
    if (isActive()) log[level](text, fields);
  };
  return {
    trace: line('trace'),
    debug: line('debug'),
    info: line('info'),
    warn: line('warn'),
    error: line('error'),
    child: (fields) => mutableLog(log.child(fields), isActive),
    isEnabled: (level) => log.isEnabled(level),
    unfiltered: () => mutableLog(log.unfiltered?.() ?? log, isActive),
  };
}
