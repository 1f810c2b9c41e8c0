import type { ClusterImage } from '../metadata/cluster-image.ts';
import type { FetchingClient } from './fetch.ts';
import type { Partition } from './partition/partition.ts';

/** `replica.selector.class`: how a consumer's preferred read replica is chosen. */
export type ReplicaSelection = 'leader' | 'rack-aware';

interface Candidate {
  readonly brokerId: number;
  readonly logEndOffset: number;
  readonly caughtUpMs: number;
}

/**
 * Selects the most caught-up in-sync replica in the client's rack that has the offset (KIP-392,
 * RackAwareReplicaSelector). Returns -1 if that is the leader or there is none.
 */
export function selectReadReplica(
  image: ClusterImage,
  partition: Partition,
  client: FetchingClient,
  fetchOffset: number,
): number {
  const { leadership, leaderId } = partition;
  if (leadership === undefined || client.rack === '') return -1;
  const isInRack = (id: number): boolean => {
    const broker = image.broker(id);
    const isReachable = broker?.endpoints.some(({ listenerName }) => listenerName === client.listenerName);
    return isReachable === true && broker?.rack === client.rack;
  };
  if (isInRack(leaderId)) return -1;
  let best: Candidate | undefined;
  for (const [brokerId, follower] of leadership.followerStates) {
    const logEndOffset = follower.logEnd.messageOffset;
    const hasOffset = logEndOffset >= fetchOffset && follower.logStartOffset <= fetchOffset;
    if (!hasOffset || !leadership.isr.has(brokerId) || !isInRack(brokerId)) continue;
    const candidate = { brokerId, logEndOffset, caughtUpMs: follower.lastCaughtUpMs };
    if (best === undefined || isBetter(candidate, best)) best = candidate;
  }
  return best?.brokerId ?? -1;
}

/** Orders by log end offset, then last caught-up time, then broker id, like `ReplicaView.comparator`. */
function isBetter(one: Candidate, other: Candidate): boolean {
  const ahead = one.logEndOffset - other.logEndOffset || one.caughtUpMs - other.caughtUpMs;
  return ahead > 0 || (ahead === 0 && one.brokerId > other.brokerId);
}
