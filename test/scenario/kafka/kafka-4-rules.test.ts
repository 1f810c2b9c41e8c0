import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { isTransient } from '../../../src/clients/kafka/handlers/transform.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { toKafkaJSError } from '../../../src/clients/kafkajs/common/error-types.ts';
import { isRecoverable } from '../../../src/connect/tasks/session.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { errorOf } from '../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import * as api from '../../support/kafka/pairs.ts';
import { ConnectionLostError } from '../../support/kafka/raw-kafka-client.ts';

const COMMON = { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '1' };
const VERSIONS_ONLY = { ...COMMON, 'streamkeeper.api.versions': '4.3' };
const ALL_RULES = { ...COMMON, 'streamkeeper.kafka.version': '4.3' };
const bootstrapServers = 'broker-1:9092';
const timeoutMs = 5000;

type Result = { errorCode: number } | undefined;
const nameOf = (result: Result) => errorOf(result?.errorCode ?? -1).name;

async function create(
  cluster: ClusterSimulation,
  replicas: number | number[],
  configs: { name: string; value: string }[] = [],
) {
  const layout = Array.isArray(replicas)
    ? { numPartitions: -1, replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds: replicas }] }
    : { numPartitions: 2, replicationFactor: replicas, assignments: [] };
  return (
    await cluster.ask(1, api.CreateTopics, 5, { topics: [{ name: 'new', configs, ...layout }], timeoutMs })
  ).topics[0];
}

async function grow(cluster: ClusterSimulation, brokerIds?: number[]) {
  const topics = [{ name: 't', count: 2, assignments: brokerIds ? [{ brokerIds }] : null }];
  return (await cluster.ask(1, api.CreatePartitions, 3, { topics, timeoutMs, validateOnly: false }))
    .results[0];
}

async function produce(cluster: ClusterSimulation, version: number, timestamp: number) {
  const records = buildBatch([{ timestamp, key: null, value: null }]);
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  return (await cluster.ask(1, api.Produce, version, { acks: 1, timeoutMs, topicData })).responses[0]
    ?.partitionResponses[0];
}

async function commit(cluster: ClusterSimulation, version: number) {
  await cluster.ask(1, api.FindCoordinator, 1, { key: 'g', keyType: 0 });
  await cluster.sim.advance(1000);
  const topics = [
    { name: 't', partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] },
  ];
  const request = { groupId: 'g', memberId: 'm', generationIdOrMemberEpoch: 1, topics };
  return (await cluster.ask(1, api.OffsetCommit, version, request)).topics[0]?.partitions[0];
}

async function autoCreate(cluster: ClusterSimulation, name: string) {
  return (await cluster.ask(1, api.Metadata, 4, { topics: [{ name }], allowAutoTopicCreation: true }))
    .topics[0];
}

/** Topic `t` has its replicas on broker 1, and on broker 2, which has stopped. */
function withStoppedBroker<T>(
  settings: Record<string, string>,
  test: (cluster: ClusterSimulation) => Promise<T>,
) {
  return new ClusterSimulation(1, settings).run(2, async (cluster) => {
    await cluster.createTopic('t', [[1, 2]], { 'compression.type': 'zstd' });
    await cluster.stop(2);
    await cluster.sim.advance(500);
    return test(cluster);
  });
}

const UNKNOWN = 'UNKNOWN_TOPIC_OR_PARTITION';
const BAD_FACTOR = 'INVALID_REPLICATION_FACTOR';
const BAD_ASSIGNMENT = 'INVALID_REPLICA_ASSIGNMENT';
const BAD_TOPIC = 'INVALID_TOPIC_EXCEPTION';

