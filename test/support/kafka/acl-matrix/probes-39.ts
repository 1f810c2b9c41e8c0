import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { newTopic, produceDraft, someRecords, TIMEOUT_MS } from '../conversations/common.ts';
import * as api from '../pairs.ts';
import type { RawKafkaClient } from '../raw-kafka-client.ts';
import { NAMES } from './cases.ts';
import {
  ANY_ACL,
  addTopic,
  creationOf,
  type Edition,
  type Probe,
  probe,
  type Stage,
  until,
} from './stage.ts';
import { aclStory } from './story-39.ts';

const NO_TOPIC = 'AAAAAAAAAAAAAAAAAAAAZA';
const ZERO = 'AAAAAAAAAAAAAAAAAAAAAA';
/** One that exists, and one that does not. */
const TOPICS = ['m-topic', 'm-missing'];
const groupId = 'm-group';
/** Not the producer that owns the transactional id, so an authorized request still fails. */
const STRANGER = { transactionalId: 'm-txn', producerId: 987_654n, producerEpoch: 0 };

const named = <P>(partitions: P[]) => TOPICS.map((name) => ({ name, partitions }));
const indexed = TOPICS.map((name) => ({ name, partitionIndexes: [0] }));
const offsets = named([{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }]);

function recordProbes(topicId: string): Probe[] {
  const records = buildBatch(someRecords(1));
  const { producerId, producerEpoch, transactionalId } = STRANGER;
  const ofTransaction = buildBatch(someRecords(1), {
    transactional: true,
    producerId,
    producerEpoch,
    baseSequence: 0,
  });
  const topicData = ['m-sink', 'm-missing', '__consumer_offsets'].flatMap(
    (name) => produceDraft(name, records).topicData,
  );
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }];
  const fetch = { maxWaitMs: 0, minBytes: 0, topics: TOPICS.map((topic) => ({ topic, partitions })) };
  const byId = { ...fetch, topics: [topicId, NO_TOPIC].map((id) => ({ topicId: id, partitions })) };
  const ends = { replicaId: -1, topics: named([{ partitionIndex: 0, timestamp: -1 }]) };
  const epochs = TOPICS.map((topic) => ({ topic, partitions: [{ partition: 0, leaderEpoch: 0 }] }));
  return [
    probe(api.Produce, 7, { acks: 1, timeoutMs: TIMEOUT_MS, topicData }, { without: ['baseOffset'] }),
    probe(
      api.Produce,
      11,
      { transactionalId, ...produceDraft('m-sink', ofTransaction) },
      { what: 'in a transaction' },
    ),
    probe(api.Fetch, 3, fetch),
    probe(api.Fetch, 12, fetch),
    probe(api.Fetch, 16, byId),
    probe(api.Fetch, 13, { ...byId, replicaId: 5 }, { what: 'of a follower' }),
    probe(api.ListOffsets, 0, ends),
    probe(api.ListOffsets, 8, { ...ends, isolationLevel: 0 }),
    probe(api.DeleteRecords, 2, { topics: named([{ partitionIndex: 0, offset: 0 }]), timeoutMs: TIMEOUT_MS }),
    probe(api.OffsetForLeaderEpoch, 4, { topics: epochs }),
    probe(api.DescribeProducers, 0, { topics: [...indexed, { name: 'm-no name', partitionIndexes: [0] }] }),
  ];
}

