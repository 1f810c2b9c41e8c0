import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { someRecords, TIMEOUT_MS } from '../conversations/common.ts';
import * as api from '../pairs.ts';
import type { RawKafkaClient } from '../raw-kafka-client.ts';
import * as shares from '../share-pairs.ts';
import { addAcls, addTopic, type Edition, logIn, type Probe, probe, type Stage, until } from './stage.ts';
import { allow } from './story-39.ts';

const TOPICS = ['m-topic', 'm-missing'];
const NO_TOPIC = 'AAAAAAAAAAAAAAAAAAAAZA';
const COMMITTED = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }];
const JOINING = { memberId: 'member', memberEpoch: 0 };
const NEW_MEMBER = { ...JOINING, rebalanceTimeoutMs: 10_000, topicPartitions: [] };
/** Longer than any run. */
const SESSION_MS = '3600000';

function groupProbes(): Probe[] {
  const stranger = { memberId: 'nobody', memberEpoch: 1, subscribedTopicNames: TOPICS };
  const described = (groupId: string) => ({
    groupIds: [groupId, 'm-nobody'],
    includeAuthorizedOperations: true,
  });
  const outline = { without: ['members', 'groupEpoch', 'assignmentEpoch', 'groupState'] };
  const group = { resourceType: 32, resourceName: 'm-new' };
  const configs = [{ name: 'share.isolation.level', configOperation: 0, value: 'read_committed' }];
  return [
    probe(api.ConsumerGroupHeartbeat, 1, { groupId: 'm-new', ...stranger }),
    probe(api.ConsumerGroupDescribe, 1, described('m-new'), outline),
    probe(api.ShareGroupHeartbeat, 1, { groupId: 'm-share', ...stranger }),
    probe(api.ShareGroupDescribe, 1, described('m-share'), outline),
    probe(
      api.DescribeConfigs,
      4,
      { resources: [{ ...group, configurationKeys: ['share.isolation.level'] }] },
      { what: 'of a group' },
    ),
    probe(
      api.IncrementalAlterConfigs,
      1,
      { resources: [{ ...group, configs }], validateOnly: true },
      { what: 'of a group' },
    ),
    probe(api.ListConfigResources, 1, { resourceTypes: [4] }),
  ];
}

/** Writes go to another topic than reads, so that responses do not depend on earlier requests. */
function dataProbes(topicId: string, sinkId: string): Probe[] {
  const withUnknown = <T>(id: string, rest: T) => [id, NO_TOPIC].map((each) => ({ topicId: each, ...rest }));
  const topicData = withUnknown(sinkId, {
    partitionData: [{ index: 0, records: buildBatch(someRecords(1)) }],
  });
  const fetched = withUnknown(topicId, {
    partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }],
  });
  const ends = TOPICS.map((name) => ({ name, partitions: [{ partitionIndex: 0, timestamp: -6 }] }));
  const groupId = 'm-classic';
  const read = withUnknown(sinkId, { partitionIndexes: [0] });
  const filters = { stateFilters: [], producerIdFilters: [], transactionalIdPattern: 'm-t.*' };
  return [
    probe(api.Produce, 13, { acks: 1, timeoutMs: TIMEOUT_MS, topicData }, { without: ['baseOffset'] }),
    probe(api.Fetch, 18, { maxWaitMs: 0, minBytes: 0, topics: fetched }),
    probe(api.ListOffsets, 11, { replicaId: -1, topics: ends }),
    probe(api.Metadata, 13, { topics: TOPICS.map((name) => ({ name })), allowAutoTopicCreation: false }),
    probe(api.OffsetCommit, 10, { groupId, topics: withUnknown(sinkId, { partitions: COMMITTED }) }),
    probe(api.OffsetFetch, 10, { groups: [{ groupId, topics: read }] }),
    probe(api.OffsetFetch, 10, { groups: [{ groupId, topics: null }] }, { what: 'of all' }),
    probe(api.DescribeGroups, 6, { groups: [groupId, 'm-new', 'm-nobody'] }),
    probe(api.ListTransactions, 2, filters, { without: ['producerId'] }),
  ];
}

