import type { Log } from '../../../env/log.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { type ApiError, apiError, noError } from '../common/api-error.ts';
import type { ConfigAlteration, ConfigEntry, DescribeOptions } from './config-rules.ts';

const LEVELS = ['DEBUG', 'ERROR', 'FATAL', 'INFO', 'TRACE', 'WARN'] as const;
export type LoggerLevel = (typeof LEVELS)[number];

/** A broker's loggers. Level changes are not persisted and last until the broker stops. */
export interface LoggerLevels {
  /** The effective level of every logger. */
  levels(): ReadonlyMap<string, string>;
  /** Without a level the logger inherits one again. */
  set(name: string, level: LoggerLevel | undefined): void;
}

const OPERATIONS = ['SET', 'DELETE', 'APPEND', 'SUBTRACT'] as const;
const DYNAMIC_BROKER_LOGGER_CONFIG = 6;

export function describeLoggers(loggers: LoggerLevels, { keys }: DescribeOptions): ConfigEntry[] {
  return [...loggers.levels()]
    .filter(([name]) => keys === null || keys.length === 0 || keys.includes(name))
    .map(([name, value]) => ({
      name,
      value,
      readOnly: false,
      configSource: DYNAMIC_BROKER_LOGGER_CONFIG,
      isSensitive: false,
      synonyms: [],
      configType: 0,
      documentation: '',
    }));
}

/** Applies all of the changes or none (`RuntimeLoggerManager`, 3.9). */
export function alterLoggers(
  { loggers, log }: { loggers: LoggerLevels; log: Log },
  alterations: readonly ConfigAlteration[],
  validateOnly: boolean,
): ApiError {
  const known = loggers.levels();
  for (const alteration of alterations) {
    const refusal = refusalOf(alteration, known);
    if (refusal !== null) return refusal;
  }
  if (validateOnly) return noError;
  for (const { name, value, operation } of alterations) {
    const level = OPERATIONS[operation] === 'SET' ? levelOf(value) : undefined;
    loggers.set(name, level);
    log.warn(level ? `Updated the log level of ${name} to ${level}` : `Unset the log level of ${name}`);
  }
  return noError;
}

function levelOf(value: string | null): LoggerLevel | undefined {
  return LEVELS.find((level) => level === value);
}

function refusalOf(
  { name, value, operation }: ConfigAlteration,
  known: ReadonlyMap<string, string>,
): ApiError | null {
  const kind = OPERATIONS[operation];
  if (kind !== 'SET' && kind !== 'DELETE') {
    const what = kind === undefined ? `Unknown operation type ${operation}` : `${kind} operation`;
    return apiError(ErrorCode.INVALID_REQUEST, `${what} is not allowed for the BROKER_LOGGER resource`);
  }
  if (!known.has(name)) return apiError(ErrorCode.INVALID_CONFIG, `Logger ${name} does not exist!`);
  if (kind === 'DELETE') {
    if (name !== 'root') return null;
    return apiError(ErrorCode.INVALID_REQUEST, 'Removing the log level of the root logger is not allowed');
  }
  if (levelOf(value) !== undefined) return null;
  return apiError(
    ErrorCode.INVALID_CONFIG,
    `Cannot set the log level of ${name} to ${value} as it is not a supported log level. Valid log levels are ${LEVELS.join(', ')}`,
  );
}