const CASES: [
  request: string,
  of39: string,
  of43: string,
  send: (cluster: ClusterSimulation) => Promise<Result>,
][] = [
  ['Metadata for a new topic', 'LEADER_NOT_AVAILABLE', UNKNOWN, (cluster) => autoCreate(cluster, 'new')],
  ['Metadata for an invalid name', BAD_TOPIC, BAD_TOPIC, (cluster) => autoCreate(cluster, 'a b')],
  [
    'OffsetCommit 9 for a missing group',
    'ILLEGAL_GENERATION',
    'GROUP_ID_NOT_FOUND',
    (cluster) => commit(cluster, 9),
  ],
  [
    'OffsetCommit 8 for a missing group',
    'ILLEGAL_GENERATION',
    'ILLEGAL_GENERATION',
    (cluster) => commit(cluster, 8),
  ],
  ['a record from the future', 'NONE', 'INVALID_TIMESTAMP', (cluster) => produce(cluster, 7, 2 ** 50)],
  [
    'a topic with small segments',
    'NONE',
    'INVALID_CONFIG',
    (cluster) => create(cluster, 1, [{ name: 'segment.bytes', value: '1000' }]),
  ],
  ['a topic that needs the stopped broker', BAD_FACTOR, 'NONE', (cluster) => create(cluster, 2)],
  ['a topic that needs a third broker', BAD_FACTOR, BAD_FACTOR, (cluster) => create(cluster, 3)],
  ['a topic assigned to the stopped broker too', 'NONE', 'NONE', (cluster) => create(cluster, [2, 1])],
  ['a topic assigned to an unknown broker', 'NONE', BAD_ASSIGNMENT, (cluster) => create(cluster, [1, 3])],
  [
    'a topic only on the stopped broker',
    'REQUEST_TIMED_OUT',
    BAD_ASSIGNMENT,
    (cluster) => create(cluster, [2]),
  ],
  ['a partition that needs the stopped broker', BAD_FACTOR, 'NONE', (cluster) => grow(cluster)],
  [
    'a partition assigned to the stopped broker too',
    BAD_ASSIGNMENT,
    'NONE',
    (cluster) => grow(cluster, [1, 2]),
  ],
  [
    'a partition for a deleted topic',
    BAD_TOPIC,
    UNKNOWN,
    async (cluster) => {
      await cluster.ask(1, api.DeleteTopics, 4, { topicNames: ['t'], timeoutMs });
      return grow(cluster);
    },
  ],
  [
    'Fetch 9 from a zstd topic',
    'UNSUPPORTED_COMPRESSION_TYPE',
    'NONE',
    async (cluster) => {
      const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100 }] }];
      return (await cluster.ask(1, api.Fetch, 9, { maxWaitMs: 0, minBytes: 0, topics })).responses[0]
        ?.partitions[0];
    },
  ],
];

