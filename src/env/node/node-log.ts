import { destination, type Logger, pino, stdTimeFunctions } from 'pino';
import type { Log, LogFields, LogLevel } from '../log.ts';

export interface NodeLogOptions {
  /** The least severe level that is written; `silent` writes nothing. Default `info`. */
  level?: LogLevel | 'silent';
  /** A file to append to; standard error when absent. */
  destination?: string;
}

class PinoLog implements Log {
  private readonly root: Logger;
  private readonly fields: LogFields;
  private readonly logger: Logger;

  constructor(root: Logger, fields: LogFields = {}) {
    this.root = root;
    this.fields = fields;
    this.logger = root.child(fields);
  }

  trace(text: string, fields: LogFields = {}): void {
    this.logger.trace(fields, text);
  }

  debug(text: string, fields: LogFields = {}): void {
    this.logger.debug(fields, text);
  }

  info(text: string, fields: LogFields = {}): void {
    this.logger.info(fields, text);
  }

  warn(text: string, fields: LogFields = {}): void {
    this.logger.warn(fields, text);
  }

  error(text: string, fields: LogFields = {}): void {
    this.logger.error(fields, text);
  }

  child(fields: LogFields): Log {
    // Derive from the root, because pino's nested children write an overridden field twice.
    return new PinoLog(this.root, { ...this.fields, ...fields });
  }

  isEnabled(level: LogLevel): boolean {
    return this.logger.isLevelEnabled(level);
  }

  unfiltered(): Log {
    return new PinoLog(this.root.child({}, { level: 'trace' }), this.fields);
  }
}

/** Writes one JSON object per line, without color codes. An Error in the `error` field includes its stack. */
export function createNodeLog(options: NodeLogOptions = {}): Log {
  // Write synchronously, so that the lines before a crash are not lost.
  const stream = destination({ dest: options.destination ?? 2, sync: true, mkdir: true });
  // The server must survive a closed pipe or a full disk, and there is nowhere left to report the error.
  stream.on('error', () => undefined);
  const settings = {
    level: options.level ?? 'info',
    base: null,
    timestamp: stdTimeFunctions.isoTime,
    errorKey: 'error',
    messageKey: 'text',
    formatters: { level: (label: string) => ({ level: label }) },
  };
  return new PinoLog(pino(settings, stream));
}
