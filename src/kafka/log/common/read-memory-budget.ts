import type { BufferLender } from './file-io.ts';
import type { FileSlice } from './file-slices.ts';
import type { RangeVerifier } from './verified-range.ts';

/**
 * Memory and file slices that a fetch may hold until its response is sent. The creator releases them. It also lends the
 * buffers in which a slice is verified.
 */
export interface ReadRoom extends BufferLender {
  /** Reserves memory for `bytes`. If it returns false, the data must stay in its file. */
  take(bytes: number): boolean;
  /** Reserves memory for records that cannot stay in their files. Returns how many of `bytes` may be read. */
  takeUpTo(bytes: number): number;
  /** Like `take` with a higher limit, for a follower's records that are in memory already. */
  takeCached?(bytes: number): boolean;
  /** Whether this many committed bytes should be sent straight from the file (zero-copy). */
  prefersFile?(bytes: number, otherwise: 'read' | 'in memory'): boolean;
  /** Verifies the bytes that are sent straight from the file. */
  readonly ahead?: RangeVerifier;
  keep(slice: FileSlice): void;
  /** Releases everything read so far, because it will be read again. */
  clear(): void;
}
