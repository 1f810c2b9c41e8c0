import type { Admin } from '../../../clients/kafka/admin/admin.ts';
import { isKafkaError, KafkaError } from '../../../clients/kafka/common/kafka-error.ts';
import type { Overview, RaftMember } from '../../api/overview.ts';
import { toFailure } from '../common/console-error.ts';

/** Short, so that a leaderless KRaft quorum does not block the rest of the overview. */
const QUORUM_TIMEOUT_MS = 3000;

/** With KRaft, metadata reports an arbitrary broker as the controller, so this uses the quorum leader. */
export function controllerOf(inMetadata: number, raft: Overview['raft']): number | null {
  if (raft === null) return inMetadata >= 0 ? inMetadata : null;
  return 'code' in raft ? null : (raft.find(({ role }) => role === 'leader')?.id ?? null);
}

export async function raftOf(admin: Admin, signal: AbortSignal): Promise<Overview['raft']> {
  try {
    const { leaderId, voters, observers } = await admin.describeMetadataQuorum({
      signal,
      timeoutMs: QUORUM_TIMEOUT_MS,
    });
    const end = voters.find(({ replicaId }) => replicaId === leaderId)?.logEndOffset ?? 0;
    const member = ({ replicaId: id, logEndOffset }: (typeof voters)[number], role: RaftMember['role']) => ({
      id,
      role,
      logEndOffset,
      lag: Math.max(0, end - logEndOffset),
    });
    return [
      ...voters.map((voter) => member(voter, voter.replicaId === leaderId ? 'leader' : 'follower')),
      ...observers.map((observer) => member(observer, 'observer')),
    ];
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    const failure = toFailure(error);
    return isKafkaError(error, 'UNSUPPORTED') ? null : failure;
  }
}