/** A topic with a committed offset, and two transactional ids. Returns the topic's id. */
async function prepareData(stage: Stage, admin: RawKafkaClient): Promise<string> {
  const topicId = await addTopic(stage, admin, 'm-sink');
  const commit = () =>
    admin.call(api.OffsetCommit, 10, { groupId: 'm-classic', topics: [{ topicId, partitions: COMMITTED }] });
  await until(stage, commit, ({ topics }) => topics[0]?.partitions[0]?.errorCode === ErrorCode.NONE);
  for (const transactionalId of ['m-txn', 'm-idle']) {
    const find = () => admin.call(api.FindCoordinator, 3, { key: transactionalId, keyType: 1 });
    await until(stage, find, ({ nodeId }) => nodeId === 0);
    const init = () => admin.call(api.InitProducerId, 4, { transactionalId, transactionTimeoutMs: 900_000 });
    await until(stage, init, ({ errorCode }) => errorCode === ErrorCode.NONE);
  }
  return topicId;
}

/** Requests that change nothing, even if they are allowed. */
function adminProbes(): Probe[] {
  const topics = TOPICS.map((name) => ({ name }));
  const partitions = [{ partitionIndex: 0, replicas: [0] }];
  const move = { allowReplicationFactorChange: false, topics: [{ name: 'm-missing', partitions }] };
  const directories = { topics: [{ topic: 'm-topic', partitions: [0] }] };
  const cursor = { topicName: 'm-t', partitionIndex: 0 };
  return [
    probe(api.DescribeTopicPartitions, 0, { topics }),
    probe(api.DescribeTopicPartitions, 0, { topics: [], cursor }, { what: 'of all' }),
    probe(api.DescribeLogDirs, 5, directories, { without: ['totalBytes', 'usableBytes'] }),
    probe(api.AlterPartitionReassignments, 1, move),
    probe(api.UpdateFeatures, 2, {
      featureUpdates: [{ feature: 'share.version', maxVersionLevel: 1 }],
      validateOnly: true,
    }),
    probe(api.DescribeCluster, 2, { includeClusterAuthorizedOperations: true, includeFencedBrokers: true }),
  ];
}

function fetchOf(topicId: string, memberId: string, partitionIndex = 0) {
  const partitions = [{ partitionIndex, acknowledgementBatches: [] }];
  const limits = { maxWaitMs: 0, minBytes: 0, maxRecords: 1, batchSize: 1 };
  return {
    groupId: 'm-share',
    memberId,
    shareSessionEpoch: 0,
    topics: [{ topicId, partitions }],
    forgottenTopicsData: [],
    ...limits,
  };
}

function deliveryProbes(topicId: string): Probe[] {
  const groupId = 'm-share';
  const acknowledgementBatches = [{ firstOffset: 7, lastOffset: 7, acknowledgeTypes: [1] }];
  const acknowledged = [{ topicId, partitions: [{ partitionIndex: 5, acknowledgementBatches }] }];
  const asked = TOPICS.map((topicName) => ({ topicName, partitions: [0] }));
  const starts = [{ topicName: 'm-missing', partitions: [{ partitionIndex: 0, startOffset: 0 }] }];
  // Names a nonexistent partition, so that nothing is written.
  const state = <P>(details: P) => ({
    groupId,
    topics: [{ topicId, partitions: [{ partition: 5, ...details }] }],
  });
  const start = { stateEpoch: 0, startOffset: 0 };
  return [
    probe(shares.ShareFetch, 1, (user) => fetchOf(topicId, user, 5), { what: 'of no partition' }),
    probe(shares.ShareFetch, 2, (user) => fetchOf(topicId, user)),
    probe(shares.ShareAcknowledge, 2, (memberId) => ({
      groupId,
      memberId,
      shareSessionEpoch: 1,
      topics: acknowledged,
    })),
    probe(api.DescribeShareGroupOffsets, 1, { groups: [{ groupId, topics: asked }] }),
    probe(api.DescribeShareGroupOffsets, 1, { groups: [{ groupId, topics: null }] }, { what: 'of all' }),
    probe(api.AlterShareGroupOffsets, 0, { groupId: 'm-group', topics: starts }),
    probe(api.DeleteShareGroupOffsets, 0, { groupId: 'm-group', topics: [{ topicName: 'm-missing' }] }),
    probe(shares.InitializeShareGroupState, 0, state(start)),
    probe(shares.ReadShareGroupState, 0, state({ leaderEpoch: 0 })),
    probe(shares.WriteShareGroupState, 1, state({ ...start, leaderEpoch: 0, stateBatches: [] })),
    probe(shares.DeleteShareGroupState, 0, state({})),
    probe(shares.ReadShareGroupStateSummary, 1, state({ leaderEpoch: 0 })),
  ];
}

