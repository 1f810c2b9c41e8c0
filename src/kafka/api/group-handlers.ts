import { type OffsetCommitApi, offsetCommitHandler } from './08-offset-commit.ts';
import { type OffsetFetchApi, offsetFetchHandler } from './09-offset-fetch.ts';
import { type FindCoordinatorApi, findCoordinatorHandler } from './10-find-coordinator.ts';
import { joinGroupHandler } from './11-join-group.ts';
import { heartbeatHandler } from './12-heartbeat.ts';
import { leaveGroupHandler } from './13-leave-group.ts';
import { syncGroupHandler } from './14-sync-group.ts';
import { describeGroupsHandler } from './15-describe-groups.ts';
import { listGroupsHandler } from './16-list-groups.ts';
import { type TxnOffsetCommitApi, txnOffsetCommitHandler } from './28-txn-offset-commit.ts';
import { deleteGroupsHandler } from './42-delete-groups.ts';
import { offsetDeleteHandler } from './47-offset-delete.ts';
import { consumerGroupHeartbeatHandler } from './68-consumer-group-heartbeat.ts';
import { consumerGroupDescribeHandler } from './69-consumer-group-describe.ts';
import { shareGroupHeartbeatHandler } from './76-share-group-heartbeat.ts';
import { shareGroupDescribeHandler } from './77-share-group-describe.ts';
import { describeShareGroupOffsetsHandler } from './90-describe-share-group-offsets.ts';
import { alterShareGroupOffsetsHandler } from './91-alter-share-group-offsets.ts';
import { deleteShareGroupOffsetsHandler } from './92-delete-share-group-offsets.ts';
import type { Handler } from './common/handler.ts';

export type GroupHandlersApi = OffsetCommitApi &
  OffsetFetchApi &
  TxnOffsetCommitApi &
  Omit<FindCoordinatorApi, 'groupPartition'>;

const SHARE_HANDLERS = [
  shareGroupHeartbeatHandler,
  shareGroupDescribeHandler,
  describeShareGroupOffsetsHandler,
  alterShareGroupOffsetsHandler,
  deleteShareGroupOffsetsHandler,
];

/** Creates the handlers of all group APIs. */
export function groupHandlers(api: GroupHandlersApi): Handler[] {
  const groupPartition = (groupId: string): number => api.coordinator.partitionFor(groupId);
  return [
    offsetCommitHandler(api),
    offsetFetchHandler(api),
    findCoordinatorHandler({ ...api, groupPartition }),
    joinGroupHandler(api),
    heartbeatHandler(api),
    leaveGroupHandler(api),
    syncGroupHandler(api),
    describeGroupsHandler(api),
    listGroupsHandler(api),
    deleteGroupsHandler(api),
    offsetDeleteHandler(api),
    txnOffsetCommitHandler(api),
    consumerGroupHeartbeatHandler(api),
    consumerGroupDescribeHandler(api),
    ...(api.coordinator.epochs.serves('share') ? SHARE_HANDLERS.map((make) => make(api)) : []),
  ];
}
