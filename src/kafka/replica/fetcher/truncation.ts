import type { EpochEndOffset } from '../../log/common/log-types.ts';

/** The follower log state needed to compute a truncation. */
export interface TruncatedLog {
  readonly logEndOffset: number;
  /** The end of the largest local epoch at or below this one. Both fields are -1 if there is none. */
  endOffsetForEpoch(leaderEpoch: number): EpochEndOffset;
}

export interface Truncation {
  readonly offset: number;
  /** False if the leader must be asked again, about an earlier epoch. */
  readonly complete: boolean;
}

/**
 * Computes a follower's truncation offset from the leader's end offset for the follower's last epoch
 * (KIP-101, KIP-279, `AbstractFetcherThread.getOffsetTruncationState`). `initialOffset` is the initial fetch
 * offset.
 */
export function truncationFor(
  log: TruncatedLog,
  response: EpochEndOffset,
  initialOffset: number,
): Truncation {
  const { leaderEpoch, endOffset } = response;
  if (endOffset < 0) return { offset: initialOffset, complete: true };
  const leaderEnd = Math.min(endOffset, log.logEndOffset);
  // A leader from before KIP-279 does not return the epoch.
  if (leaderEpoch < 0) return { offset: leaderEnd, complete: true };
  const own = log.endOffsetForEpoch(leaderEpoch);
  if (own.leaderEpoch < 0) return { offset: leaderEnd, complete: true };
  if (own.leaderEpoch === leaderEpoch) {
    return { offset: Math.min(own.endOffset, leaderEnd), complete: true };
  }
  // The leader's epoch is unknown here. Truncate to the end of our previous epoch, then ask about that one.
  return { offset: Math.min(own.endOffset, log.logEndOffset), complete: false };
}
