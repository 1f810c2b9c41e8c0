import type { FileRead } from '../common/file-io.ts';

/** What a cleaning asks for beside bytes to read. */
export type CleaningPause =
  /** Bytes were written, which count against `log.cleaner.io.max.bytes.per.second`. */
  | { readonly kind: 'written'; readonly bytes: number }
  /** Go on when work on the log's files is done. It begins in the same turn, and is not aborted. */
  | { readonly kind: 'wait'; readonly what: string; readonly work: () => Promise<void> }
  /** Let others have a turn. */
  | { readonly kind: 'turn' };

/** A computation of the cleaner, run by {@link LogCleaner} a piece at a time. */
export type Cleaning<T> = Generator<FileRead | CleaningPause, T, Buffer>;

/** How many records are gone through before others have a turn: a few milliseconds. */
export const RECORDS_PER_TURN = 4096;
