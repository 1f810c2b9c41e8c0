import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { isKafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Inspector } from '../common/inspector.ts';

export interface GroupState {
  readonly groupId: string;
  readonly isShareGroup: boolean;
  readonly isRebalancing: boolean;
  /** Whether it has consumers, but none of them has a partition. */
  readonly isUnassigned: boolean;
  readonly memberIds: readonly string[];
  readonly assigned: readonly TopicPartition[];
}

/** A group can be deleted after it was listed. */
function unlessDeleted(error: unknown): undefined {
  if (!isKafkaError(error, 'GROUP_ID_NOT_FOUND')) throw error;
}

/** Describes all groups. Only consumer groups and share groups have assigned partitions. */
export async function surveyGroups({ admin }: Inspector): Promise<GroupState[]> {
  const states = (await admin.listGroups()).map(async ({ groupId, protocolType, state }) => {
    const isShareGroup = protocolType === 'share';
    const isRebalancing = state !== 'Stable' && state !== 'Empty';
    const group = { groupId, isShareGroup, isRebalancing, isUnassigned: false };
    if (state === 'Empty') return { ...group, memberIds: [], assigned: [] };
    if (!isShareGroup && protocolType !== 'consumer') {
      const members =
        (await admin.describeClassicGroups([groupId]).catch(unlessDeleted))?.get(groupId)?.members ?? [];
      return { ...group, memberIds: members.map(({ memberId }) => memberId), assigned: [] };
    }
    const described = isShareGroup
      ? admin.describeShareGroups([groupId])
      : admin.describeConsumerGroups([groupId]);
    const members = (await described.catch(unlessDeleted))?.get(groupId)?.members ?? [];
    const assigned = members.flatMap(({ assignment }) => assignment);
    const memberIds = members.map(({ memberId }) => memberId);
    return { ...group, isUnassigned: memberIds.length > 0 && assigned.length === 0, memberIds, assigned };
  });
  return Promise.all(states);
}
