import type { WantedPartition } from '../../../../wire/kafka/fetch-session-handler.ts';
import type { AssignedPartition } from '../state/assigned-partition.ts';

/** How long a fetch may delay other requests and partitions. One that waits at most twice as long is never canceled. */
export const MAX_BLOCKING_MS = 250;
/** A partition that keeps failing waits for the next fetch, because each cancellation costs a connection. */
const MAX_FAILURES_TO_CANCEL = 5;

/** A partition in a fetch request, with its state when the request was sent. */
export interface RequestedPartition extends WantedPartition {
  readonly assigned: AssignedPartition;
  readonly jumps: number;
}

/** A fetch in flight. The protocol cannot add a partition to it: only closing its connection ends it early. */
export class PendingFetch {
  readonly requested: readonly RequestedPartition[];
  readonly startMs: number;
  readonly maxWaitMs: number;
  private byPartition: Map<AssignedPartition, RequestedPartition> | undefined;

  constructor(requested: readonly RequestedPartition[], startMs: number, maxWaitMs: number) {
    this.requested = requested;
    this.startMs = startMs;
    this.maxWaitMs = maxWaitMs;
  }

  /** The time until the fetch should be canceled for a partition that it does not serve. Undefined if it should not. */
  cancelInMs(partition: AssignedPartition, nowMs: number): number | undefined {
    if (partition.bufferedBytes > 0) return undefined;
    if (partition.failures > MAX_FAILURES_TO_CANCEL) return undefined;
    const ageMs = nowMs - this.startMs;
    const cancelAgeMs = Math.max(ageMs, partition.notBeforeMs - this.startMs, MAX_BLOCKING_MS);
    if (this.maxWaitMs - cancelAgeMs <= MAX_BLOCKING_MS) return undefined;
    this.byPartition ??= new Map(this.requested.map((one) => [one.assigned, one]));
    const one = this.byPartition.get(partition);
    return one === undefined || isStale(one) ? cancelAgeMs - ageMs : undefined;
  }
}

/**
 * Whether a response no longer applies: the partition was revoked, its position was changed, or another broker has returned
 * its records meanwhile. A response from before a leader change is stale too: an unclean leader may lack its records, and
 * the validation of the position does not cover them.
 */
export function isStale({
  assigned: partition,
  jumps,
  fetchOffset,
  currentLeaderEpoch,
}: RequestedPartition): boolean {
  if (partition.phase === 'validating' || partition.leaderEpoch !== currentLeaderEpoch) return true;
  return partition.gone || partition.jumps !== jumps || partition.fetchOffset !== fetchOffset;
}