function topicProbes(topicId: string): Probe[] {
  const flags = { allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true };
  const names = [...TOPICS, '__consumer_offsets'].map((name) => ({ name }));
  const ids = [topicId, NO_TOPIC].map((id) => ({ name: null, topicId: id }));
  const trial = { timeoutMs: TIMEOUT_MS, validateOnly: true };
  const grown = TOPICS.map((name) => ({ name, count: 2, assignments: null }));
  const gone = [
    { name: 'm-missing', topicId: ZERO },
    { name: null, topicId: NO_TOPIC },
  ];
  const [noConfigs, noPartitions] = [{ without: ['configs'] }, { without: ['partitions'] }];
  return [
    probe(api.Metadata, 0, { topics: [] }, { what: 'of all', ...noPartitions }),
    probe(api.Metadata, 10, { ...flags, topics: names, includeClusterAuthorizedOperations: true }),
    probe(api.Metadata, 11, { ...flags, topics: null }, { what: 'of all', ...noPartitions }),
    probe(api.Metadata, 12, { ...flags, topics: ids }, { what: 'by id' }),
    probe(
      api.Metadata,
      12,
      { ...flags, topics: [{ name: 'm-no name' }], allowAutoTopicCreation: true },
      { what: 'creating' },
    ),
    probe(api.CreateTopics, 7, { topics: TOPICS.map((name) => newTopic(name)), ...trial }, noConfigs),
    probe(api.CreatePartitions, 3, { topics: grown, ...trial }),
    probe(api.DeleteTopics, 6, { topics: gone, timeoutMs: TIMEOUT_MS }),
  ];
}

function groupProbes(): Probe[] {
  const member = { groupId, memberId: 'nobody', generationId: 1 };
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
  const join = { groupId, memberId: 'nobody', sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols };
  const groups = [
    { groupId, topics: indexed },
    { groupId: 'm-nobody', topics: null },
  ];
  return [
    probe(api.FindCoordinator, 2, { key: groupId, keyType: 0 }, { what: 'of a group' }),
    probe(api.FindCoordinator, 4, { keyType: 0, coordinatorKeys: [groupId, 'other'] }, { what: 'of groups' }),
    probe(api.OffsetCommit, 0, { groupId, topics: offsets.slice(1) }),
    probe(api.OffsetCommit, 8, { groupId, memberId: '', topics: offsets }),
    probe(api.OffsetFetch, 0, { groupId, topics: indexed }),
    probe(api.OffsetFetch, 1, { groupId, topics: indexed }),
    probe(api.OffsetFetch, 7, { groupId, topics: null }, { what: 'of all' }),
    probe(api.OffsetFetch, 9, { groups }),
    probe(api.OffsetDelete, 0, {
      groupId,
      topics: ['m-sink', 'm-missing'].map((name) => ({ name, partitions: [{ partitionIndex: 0 }] })),
    }),
    probe(api.JoinGroup, 2, join),
    probe(api.JoinGroup, 9, join),
    probe(api.Heartbeat, 4, member),
    probe(api.SyncGroup, 5, { ...member, protocolType: 'consumer', protocolName: 'range', assignments: [] }),
    probe(api.LeaveGroup, 1, { groupId, memberId: 'nobody' }),
    probe(api.LeaveGroup, 5, { groupId, members: [{ memberId: 'nobody' }] }),
    probe(api.DescribeGroups, 5, {
      groups: [groupId, 'm-nobody', 'other'],
      includeAuthorizedOperations: true,
    }),
    probe(api.ListGroups, 4, { statesFilter: [] }),
    probe(api.DeleteGroups, 2, { groupsNames: ['m-nobody', 'other', 'm-nobody'] }),
  ];
}

