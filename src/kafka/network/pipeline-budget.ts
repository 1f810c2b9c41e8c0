/** Number of requests that each connection may always have in flight. */
export const PIPELINE_ALLOWANCE = 64;
const LIMIT_BYTES = 32 * 1024 * 1024;
/** Estimated memory of a waiting request: its promises and timer, and its decoded partitions for each byte. */
const REQUEST_BYTES = 4096;
const DECODED_FACTOR = 8;

/**
 * Bounds the memory of the requests that a broker's connections have in flight beyond their allowance. Only requests
 * that wait together can share a sync, and librdkafka sends one for each partition.
 */
export class PipelineBudget {
  private freeBytes: number;

  constructor(limitBytes = LIMIT_BYTES) {
    this.freeBytes = limitBytes;
  }

  /** Whether a connection with this many requests in flight may begin another. */
  admits(inFlight: number): boolean {
    return inFlight < PIPELINE_ALLOWANCE || this.freeBytes > 0;
  }

  /** Counts that request. Returns the bytes to release when it leaves its connection's queue. */
  take(inFlight: number, requestBytes: number): number {
    const bytes = inFlight < PIPELINE_ALLOWANCE ? 0 : REQUEST_BYTES + DECODED_FACTOR * requestBytes;
    this.freeBytes -= bytes;
    return bytes;
  }

  release(bytes: number): void {
    this.freeBytes += bytes;
  }
}
