/** Types for reading and replacing the kafkajs logger. */

import type { logLevel } from './constants.ts';
import type { Untyped } from './loose.ts';

export interface LoggerEntryContent {
  readonly timestamp: string;
  readonly message: string;
  logger?: Untyped;
  error?: Untyped;
  stack?: Untyped;
  broker?: Untyped;
  clientId?: Untyped;
  groupId?: Untyped;
  memberId?: Untyped;
  topic?: Untyped;
  partition?: Untyped;
  offset?: Untyped;
  retryCount?: Untyped;
  retryTime?: Untyped;
  [key: string]: unknown;
}

export interface LogEntry {
  namespace: string;
  level: logLevel;
  label: string;
  log: LoggerEntryContent;
}

export type logCreator = (logLevel: logLevel) => (entry: LogEntry) => void;

export type Logger = {
  info: (message: string, extra?: object) => void;
  error: (message: string, extra?: object) => void;
  warn: (message: string, extra?: object) => void;
  debug: (message: string, extra?: object) => void;
  namespace: (namespace: string, logLevel?: logLevel) => Logger;
  setLogLevel: (logLevel: logLevel) => void;
};