function transactionProbes(): Probe[] {
  const { transactionalId, producerId, producerEpoch } = STRANGER;
  const own = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: 0,
  };
  const adding = (...names: string[]) => names.map((name) => ({ name, partitions: [0] }));
  const marker = {
    producerId,
    producerEpoch,
    transactionResult: false,
    coordinatorEpoch: 0,
    topics: indexed.slice(1),
  };
  const drawn = { without: ['producerId', 'transactionStartTimeMs'] };
  return [
    probe(api.FindCoordinator, 3, { key: transactionalId, keyType: 1 }, { what: 'of a transaction' }),
    probe(
      api.InitProducerId,
      4,
      { transactionalId: null, transactionTimeoutMs: 1 },
      { what: 'idempotent', ...drawn },
    ),
    probe(
      api.InitProducerId,
      4,
      { transactionalId: 'm-idle', transactionTimeoutMs: -1 },
      { what: 'transactional' },
    ),
    probe(api.AddPartitionsToTxn, 1, { ...own, v3AndBelowTopics: adding('m-topic', 'm-sink') }),
    probe(api.AddPartitionsToTxn, 2, { ...own, v3AndBelowTopics: adding('m-sink', '__consumer_offsets') }),
    probe(api.AddPartitionsToTxn, 3, { ...own, v3AndBelowTopics: adding(...TOPICS) }),
    probe(api.AddPartitionsToTxn, 4, { transactions: [{ ...STRANGER, topics: adding('m-topic') }] }),
    probe(api.AddOffsetsToTxn, 3, { ...STRANGER, groupId }),
    probe(api.TxnOffsetCommit, 3, { ...STRANGER, groupId, topics: offsets }),
    probe(api.EndTxn, 3, { ...STRANGER, committed: true }),
    probe(api.WriteTxnMarkers, 1, { markers: [marker] }),
    probe(api.DescribeTransactions, 0, { transactionalIds: [...NAMES.TRANSACTIONAL_ID] }, drawn),
    probe(api.ListTransactions, 1, { stateFilters: [], producerIdFilters: [] }, drawn),
  ];
}

function settingProbes(): Probe[] {
  const resources = [
    ...TOPICS.map((resourceName) => ({ resourceType: 2, resourceName })),
    { resourceType: 4, resourceName: '0' },
  ];
  const configurationKeys = ['segment.ms', 'num.partitions'];
  const unchanged = { resources: resources.map((each) => ({ ...each, configs: [] })), validateOnly: true };
  const quota = {
    entity: [{ entityType: 'user', entityName: 'x' }],
    ops: [{ key: 'producer_byte_rate', value: 1, remove: false }],
  };
  const nameless = creationOf({
    resourceType: 'TOPIC',
    resourceName: '',
    patternType: 'LITERAL',
    principal: 'User:x',
    host: '*',
    operation: 'READ',
    permissionType: 'ALLOW',
  });
  const nobodys = { ...ANY_ACL, resourceTypeFilter: 2, patternTypeFilter: 3, resourceNameFilter: 'nothing' };
  return [
    probe(api.DescribeConfigs, 4, { resources: resources.map((each) => ({ ...each, configurationKeys })) }),
    probe(api.AlterConfigs, 2, unchanged),
    probe(api.IncrementalAlterConfigs, 1, unchanged),
    probe(api.DescribeClientQuotas, 1, { components: [], strict: false }),
    probe(api.AlterClientQuotas, 1, { entries: [quota], validateOnly: true }),
    probe(api.DescribeUserScramCredentials, 0, { users: [{ name: 'x' }] }),
    probe(api.AlterUserScramCredentials, 0, { deletions: [{ name: 'x', mechanism: 1 }], upsertions: [] }),
    probe(api.DescribeAcls, 3, nobodys),
    probe(api.CreateAcls, 3, { creations: [nameless] }),
    probe(api.DeleteAcls, 3, { filters: [nobodys] }),
  ];
}

