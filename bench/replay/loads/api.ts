import { ProduceRequest, ProduceResponse } from '../../../src/wire/kafka/messages/00-produce.ts';
import { FetchRequest, FetchResponse } from '../../../src/wire/kafka/messages/01-fetch.ts';
import { ListOffsetsRequest, ListOffsetsResponse } from '../../../src/wire/kafka/messages/02-list-offsets.ts';
import { MetadataRequest, MetadataResponse } from '../../../src/wire/kafka/messages/03-metadata.ts';
import {
  OffsetCommitRequest,
  OffsetCommitResponse,
} from '../../../src/wire/kafka/messages/08-offset-commit.ts';
import { OffsetFetchRequest, OffsetFetchResponse } from '../../../src/wire/kafka/messages/09-offset-fetch.ts';
import {
  FindCoordinatorRequest,
  FindCoordinatorResponse,
} from '../../../src/wire/kafka/messages/10-find-coordinator.ts';
import { JoinGroupRequest, JoinGroupResponse } from '../../../src/wire/kafka/messages/11-join-group.ts';
import { HeartbeatRequest, HeartbeatResponse } from '../../../src/wire/kafka/messages/12-heartbeat.ts';
import { SyncGroupRequest, SyncGroupResponse } from '../../../src/wire/kafka/messages/14-sync-group.ts';
import {
  DescribeGroupsRequest,
  DescribeGroupsResponse,
} from '../../../src/wire/kafka/messages/15-describe-groups.ts';
import { ListGroupsRequest, ListGroupsResponse } from '../../../src/wire/kafka/messages/16-list-groups.ts';
import {
  DeleteRecordsRequest,
  DeleteRecordsResponse,
} from '../../../src/wire/kafka/messages/21-delete-records.ts';
import {
  InitProducerIdRequest,
  InitProducerIdResponse,
} from '../../../src/wire/kafka/messages/22-init-producer-id.ts';
import {
  OffsetForLeaderEpochRequest,
  OffsetForLeaderEpochResponse,
} from '../../../src/wire/kafka/messages/23-offset-for-leader-epoch.ts';
import {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
} from '../../../src/wire/kafka/messages/24-add-partitions-to-txn.ts';
import {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
} from '../../../src/wire/kafka/messages/25-add-offsets-to-txn.ts';
import { EndTxnRequest, EndTxnResponse } from '../../../src/wire/kafka/messages/26-end-txn.ts';
import {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../../src/wire/kafka/messages/28-txn-offset-commit.ts';
import {
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
} from '../../../src/wire/kafka/messages/35-describe-log-dirs.ts';
import {
  DeleteGroupsRequest,
  DeleteGroupsResponse,
} from '../../../src/wire/kafka/messages/42-delete-groups.ts';
import {
  ElectLeadersRequest,
  ElectLeadersResponse,
} from '../../../src/wire/kafka/messages/43-elect-leaders.ts';
import {
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from '../../../src/wire/kafka/messages/46-list-partition-reassignments.ts';
import {
  OffsetDeleteRequest,
  OffsetDeleteResponse,
} from '../../../src/wire/kafka/messages/47-offset-delete.ts';
import {
  DescribeProducersRequest,
  DescribeProducersResponse,
} from '../../../src/wire/kafka/messages/61-describe-producers.ts';
import {
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
} from '../../../src/wire/kafka/messages/65-describe-transactions.ts';

/** The replayed APIs, in versions that Apache Kafka 3.9 also serves. */
export const api = {
  produce: [ProduceRequest, ProduceResponse, 9],
  fetch: [FetchRequest, FetchResponse, 12],
  listOffsets: [ListOffsetsRequest, ListOffsetsResponse, 7],
  metadata: [MetadataRequest, MetadataResponse, 12],
  offsetCommit: [OffsetCommitRequest, OffsetCommitResponse, 8],
  offsetFetch: [OffsetFetchRequest, OffsetFetchResponse, 8],
  findCoordinator: [FindCoordinatorRequest, FindCoordinatorResponse, 4],
  joinGroup: [JoinGroupRequest, JoinGroupResponse, 3],
  heartbeat: [HeartbeatRequest, HeartbeatResponse, 4],
  syncGroup: [SyncGroupRequest, SyncGroupResponse, 4],
  describeGroups: [DescribeGroupsRequest, DescribeGroupsResponse, 5],
  listGroups: [ListGroupsRequest, ListGroupsResponse, 4],
  deleteRecords: [DeleteRecordsRequest, DeleteRecordsResponse, 2],
  initProducerId: [InitProducerIdRequest, InitProducerIdResponse, 4],
  offsetForLeaderEpoch: [OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, 4],
  addPartitionsToTxn: [AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, 3],
  addOffsetsToTxn: [AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, 3],
  endTxn: [EndTxnRequest, EndTxnResponse, 3],
  txnOffsetCommit: [TxnOffsetCommitRequest, TxnOffsetCommitResponse, 3],
  describeLogDirs: [DescribeLogDirsRequest, DescribeLogDirsResponse, 4],
  deleteGroups: [DeleteGroupsRequest, DeleteGroupsResponse, 2],
  electLeaders: [ElectLeadersRequest, ElectLeadersResponse, 2],
  listPartitionReassignments: [ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, 0],
  offsetDelete: [OffsetDeleteRequest, OffsetDeleteResponse, 0],
  describeProducers: [DescribeProducersRequest, DescribeProducersResponse, 0],
  describeTransactions: [DescribeTransactionsRequest, DescribeTransactionsResponse, 0],
} as const;
