/** The requests of producers, consumers and ZooKeeper clients that are each used once. */
import assert from 'node:assert/strict';
import { OPEN_ACL } from '../../src/clients/zookeeper/core/multi-operations.ts';
import { OpCode } from '../../src/wire/zookeeper/op-codes.ts';
import { until } from '../../tools/until.ts';
import { WAIT } from '../compat/endurance/workload.ts';
import { offer } from '../support/kafka/group-requests.ts';
import { testBatch } from '../support/kafka/log-batches.ts';
import * as api from '../support/kafka/pairs.ts';
import { RawZkClient } from '../support/zookeeper/raw-zk-client.ts';
import { type Client, net } from './client.ts';
import { EXPIRY_MS } from './small-limits.ts';

const EPHEMERAL_SEQUENTIAL = 3;
const timeoutMs = WAIT.withinMs;

export interface Partition {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number;
}

export async function coordinatorOf(
  client: Client,
  type: 'group' | 'transaction',
  key: string,
): Promise<number> {
  return (await client.call(0, [api.FindCoordinator, 3], { key, keyType: type === 'group' ? 0 : 1 })).nodeId;
}

/** Writes one transaction with a new producer. */
export async function transact(
  client: Client,
  transactionalId: string,
  { topic, partition, leader }: Partition,
  committed: boolean,
): Promise<void> {
  const coordinator = await coordinatorOf(client, 'transaction', transactionalId);
  const { producerId, producerEpoch } = await client.call(coordinator, [api.InitProducerId, 4], {
    transactionalId,
    transactionTimeoutMs: timeoutMs,
  });
  await client.call(coordinator, [api.AddPartitionsToTxn, 3], {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
  });
  const records = testBatch({
    count: 4,
    timestamp: Date.now(),
    producerId,
    producerEpoch,
    baseSequence: 0,
    transactional: true,
  });
  await client.call(leader, [api.Produce, 9], {
    transactionalId,
    acks: -1,
    timeoutMs,
    topicData: [{ name: topic, partitionData: [{ index: partition, records }] }],
  });
  await client.call(coordinator, [api.EndTxn, 3], { transactionalId, producerId, producerEpoch, committed });
}

/** Reads in a new fetch session. Unless `closes` is set, the broker has to evict the session. */
export async function fetchInSession(
  client: Client,
  { topic, partition, leader }: Partition,
  closes: boolean,
): Promise<void> {
  const open = async (): Promise<number | false> => {
    const response = await client.call(leader, [api.Fetch, 12], {
      maxWaitMs: 500,
      minBytes: 1,
      isolationLevel: 1,
      sessionEpoch: 0,
      forgottenTopicsData: [],
      topics: [{ topic, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 65_536 }] }],
    });
    return response.sessionId !== 0 && response.sessionId;
  };
  const sessionId = await until('the broker has room for a fetch session', open, WAIT);
  if (closes)
    await client.call(leader, [api.Fetch, 12], {
      sessionId,
      sessionEpoch: -1,
      maxWaitMs: 0,
      minBytes: 0,
      topics: [],
      forgottenTopicsData: [],
    });
}

interface Membership {
  readonly memberId: string;
  readonly generationIdOrMemberEpoch: number;
  leave(): Promise<unknown>;
}

/** A group has the name of the topic that it subscribes to. */
type Join = (client: Client, coordinator: number, groupId: string) => Promise<Membership>;

export const joinClassicGroup: Join = async (client, coordinator, groupId) => {
  const request = {
    groupId,
    sessionTimeoutMs: timeoutMs,
    rebalanceTimeoutMs: timeoutMs,
    protocolType: 'consumer',
    protocols: [offer('range', [], [groupId])],
  };
  const { memberId } = await client.call(coordinator, [api.JoinGroup, 9], { ...request, memberId: '' });
  const { generationId } = await client.call(coordinator, [api.JoinGroup, 9], { ...request, memberId });
  await client.call(coordinator, [api.SyncGroup, 4], { groupId, generationId, memberId, assignments: [] });
  return {
    memberId,
    generationIdOrMemberEpoch: generationId,
    leave: () => client.call(coordinator, [api.LeaveGroup, 5], { groupId, members: [{ memberId }] }),
  };
};

export const joinConsumerGroup: Join = async (client, coordinator, groupId) => {
  const memberId = `member-of-${groupId}`;
  const heartbeat = [api.ConsumerGroupHeartbeat, 1] as const;
  const { memberEpoch } = await client.call(coordinator, heartbeat, {
    groupId,
    memberId,
    memberEpoch: 0,
    rebalanceTimeoutMs: timeoutMs,
    subscribedTopicNames: [groupId],
    topicPartitions: [],
  });
  return {
    memberId,
    generationIdOrMemberEpoch: memberEpoch,
    leave: () => client.call(coordinator, heartbeat, { groupId, memberId, memberEpoch: -1 }),
  };
};

/** Leaves an empty group with two offsets: one is deleted with the topic `own`, and the other has to expire. */
export async function useGroup(client: Client, join: Join, own: Partition, shared: Partition): Promise<void> {
  const groupId = own.topic;
  const commitOf = ({ topic, partition }: Partition) => ({
    groupId,
    topics: [
      { name: topic, partitions: [{ partitionIndex: partition, committedOffset: 1, committedMetadata: '' }] },
    ],
  });
  const coordinator = await coordinatorOf(client, 'group', groupId);
  const { leave, ...member } = await join(client, coordinator, groupId);
  await client.call(coordinator, [api.OffsetCommit, 9], { ...commitOf(own), ...member });
  await leave();
  // Later versions use `offsets.retention.minutes`, which is at least a minute.
  await client.call(coordinator, [api.OffsetCommit, 4], {
    ...commitOf(shared),
    memberId: '',
    retentionTimeMs: EXPIRY_MS,
  });
}

/** Leaves an ephemeral znode and a watch for the server to remove. */
export async function useSession(port: number, path: string): Promise<void> {
  const client = await RawZkClient.open(net, port);
  try {
    await client.connect({ timeOut: timeoutMs });
    const { header } = await client.call(OpCode.create, {
      path,
      data: null,
      acl: OPEN_ACL,
      flags: EPHEMERAL_SEQUENTIAL,
    });
    assert.equal(header.err, 0, `cannot create ${path}`);
    await client.call(OpCode.exists, { path: `${path}-absent`, watch: true });
    await client.call(OpCode.closeSession);
  } finally {
    client.destroy();
  }
}
