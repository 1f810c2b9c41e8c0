import type { Log } from '../../src/env/log.ts';
import { createSimLog, type SimLogLine } from '../../src/env/sim/sim-log.ts';

/** A log that adds warnings and errors to `problems`, and the other lines to `infos`, as `level: text {fields}`. */
export function recordedLog(problems: string[], infos: string[] = []): Log {
  const addLogLine = ({ level, text, fields }: SimLogLine): void => {
    (level === 'warn' || level === 'error' ? problems : infos).push(
      `${level}: ${text} ${JSON.stringify(fields)}`,
    );
  };
  return createSimLog({ nowMs: 0, addLogLine }, 'test');
}
