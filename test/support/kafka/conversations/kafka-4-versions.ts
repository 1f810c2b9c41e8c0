import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../../src/wire/kafka/records/builder.ts';
import { ZERO_UUID } from '../../../../src/wire/kafka/schema/index.ts';
import type { Conversation } from '../conversation.ts';
import * as api from '../pairs.ts';
import type { Talk } from '../talk.ts';
import { makeTopic, someRecords, TIMEOUT_MS } from './common.ts';
import { begin } from './transactions.ts';

const NO_TOPIC = 'AAAAAAAAAAAAAAAAAAAAZA';

async function records(talk: Talk, topicId: string): Promise<void> {
  const produce = (step: string, id: string, index = 0) =>
    talk.ask(step, api.Produce, 13, {
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ topicId: id, partitionData: [{ index, records: buildBatch(someRecords(2)) }] }],
    });
  await talk.until(
    api.ListOffsets,
    9,
    offsetAt(-1),
    ({ topics }) => topics[0]?.partitions[0]?.errorCode === ErrorCode.NONE,
  );
  await produce('produce by id', topicId);
  await produce('produce to an unknown partition', topicId, 7);
  await produce('produce to an unknown id', NO_TOPIC);
  await produce('produce to the zero id', ZERO_UUID);
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000, highWatermark: 1n }];
  await talk.ask('fetch with a high watermark', api.Fetch, 18, {
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{ topicId, partitions }],
  });
  for (const version of [10, 11]) {
    for (const timestamp of [0, -1, -2, -3, -4, -5, -6, -7])
      await talk.ask(
        `offset at ${timestamp} in version ${version}`,
        api.ListOffsets,
        version,
        offsetAt(timestamp),
      );
  }
  await talk.ask('metadata', api.Metadata, 13, {
    topics: [{ name: 'orders' }, { name: 'missing' }],
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: false,
  });
}

function offsetAt(timestamp: number) {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp }] }];
  return { replicaId: -1, timeoutMs: TIMEOUT_MS, topics };
}

async function offsets(talk: Talk, topicId: string): Promise<void> {
  const groupId = 'readers';
  const all = { groups: [{ groupId, topics: null }] };
  await talk.until(
    api.FindCoordinator,
    2,
    { key: groupId, keyType: 0 },
    ({ errorCode }) => errorCode === ErrorCode.NONE,
  );
  await talk.until(api.ListGroups, 0, {}, ({ errorCode }) => errorCode === ErrorCode.NONE);
  for (const id of [groupId, 'nobody', 'modern']) {
    await talk.until(
      api.OffsetFetch,
      9,
      { groups: [{ groupId: id, topics: null }] },
      ({ groups }) => groups[0]?.errorCode === ErrorCode.NONE,
    );
  }
  const commit = (step: string, ids: string[], memberId = '') => {
    const partitions = [7, 0].map((partitionIndex) => ({
      partitionIndex,
      committedOffset: 2,
      committedMetadata: step,
    }));
    const topics = ids.map((id) => ({ topicId: id, partitions }));
    return talk.ask(step, api.OffsetCommit, 10, {
      groupId,
      memberId,
      generationIdOrMemberEpoch: memberId === '' ? -1 : 3,
      topics,
    });
  };
  const fetch = (step: string, ids: string[]) => {
    const topics = ids.map((id) => ({ topicId: id, partitionIndexes: [0, 1] }));
    return talk.ask(step, api.OffsetFetch, 10, { groups: [{ groupId, topics }] });
  };
  await fetch('offsets of an unknown group', [topicId, NO_TOPIC]);
  await commit('commit by id', [topicId, NO_TOPIC]);
  await commit('commit to the zero id', [ZERO_UUID]);
  await commit('commit of an unknown member', [topicId], 'stranger');
  await fetch('offsets by id', [topicId, NO_TOPIC]);
  await fetch('offsets of the zero id', [ZERO_UUID]);
  await talk.ask('all offsets by id', api.OffsetFetch, 10, all);
  await talk.ask('all offsets by name', api.OffsetFetch, 9, all);
  const member = { memberId: 'member', memberEpoch: 0, rebalanceTimeoutMs: TIMEOUT_MS, topicPartitions: [] };
  await talk.send(api.ConsumerGroupHeartbeat, 1, {
    groupId: 'modern',
    subscribedTopicNames: ['orders'],
    ...member,
  });
  for (const version of [5, 6])
    await talk.ask(`groups in version ${version}`, api.DescribeGroups, version, {
      groups: [groupId, 'nobody', 'modern'],
    });
}

async function transactions(talk: Talk): Promise<void> {
  for (const id of ['pay-1', 'pay-22', '支付订单服务']) await begin(talk, id);
  const list = (transactionalIdPattern: string | null) => ({
    stateFilters: [],
    producerIdFilters: [],
    transactionalIdPattern,
  });
  await talk.until(
    api.ListTransactions,
    2,
    list(null),
    ({ transactionStates }) => transactionStates.length === 3,
  );
  for (const pattern of [null, '', 'pay', 'pay-\\d', 'pay-.*', '支付订单服务', '(']) {
    await talk.ask(
      `transactions that match ${JSON.stringify(pattern)}`,
      api.ListTransactions,
      2,
      list(pattern),
      { without: ['producerId'] },
    );
  }
}

/** The versions of the data, group and transaction APIs that `streamkeeper.api.versions=4.3` adds. */
export const kafka4Versions: Conversation = {
  name: 'kafka-4-versions',
  apache: '4.3',
  settings: { 'streamkeeper.api.versions': '4.3' },
  async hold(talk) {
    const topicId = await makeTopic(talk, 'orders', {}, 2);
    await records(talk, topicId);
    await offsets(talk, topicId);
    await transactions(talk);
  },
};
