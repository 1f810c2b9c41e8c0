import { errorMessage } from '../../base/error-message.ts';
import { timestampOf } from '../../base/time.ts';
import { UsageError } from './subcommand.ts';

/**
 * A start position: either end of the log, the committed offset, an offset, N records before the end, or a
 * timestamp.
 */
export type Begin =
  | 'beginning'
  | 'end'
  | 'stored'
  | { readonly offset: number }
  | { readonly beforeEnd: number }
  | { readonly timestampMs: number };

/** Parses the time that follows the `@` in an option's value. Throws {@link UsageError}. */
export function parseTime(text: string, option: string, nowMs: number): number {
  try {
    return timestampOf(text, `the time in ${option}`, nowMs);
  } catch (error) {
    throw new UsageError(errorMessage(error));
  }
}

/**
 * Parses a position like kcat's `-o`: `beginning`, `end`, `stored`, `5`, `-5` or `s@TIME`. Throws
 * {@link UsageError}.
 */
export function parseBegin(text: string, nowMs: number): Begin {
  if (text === 'beginning' || text === 'earliest' || text === 'start') return 'beginning';
  if (text === 'end' || text === 'latest') return 'end';
  if (text === 'stored') return 'stored';
  if (/^\d+$/.test(text)) return { offset: Number(text) };
  if (/^-\d+$/.test(text)) return { beforeEnd: -Number(text) };
  if (/^s?@/.test(text)) return { timestampMs: parseTime(text.replace(/^s?@/, ''), '--offset', nowMs) };
  if (text.startsWith('e@')) throw new UsageError(`--offset is the start: specify --until ${text.slice(1)}`);
  throw new UsageError(
    `--offset ${text}: specify beginning, end, stored, an offset, -N for the last N records, or s@ and a time`,
  );
}

/** An exclusive end position. */
export type Until = { readonly offset: number } | { readonly timestampMs: number };

/** Parses an offset, `@TIME` or kcat's `e@TIME`. Throws {@link UsageError}. */
export function parseUntil(text: string, nowMs: number): Until {
  if (/^\d+$/.test(text)) return { offset: Number(text) };
  if (/^e?@/.test(text)) return { timestampMs: parseTime(text.replace(/^e?@/, ''), '--until', nowMs) };
  throw new UsageError(
    `--until ${text}: specify an offset, or a time such as @2026-01-31T12:00:00Z or @-30m`,
  );
}

/** Whether both positions are offsets or both are times, and the start is the later one. */
export function isAfter(begin: Begin, until: Until): boolean {
  if (typeof begin === 'string') return false;
  if ('offset' in until) return 'offset' in begin && begin.offset > until.offset;
  return 'timestampMs' in begin && begin.timestampMs > until.timestampMs;
}
