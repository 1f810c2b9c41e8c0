import type { FileRead } from '../common/file-io.ts';

/** The steps, other than file reads, that a cleaning yields. */
export type CleaningPause =
  /** Reports written bytes, which count against `log.cleaner.io.max.bytes.per.second`. */
  | { readonly kind: 'written'; readonly bytes: number }
  /** Waits for I/O on the log's files. The work starts in the same turn and is never aborted. */
  | { readonly kind: 'wait'; readonly what: string; readonly work: () => Promise<void> }
  /** Yields to the event loop. */
  | { readonly kind: 'turn' };

/** A cleaner computation, which {@link LogCleaner} runs step by step. */
export type Cleaning<T> = Generator<FileRead | CleaningPause, T, Buffer>;

/** Records processed before yielding to the event loop. Takes a few milliseconds. */
export const RECORDS_PER_TURN = 4096;
