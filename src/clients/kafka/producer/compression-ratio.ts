/**
 * How far the estimate moves when batches compress worse or better than expected
 * (`CompressionRatioEstimator`).
 */
const WORSENING = 0.05;
const IMPROVEMENT = 0.005;
/** Overestimates slightly, so that few batches end up too large. */
const SAFETY_FACTOR = 1.05;

/** Estimates a topic's compression ratio from the batches already sent. */
export class CompressionRatio {
  private readonly isCompressed: boolean;
  private ratio = 1;

  constructor(isCompressed: boolean) {
    this.isCompressed = isCompressed;
  }

  /** The estimated compressed size of `bytes`. */
  estimate(bytes: number): number {
    return this.isCompressed ? bytes * this.ratio * SAFETY_FACTOR : bytes;
  }

  observe(plainBytes: number, compressedBytes: number): void {
    if (!this.isCompressed) return;
    const observed = compressedBytes / plainBytes;
    this.ratio =
      observed > this.ratio
        ? Math.max(this.ratio + WORSENING, observed)
        : Math.max(this.ratio - IMPROVEMENT, observed);
  }

  /** Returns to a conservative estimate after a batch was too large. */
  reset(observed: number): void {
    this.ratio = Math.max(1, observed);
  }
}