function clusterProbes(topicId: string): Probe[] {
  // An authorized request still fails, because of its epoch or a nonexistent broker.
  const stale = { controllerId: 0, controllerEpoch: 0, brokerEpoch: 1 };
  const stranger = { brokerId: 77, brokerEpoch: 1 };
  const state = {
    partitionIndex: 0,
    controllerEpoch: 0,
    leader: 0,
    leaderEpoch: 0,
    isr: [0],
    partitionEpoch: 0,
    replicas: [0],
  };
  const roles = {
    ...stale,
    topicStates: [{ topicName: 'm-topic', topicId, partitionStates: [state] }],
    liveLeaders: [],
  };
  const stops = [{ topicName: 'm-topic', partitionStates: [{ partitionIndex: 0, deletePartition: false }] }];
  const topicPartitions = [{ topic: 'm-topic', partitions: [0] }];
  const moves = [{ name: 'm-topic', partitions: [{ partitionIndex: 0, replicas: null }] }];
  return [
    probe(api.LeaderAndIsr, 4, roles),
    probe(api.LeaderAndIsr, 7, { ...roles, type: 0 }),
    probe(api.StopReplica, 4, { ...stale, topicStates: stops }),
    // Uses another epoch. Otherwise our broker would treat commands on the next connection as stale.
    probe(api.UpdateMetadata, 8, { ...stale, brokerEpoch: 2, topicStates: [], liveBrokers: [] }),
    probe(api.ControlledShutdown, 3, { brokerId: 77 }),
    probe(api.AlterPartition, 3, { ...stranger, topics: [] }),
    probe(api.AllocateProducerIds, 0, stranger),
    probe(
      api.FindCoordinator,
      6,
      { keyType: 2, coordinatorKeys: [`m-share:${NO_TOPIC}:0`] },
      { what: 'of shares', without: ['key'] },
    ),
    probe(api.AlterReplicaLogDirs, 2, {
      dirs: [{ path: '/nowhere', topics: [{ name: 'm-topic', partitions: [0] }] }],
    }),
    probe(
      api.DescribeLogDirs,
      4,
      { topics: topicPartitions },
      { without: ['totalBytes', 'usableBytes', 'isCordoned'] },
    ),
    probe(api.ElectLeaders, 0, { topicPartitions }),
    probe(api.ElectLeaders, 2, { electionType: 0, topicPartitions: null }),
    probe(api.AlterPartitionReassignments, 0, { topics: moves }),
    probe(api.ListPartitionReassignments, 0, { topics: indexed }),
    probe(api.UpdateFeatures, 1, {
      featureUpdates: [{ feature: 'none', maxVersionLevel: 1 }],
      validateOnly: true,
    }),
    probe(api.DescribeCluster, 1, { includeClusterAuthorizedOperations: true }),
  ];
}

/** A topic with a record, a group with an offset of it, and a transaction that is open in another topic. */
async function prepare(stage: Stage, admin: RawKafkaClient): Promise<Probe[]> {
  const topicId = await addTopic(stage, admin, 'm-topic');
  await addTopic(stage, admin, 'm-sink');
  await admin.call(api.Produce, 9, produceDraft('m-topic', buildBatch(someRecords(1))));
  const { transactionalId } = STRANGER;
  for (const [keyType, key] of [groupId, transactionalId].entries())
    await until(
      stage,
      () => admin.call(api.FindCoordinator, 3, { key, keyType }),
      ({ nodeId }) => nodeId === 0,
    );
  await until(
    stage,
    () => admin.call(api.OffsetCommit, 8, { groupId, memberId: '', topics: offsets.slice(0, 1) }),
    ({ topics }) => topics[0]?.partitions[0]?.errorCode === ErrorCode.NONE,
  );
  const { producerId, producerEpoch } = await until(
    stage,
    () => admin.call(api.InitProducerId, 4, { transactionalId, transactionTimeoutMs: 900_000 }),
    ({ errorCode }) => errorCode === ErrorCode.NONE,
  );
  const transactions = [
    { transactionalId, producerId, producerEpoch, topics: [{ name: 'm-sink', partitions: [0] }] },
  ];
  await admin.call(api.AddPartitionsToTxn, 4, { transactions });
  return [
    ...recordProbes(topicId),
    ...topicProbes(topicId),
    ...groupProbes(),
    ...transactionProbes(),
    ...settingProbes(),
    ...clusterProbes(topicId),
  ];
}

/** The APIs of Apache 3.9.2 in ZooKeeper mode. */
export const edition39: Edition = {
  name: '3.9',
  settings: { 'group.coordinator.rebalance.protocols': 'classic' },
  prepare,
  story: aclStory,
};
