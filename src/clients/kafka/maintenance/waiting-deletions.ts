import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
} from '../../../wire/kafka/messages/45-alter-partition-reassignments.ts';
import {
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from '../../../wire/kafka/messages/46-list-partition-reassignments.ts';
import {
  deletionTag,
  RetiredBrokers,
  readDeletionTag,
  type WaitingDeletion,
  WaitingDeletions,
} from '../../../wire/kafka/waiting-deletions.ts';
import type { Admin } from '../admin/admin.ts';
import { AdminCall } from '../admin/admin-call.ts';
import type { CallOptions } from '../common/call-options.ts';
import { throwIfError } from '../common/kafka-error.ts';

/** The topic deletions that wait for offline brokers. Apache's controller reports none. */
export function listWaitingDeletions(
  admin: Admin,
  options: CallOptions = {},
): Promise<readonly WaitingDeletion[]> {
  const call = new AdminCall(admin.cluster, options);
  return call.withRetries(async () => {
    const response = await call.request(
      'controller',
      { request: ListPartitionReassignmentsRequest, response: ListPartitionReassignmentsResponse },
      { timeoutMs: call.brokerTimeoutMs, topics: [], ...deletionTag(WaitingDeletions, { deletions: [] }) },
    );
    throwIfError(response.errorCode, 'pending topic deletions', response.errorMessage);
    return readDeletionTag(WaitingDeletions, response)?.deletions ?? [];
  });
}

/** Lets the pending topic deletions complete without those of the brokers that are offline. */
export function retireBrokers(
  admin: Admin,
  brokers: readonly number[],
  options: CallOptions = {},
): Promise<void> {
  const call = new AdminCall(admin.cluster, options);
  return call.withRetries(async () => {
    const response = await call.request(
      'controller',
      { request: AlterPartitionReassignmentsRequest, response: AlterPartitionReassignmentsResponse },
      { timeoutMs: call.brokerTimeoutMs, topics: [], ...deletionTag(RetiredBrokers, { brokers }) },
    );
    throwIfError(response.errorCode, 'pending topic deletions', response.errorMessage);
  });
}
