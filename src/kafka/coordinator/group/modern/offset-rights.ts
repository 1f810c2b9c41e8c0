import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import type { ClusterImage } from '../../../metadata/cluster-image.ts';
import type { ModernGroup } from '../state/modern-group.ts';
import { type FetchingMember, type OffsetCommit, UNKNOWN_MEMBER_ID } from '../state/results.ts';

/** The error for a commit or fetch with the wrong epoch, in the terms of the member's protocol. */

function staleError(group: ModernGroup, memberId: string, isTransactional: boolean): number {
  const knowsEpochs = !isTransactional && group.members.get(memberId)?.classic === null;
  return knowsEpochs ? ErrorCode.STALE_MEMBER_EPOCH : ErrorCode.ILLEGAL_GENERATION;
}

/**
 * Validates an offset commit. An older epoch is accepted for partitions that the member has owned since then
 * (KIP-1251).
 */
export function checkModernCommit(
  group: ModernGroup,
  request: OffsetCommit,
  isTransactional: boolean,
  image: ClusterImage,
): number {
  const { memberId, generation, groupInstanceId, offsets } = request;
  if (group.kind === 'share') return ErrorCode.GROUP_ID_NOT_FOUND;
  if (generation < 0 && group.isEmpty) return ErrorCode.NONE;
  // Old producers do not send the member's identity.
  if (isTransactional && generation < 0 && memberId === UNKNOWN_MEMBER_ID && groupInstanceId === null)
    return ErrorCode.NONE;
  const profile = group.members.get(memberId);
  if (profile === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  if (!isTransactional && profile.classic === null && request.knowsEpochs !== true)
    return ErrorCode.UNSUPPORTED_VERSION;
  const { epoch, assigned, revoking } = group.progressOf(memberId);
  if (generation === epoch) return ErrorCode.NONE;
  const hasHad = ({ topic, partition }: { topic: string; partition: number }): boolean => {
    const topicId = image.topic(topic)?.id ?? '';
    const since = assigned.get(topicId)?.get(partition) ?? revoking.get(topicId)?.get(partition);
    return since !== undefined && since <= generation;
  };
  return generation < epoch && offsets.every(hasHad)
    ? ErrorCode.NONE
    : staleError(group, memberId, isTransactional);
}

/** Validates an offset fetch. Accepts non-members, and members with their current epoch. */
export function checkModernFetch(group: ModernGroup, member: FetchingMember | undefined): number {
  if (member === undefined || (member.memberId === null && member.memberEpoch < 0)) return ErrorCode.NONE;
  const memberId = member.memberId ?? UNKNOWN_MEMBER_ID;
  if (!group.members.has(memberId)) return ErrorCode.UNKNOWN_MEMBER_ID;
  return member.memberEpoch === group.progressOf(memberId).epoch
    ? ErrorCode.NONE
    : staleError(group, memberId, false);
}
