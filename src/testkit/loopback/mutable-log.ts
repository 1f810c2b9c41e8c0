import type { Log, LogFields, LogLevel } from '../../env/log.ts';

/** A log that writes only while `isHeard`: what is left of a killed process has nothing to say. */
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
