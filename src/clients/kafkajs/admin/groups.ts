import { getOrPut } from '../../../base/collections.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { ListGroupsRequest, ListGroupsResponse } from '../../../wire/kafka/messages/16-list-groups.ts';
import { DeleteGroupsRequest, DeleteGroupsResponse } from '../../../wire/kafka/messages/42-delete-groups.ts';
import { protocolError, throwIfCode } from '../common/error-types.ts';
import type { DeleteGroupsResult } from '../types/admin.ts';
import { KafkaJSDeleteGroupsError } from '../types/errors.ts';
import type { GroupOverview } from '../types/groups.ts';
import { type AdminCalls, check } from './admin-calls.ts';

/** The groups of all brokers. */
export async function listGroups(calls: AdminCalls): Promise<{ groups: GroupOverview[] }> {
  await calls.cluster.refreshMetadata();
  const responses = await Promise.all(
    calls.cluster
      .getNodeIds()
      .map((nodeId) =>
        calls.cluster.request(
          nodeId,
          { request: ListGroupsRequest, response: ListGroupsResponse },
          {},
          { versions: { min: 0, max: 3 } },
        ),
      ),
  );
  const groups = responses.flatMap((response) => {
    throwIfCode(response.errorCode);
    return response.groups.map(({ groupId, protocolType }) => ({ groupId, protocolType }));
  });
  return { groups };
}

/** Deletes the groups that it can, then rejects with a KafkaJSDeleteGroupsError that lists any others. */
export async function deleteGroups(calls: AdminCalls, groupIds: string[]): Promise<DeleteGroupsResult[]> {
  check(Array.isArray(groupIds), `Invalid groupIds array ${groupIds}`);
  // kafkajs prints the result of its check, not the name.
  check(
    groupIds.every((groupId) => typeof groupId === 'string'),
    'Invalid groupId name: true',
  );
  return calls.retryingAfter(
    ['NOT_CONTROLLER', 'GROUP_COORDINATOR_NOT_AVAILABLE'],
    'delete groups',
    async () => {
      const results = await requestDeletion(calls, groupIds);
      const failed = results.filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
      if (failed.length > 0) throw new KafkaJSDeleteGroupsError('Error in DeleteGroups', failed as never);
      return results;
    },
  );
}

async function requestDeletion(
  calls: AdminCalls,
  groupIds: readonly string[],
): Promise<DeleteGroupsResult[]> {
  const byCoordinator = new Map<number, string[]>();
  for (const groupId of groupIds) {
    // A deletion is not retried, so it must not rely on a cached coordinator.
    calls.cluster.coordinatorMoved(groupId, ErrorCode.NOT_COORDINATOR);
    getOrPut(byCoordinator, await calls.cluster.coordinatorOf(groupId), () => []).push(groupId);
  }
  const responses = await Promise.all(
    [...byCoordinator].map(([nodeId, groupsNames]) =>
      calls.cluster.request(
        nodeId,
        { request: DeleteGroupsRequest, response: DeleteGroupsResponse },
        { groupsNames },
      ),
    ),
  );
  return responses.flatMap(({ results }) =>
    results.map(({ groupId, errorCode }) => {
      calls.cluster.coordinatorMoved(groupId, errorCode);
      return errorCode === ErrorCode.NONE
        ? { groupId, errorCode }
        : { groupId, errorCode, error: protocolError(errorCode) };
    }),
  );
}
