import type { Int64 } from '../../../base/int64.ts';

/** A timestamp in the public API: a number, plus the exact value if the number is rounded (beyond 2^53). */
export interface TimestampFields {
  readonly timestamp: number;
  readonly exactTimestamp?: bigint;
}

export function timestampFields(timestamp: Int64): TimestampFields {
  return typeof timestamp === 'number'
    ? { timestamp }
    : { timestamp: Number(timestamp), exactTimestamp: timestamp };
}
