import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { startCluster } from '../../../src/testkit/index.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { until } from '../../support/kafka/acl-matrix/stage.ts';
import { newTopic, someRecords } from '../../support/kafka/conversations/common.ts';
import * as api from '../../support/kafka/pairs.ts';
import { RawKafkaClient } from '../../support/kafka/raw-kafka-client.ts';

const directory = mkdtempSync(join(tmpdir(), 'traffic-'));
const options = { logLevel: 'silent', assertionTimeout: '30 s' } as const;
const config = { 'streamkeeper.api.versions': '4.3' };
const cluster = await startCluster({ ...options, config, topics: { a: 1, b: 1, c: 1, d: 1 } });
const [host = '', port] = cluster.bootstrapServers.split(':');
const raw = await RawKafkaClient.connect(createNodeEnv({ logLevel: 'silent' }).net, {
  host,
  port: Number(port),
});
after(async () => {
  raw.destroy();
  await cluster.close();
  rmSync(directory, { recursive: true });
});

const metadata = (name: string) => raw.call(api.Metadata, 13, { topics: [{ name }] });
const idOf = async (name: string) => (await metadata(name)).topics[0]?.topicId ?? assert.fail(name);

test('produce and commit requests with topic ids are filtered by topic name and replayed', async () => {
  const { traffic } = cluster;
  await cluster.admin().alterConsumerGroupOffsets('readers', [{ topic: 'a', partition: 0, offset: 0 }]);
  traffic.record();
  await cluster.producer().sendMany(['a', 'b'].map((topic) => ({ topic, value: topic })));
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }];
  await raw.call(api.OffsetCommit, 10, {
    groupId: 'readers',
    topics: [{ topicId: await idOf('a'), partitions }],
  });
  traffic.stop();
  assert.deepEqual(
    traffic.requests({ api: 'Produce', topic: 'b' }).map(({ version }) => version),
    [13],
  );
  const file = join(directory, 'by-id.traffic');
  await traffic.save(file);

  await using target = await startCluster(options);
  await target.traffic.replay(file);
  for (const topic of ['a', 'b']) await target.topic(topic).shouldHave([{ value: topic }]);
  const [committed] = await target.consumer({ groupId: 'readers' }).committed([{ topic: 'a', partition: 0 }]);
  assert.equal(committed?.offset, 1);
});

test('a fault for a topic name fails only that topic in a request with topic ids', async () => {
  cluster.faults.on({ api: 'Produce', topic: 'c' }).error('INVALID_RECORD').once();
  const producer = cluster.producer();
  const results = await Promise.allSettled(['c', 'b'].map((topic) => producer.send({ topic, value: 'x' })));
  assert.deepEqual(
    results.map(({ status }) => status),
    ['rejected', 'fulfilled'],
  );
});

test('a Metadata fault sets the error on the topics in version 13', async () => {
  cluster.faults
    .on({ api: 'Metadata', where: ({ version }) => version === 13 })
    .error('LEADER_NOT_AVAILABLE')
    .once();
  const { errorCode, brokers, topics } = await metadata('a');
  assert.deepEqual([errorCode, brokers.length, topics[0]?.errorCode], [0, 1, ErrorCode.LEADER_NOT_AVAILABLE]);
});

test('the id of a deleted topic does not write to its successor, and a producer finds the new id', async () => {
  const [admin, producer] = [cluster.admin(), cluster.producer()];
  await producer.send({ topic: 'd', value: 'old' });
  const topicId = await idOf('d');
  await admin.deleteTopics(['d']);
  const create = () => raw.call(api.CreateTopics, 7, { topics: [newTopic('d')], timeoutMs: 15_000 });
  await until({ pause: setImmediate }, create, ({ topics }) => topics[0]?.errorCode === ErrorCode.NONE);
  const partitionData = [{ index: 0, records: buildBatch(someRecords(1)) }];
  const { responses } = await raw.call(api.Produce, 13, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ topicId, partitionData }],
  });
  assert.equal(responses[0]?.partitionResponses[0]?.errorCode, ErrorCode.UNKNOWN_TOPIC_ID);
  await producer.send({ topic: 'd', value: 'new' });
  await cluster.topic('d').shouldHave([{ value: 'new' }]);
});

test('ListTransactions rejects a pattern that could block the broker', async () => {
  await cluster.producer({ transactionalId: 'a'.repeat(2000) }).initTransactions();
  const list = (transactionalIdPattern: string) =>
    raw.call(api.ListTransactions, 2, { stateFilters: [], producerIdFilters: [], transactionalIdPattern });
  assert.equal((await list('a+')).transactionStates.length, 1);
  assert.equal((await list('(a?){1000}a{1000}')).errorCode, ErrorCode.INVALID_REGULAR_EXPRESSION);
});