interface Beat {
  readonly errorCode: number;
  readonly memberEpoch: number;
  readonly assignment: { readonly topicPartitions: readonly { readonly topicId: string }[] } | null;
}

/** Joins and heartbeats until partitions are assigned. Returns their topic ids. */
async function assigned(stage: Stage, beat: (memberEpoch: number) => Promise<Beat>): Promise<string[]> {
  let epoch = 0;
  const next = async () => {
    const answer = await beat(epoch);
    if (answer.errorCode === ErrorCode.NONE) epoch = answer.memberEpoch;
    return answer;
  };
  const { assignment } = await until(
    stage,
    next,
    (answer) => (answer.assignment?.topicPartitions.length ?? 0) > 0,
  );
  return assignment?.topicPartitions.map(({ topicId }) => topicId) ?? [];
}

/** A consumer group and a share group, each with a member that reads the topic; and a share group without any. */
async function prepare(stage: Stage, admin: RawKafkaClient): Promise<Probe[]> {
  const topicId = await addTopic(stage, admin, 'm-topic');
  for (const [keyType, key] of [
    [0, 'm-new'],
    [2, `m-share:${topicId}:0`],
  ] as const) {
    const find = () => admin.call(api.FindCoordinator, 6, { keyType, coordinatorKeys: [key] });
    await until(stage, find, ({ coordinators }) => coordinators[0]?.nodeId === 0);
  }
  const reading = { subscribedTopicNames: ['m-topic'] };
  await assigned(stage, (memberEpoch) =>
    admin.call(api.ConsumerGroupHeartbeat, 1, { groupId: 'm-new', ...NEW_MEMBER, ...reading, memberEpoch }),
  );
  const starts = [{ topicName: 'm-topic', partitions: [{ partitionIndex: 0, startOffset: 0 }] }];
  for (const groupId of ['m-group', 'm-share']) {
    const alter = () => admin.call(api.AlterShareGroupOffsets, 0, { groupId, topics: starts });
    await until(stage, alter, ({ responses }) => responses[0]?.partitions[0]?.errorCode === ErrorCode.NONE);
  }
  await assigned(stage, (memberEpoch) =>
    admin.call(api.ShareGroupHeartbeat, 1, { groupId: 'm-share', ...JOINING, ...reading, memberEpoch }),
  );
  const waiting = { ...fetchOf(topicId, 'first'), maxWaitMs: 500 };
  await until(
    stage,
    () => admin.call(shares.ShareFetch, 2, waiting),
    ({ responses }) => responses[0]?.partitions[0]?.errorCode === ErrorCode.NONE,
  );
  const sinkId = await prepareData(stage, admin);
  return [...groupProbes(), ...deliveryProbes(topicId), ...dataProbes(topicId, sinkId), ...adminProbes()];
}

/** The APIs and versions of Apache 4.3 that 3.9 does not serve. */
export const edition43: Edition = {
  name: '4.3',
  settings: {
    'streamkeeper.api.versions': '4.3',
    'group.consumer.session.timeout.ms': SESSION_MS,
    'group.consumer.max.session.timeout.ms': SESSION_MS,
    'group.share.session.timeout.ms': SESSION_MS,
    'group.share.max.session.timeout.ms': SESSION_MS,
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.state.topic.replication.factor': '1',
    'share.coordinator.state.topic.min.isr': '1',
  },
  prepare,
  async story(stage, admin, note) {
    const names = new Map<string, string>();
    for (const name of ['s-seen', 's-hidden']) names.set(await addTopic(stage, admin, name), name);
    await addAcls(stage, admin, [
      allow('ann', 'DESCRIBE', 's-seen'),
      allow('ann', 'READ', 's-group', 'GROUP'),
    ]);
    const ann = await logIn(stage, 'ann');
    const ids = await assigned(stage, (memberEpoch) =>
      ann.call(api.ConsumerGroupHeartbeat, 1, {
        groupId: 's-group',
        ...NEW_MEMBER,
        subscribedTopicRegex: 's-.*',
        memberEpoch,
      }),
    );
    note(
      'the topics of a regular expression',
      ids.map((id) => names.get(id) ?? id),
    );
    ann.destroy();
  },
};