describe('streamkeeper.kafka.version=4.3', () => {
  for (const [request, of39, of43, send] of CASES) {
    it(`${request} gets ${of43}, and ${of39} without the setting`, async () => {
      const results = [
        await withStoppedBroker(VERSIONS_ONLY, send),
        await withStoppedBroker(ALL_RULES, send),
      ];
      assert.deepEqual(results.map(nameOf), [of39, of43]);
    });
  }

  it('reports a missing topic to a client that may describe but not delete it', async () => {
    const send = async (cluster: ClusterSimulation) => {
      const authorizer = {
        allows: (_: unknown, operation: string, _type: string, name: string) =>
          operation === 'DESCRIBE' && name !== 'hidden',
      };
      cluster.interceptors.push((request, context, next) =>
        context.apiKey === ApiKey.DeleteTopics
          ? next(request, { ...context, authorizer: authorizer as never })
          : next(),
      );
      await cluster.startBroker(1);
      await cluster.createTopic('t', [[1]]);
      const { responses } = await cluster.ask(1, api.DeleteTopics, 4, {
        topicNames: ['t', 'missing', 'hidden'],
        timeoutMs,
      });
      return responses.map(nameOf);
    };
    const denied = 'TOPIC_AUTHORIZATION_FAILED';
    assert.deepEqual(await new ClusterSimulation(1, ALL_RULES).run(0, send), [denied, UNKNOWN, denied]);
    assert.deepEqual(await new ClusterSimulation(1, VERSIONS_ONLY).run(0, send), [denied, denied, denied]);
  });

  it('does not serve removed versions, but advertises those of Produce', () =>
    withStoppedBroker(ALL_RULES, async (cluster) => {
      const { apiKeys } = await cluster.ask(1, api.ApiVersions, 0, {});
      assert.deepEqual(
        apiKeys.slice(0, 4).map((each) => `${each.minVersion}-${each.maxVersion}`),
        ['0-13', '4-18', '1-11', '0-13'],
      );
      await assert.rejects(produce(cluster, 2, 0), ConnectionLostError);
    }));

  it('adds a stopped broker to the ISR of a new topic only after it has caught up', () =>
    withStoppedBroker(ALL_RULES, async (cluster) => {
      await create(cluster, 2);
      const states = async () =>
        (await cluster.partitions('new')).map(({ replicas, isr }) => `${isr} of ${replicas}`);
      assert.deepEqual(await states(), ['1 of 1,2', '1 of 1,2']);
      const producer = new Producer(cluster.sim.host('client').env, { bootstrapServers });
      await producer.send({ topic: 'new', partition: 0, value: 'a' });
      await producer.close();
      await cluster.startBroker(2);
      await cluster.until('both are in sync', async () => (await states())[0] === '1,2 of 1,2');
      await cluster.stop(1);
      const topics = [{ name: 'new', partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
      await cluster.until('the new leader has the record', async () => {
        const listed = await cluster.ask(2, api.ListOffsets, 1, { replicaId: -1, topics });
        return listed.topics[0]?.partitions[0]?.offset === 1;
      });
    }));

  it('deletes a topic that was created on a stopped broker without logging an error', () =>
    withStoppedBroker(ALL_RULES, async (cluster) => {
      const logged = (start: string) => cluster.sim.logLines.some(({ text }) => text.startsWith(start));
      await create(cluster, 2);
      await cluster.ask(1, api.DeleteTopics, 4, { topicNames: ['new'], timeoutMs });
      await cluster.sim.advance(1000);
      assert.equal(logged('deleted a topic'), false);
      await cluster.startBroker(2);
      await cluster.until('the topic is deleted', async () => logged('deleted a topic'));
      assert.equal(logged('replica state change failed'), false);
    }));

  it('rate-limits the logging of failed auto-creations, except for internal topics', () =>
    withStoppedBroker(
      { ...ALL_RULES, 'default.replication.factor': '3', 'offsets.topic.replication.factor': '3' },
      async (cluster) => {
        const warnings = () =>
          cluster.sim.logLines.filter(({ text }) => text.startsWith('cannot create a topic')).length;
        for (let retry = 0; retry < 30; retry++) await autoCreate(cluster, 'new');
        assert.equal(warnings(), 10);
        await autoCreate(cluster, '__consumer_offsets');
        assert.equal(warnings(), 11);
      },
    ));

  it('a consumer whose group was deleted gets a recoverable GROUP_ID_NOT_FOUND from a commit', () =>
    withStoppedBroker(ALL_RULES, async (cluster) => {
      await produce(cluster, 7, 0);
      const consumer = new Consumer(cluster.sim.host('client').env, {
        bootstrapServers,
        groupId: 'g',
        autoOffsetReset: 'earliest',
      });
      consumer.subscribe(['t']);
      await consumer.poll({ timeoutMs: 10_000 });
      const { groups } = await cluster.ask(1, api.DescribeGroups, 0, { groups: ['g'] });
      await cluster.ask(1, api.LeaveGroup, 0, {
        groupId: 'g',
        memberId: groups[0]?.members[0]?.memberId ?? '',
      });
      await cluster.ask(1, api.DeleteGroups, 0, { groupsNames: ['g'] });
      const committed = consumer.commit();
      await assert.rejects(committed, { name: 'BrokerError', code: 'GROUP_ID_NOT_FOUND' });
      await assert.rejects(committed, isTransient);
      await assert.rejects(committed, isRecoverable);
      await assert.rejects(
        committed.catch((error) => Promise.reject(toKafkaJSError(error))),
        { type: 'ILLEGAL_GENERATION' },
      );
      await consumer.poll({ timeoutMs: 10_000 });
      await consumer.commit();
      await consumer.close();
    }));
});

it('JoinGroup to a consumer group assigns a member id before it parses the subscription', () =>
  withStoppedBroker(COMMON, async (cluster) => {
    await commit(cluster, 8);
    const group = { groupId: 'g', rebalanceTimeoutMs: 10_000 };
    await cluster.ask(1, api.ConsumerGroupHeartbeat, 1, {
      ...group,
      memberId: 'm',
      memberEpoch: 0,
      subscribedTopicNames: ['t'],
      topicPartitions: [],
    });
    const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
    const join = (memberId: string) =>
      cluster.ask(1, api.JoinGroup, 9, {
        ...group,
        memberId,
        sessionTimeoutMs: 10_000,
        protocolType: 'consumer',
        protocols,
      });
    const first = await join('');
    const second = await join(first.memberId);
    assert.deepEqual(
      [nameOf(first), nameOf(second), second.memberId],
      ['MEMBER_ID_REQUIRED', 'INCONSISTENT_GROUP_PROTOCOL', ''],
    );
  }));
