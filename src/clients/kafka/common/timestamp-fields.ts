import type { Int64 } from '../../../base/int64.ts';

/** A timestamp as users get it: a number, and beyond 2^53, where that is only the nearest, the exact value too. */
export interface TimestampFields {
  readonly timestamp: number;
  readonly exactTimestamp?: bigint;
}

export function timestampFields(timestamp: Int64): TimestampFields {
  return typeof timestamp === 'number'
    ? { timestamp }
    : { timestamp: Number(timestamp), exactTimestamp: timestamp };
}
