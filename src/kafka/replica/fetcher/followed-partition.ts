import type { UnifiedLog } from '../../log/unified-log.ts';
import type { Partition } from '../partition/partition.ts';
import type { ReplicationProtocol } from './leader-port.ts';
import type { WantedPartition } from './requesting-session.ts';

/** A partition to follow, as the controller has said. */
export interface FollowedPartition {
  readonly partition: Partition;
  readonly topicId: string;
  readonly leaderEpoch: number;
}

/**
 * Phases: truncating -> fetching, when the log is known to be a prefix of the leader's; fetching -> out-of-range ->
 * fetching, when the leader does not have the offset. From each of them by way of cutting, in which the leader is asked
 * nothing, when records have to go.
 */
export interface Entry extends FollowedPartition {
  readonly key: string;
  fetchOffset: number;
  /** -1 when the leader is not to look for divergence. */
  lastFetchedEpoch: number;
  phase: 'truncating' | 'cutting' | 'fetching' | 'out-of-range';
  /** Out of range: the leader's log end, once it has told. */
  leaderEndOffset: number | undefined;
  /** Monotonic time; nothing is asked about it before. */
  notBeforeMs: number;
  /** Waits until what is here is stored. */
  settling: boolean;
  /** Behind the leader's high watermark; undefined before the first answer. */
  lag: number | undefined;
}

/** As `ReplicaManager.initialFetchOffset` and `AbstractFetcherThread.partitionFetchState`. */
export function entryOf(
  key: string,
  followed: FollowedPartition,
  log: UnifiedLog,
  protocol: ReplicationProtocol,
): Entry {
  const { partition, topicId, leaderEpoch } = followed;
  const epoch = protocol.truncatesOnFetch ? log.latestEpoch : undefined;
  return {
    partition,
    topicId,
    leaderEpoch,
    key,
    fetchOffset: epoch === undefined ? log.highWatermark : log.logEndOffset,
    lastFetchedEpoch: epoch ?? -1,
    phase: epoch === undefined ? 'truncating' : 'fetching',
    leaderEndOffset: undefined,
    notBeforeMs: 0,
    settling: false,
    lag: undefined,
  };
}

/** Whether an answer is to what would be asked now. */
export function isResponseCurrent(entry: Entry, asked: WantedPartition): boolean {
  return (
    entry.phase === 'fetching' &&
    asked.fetchOffset === entry.fetchOffset &&
    asked.currentLeaderEpoch === entry.leaderEpoch &&
    asked.topicId === entry.topicId
  );
}
