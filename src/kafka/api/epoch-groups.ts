import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { EpochGroup } from '../coordinator/group/epoch/epoch-group.ts';
import {
  type HeldPartitions,
  listPartitions,
  type Partitions,
} from '../coordinator/group/epoch/partitions.ts';
import type { EpochGroupKind, MemberProfile } from '../coordinator/group/epoch/records.ts';
import { type HeartbeatAnswer, Refusal } from '../coordinator/group/epoch/requests.ts';
import type { ClusterImage } from '../metadata/cluster-image.ts';
import { allEpochGroupOperations } from './authorized-operations.ts';
import { type GroupApi, javaHostText } from './group-request.ts';
import type { RequestContext } from './handler.ts';

/** What the requests of consumer groups and of share groups have in common. */

export function senderOf({ clientId, connection }: RequestContext): { clientId: string; clientHost: string } {
  return { clientId: clientId ?? '', clientHost: javaHostText(connection.clientHost) };
}

export function errorFields({ error, message }: { readonly error: number; readonly message: string | null }) {
  return { errorCode: error, errorMessage: message };
}

export function heartbeatResponse(result: HeartbeatAnswer | Refusal) {
  if (result instanceof Refusal)
    return { throttleTimeMs: 0, memberEpoch: 0, heartbeatIntervalMs: 0, ...errorFields(result) };
  const { memberId, memberEpoch, heartbeatIntervalMs, assignment } = result;
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch,
    heartbeatIntervalMs,
    assignment: assignment === null ? null : { topicPartitions: assignment },
  };
}

/** Without those of topics that are gone. */
export function namedPartitions(image: ClusterImage, ...parts: readonly (Partitions | HeldPartitions)[]) {
  const topicPartitions = listPartitions(...parts).flatMap(({ topicId, partitions }) => {
    const topicName = image.topicById(topicId)?.name;
    return topicName === undefined ? [] : [{ topicId, topicName, partitions }];
  });
  return { topicPartitions };
}

/** `more` gives what members of that kind have besides. */
export function describeEpochGroups<M>(
  { coordinator, image }: GroupApi,
  kind: EpochGroupKind,
  request: { readonly groupIds: readonly string[]; readonly includeAuthorizedOperations: boolean },
  more: (group: EpochGroup, memberId: string, profile: MemberProfile) => M,
) {
  const groups = request.groupIds.map((groupId) => {
    const { epochs } = coordinator;
    const found = epochs.serves(kind)
      ? epochs.describe(kind, groupId)
      : new Refusal(ErrorCode.UNSUPPORTED_VERSION);
    if (found instanceof Refusal) {
      const nothing = { groupState: '', groupEpoch: 0, assignmentEpoch: 0, assignorName: '', members: [] };
      return { groupId, ...nothing, ...errorFields(found) };
    }
    const { group, assignor } = found;
    return {
      errorCode: ErrorCode.NONE,
      groupId,
      groupState: group.state,
      groupEpoch: group.epoch,
      assignmentEpoch: group.assignmentEpoch,
      assignorName: assignor,
      members: Array.from(group.members, ([memberId, profile]) => {
        const { epoch, assigned, revoking } = group.progressOf(memberId);
        return {
          memberId,
          rackId: profile.rackId,
          memberEpoch: epoch,
          clientId: profile.clientId,
          clientHost: profile.clientHost,
          subscribedTopicNames: profile.topicNames,
          assignment: namedPartitions(image(), assigned, revoking),
          ...more(group, memberId, profile),
        };
      }),
      ...(request.includeAuthorizedOperations ? { authorizedOperations: allEpochGroupOperations } : {}),
    };
  });
  return { throttleTimeMs: 0, groups };
}
