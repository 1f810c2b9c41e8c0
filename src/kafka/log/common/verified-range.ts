import type { FileComputation, ReadableFile } from './file-io.ts';

/** A position between two batches, and the offset after the first of them. */
export interface BatchEnd {
  readonly position: number;
  readonly offset: number;
}

export interface VerifiedRange {
  readonly records: ReadableFile;
  readonly sizeBytes: number;
  /** The position of the first batch. */
  readonly from: number;
  /** The offset after the batch before it, if that is known. */
  readonly afterPrevious: number | undefined;
  /** The base offset of the next segment, or the log end offset. */
  readonly afterSegment: () => number;
  /** Batches that end after this position, or reach `limitOffset`, are left out. */
  readonly to: number;
  readonly limitOffset: number;
}

/** The parts of a segment that tell whether its bytes are still the same. */
export interface WatchedSegment {
  readonly cuts: number;
  readonly slices: { readonly isLeftOver: boolean };
}

export interface RangeVerifier {
  /**
   * Returns the end of the batches that can be served. `cuts` is the segment's number of truncations when the range
   * was located.
   */
  verify(segment: WatchedSegment, cuts: number, range: VerifiedRange): FileComputation<BatchEnd>;
}
