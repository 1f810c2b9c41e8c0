import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import type { Conversation } from '../conversation.ts';
import * as api from '../pairs.ts';
import type { Talk } from '../talk.ts';
import { makeTopic, TIMEOUT_MS } from './common.ts';

async function topicPartitions(talk: Talk): Promise<void> {
  const ask = (step: string, names: string[], responsePartitionLimit = 2000, from?: [string, number]) =>
    talk.ask(step, api.DescribeTopicPartitions, 0, {
      topics: names.map((name) => ({ name })),
      responsePartitionLimit,
      cursor: from === undefined ? null : { topicName: from[0], partitionIndex: from[1] },
    });
  await ask("all topics, up to the broker's limit", []);
  await ask('all topics from a cursor', [], 2000, ['c', 1]);
  await ask('all topics from a cursor on a missing topic', [], 2, ['aa', 1]);
  await ask('all topics from a cursor after the last', [], 2, ['z', 0]);
  await ask('unsorted and repeated names', ['b', 'a', 'b']);
  await ask('a missing topic and invalid names', ['missing', 'in valid', '', 'b', '__consumer_offsets']);
  await ask('a limit within a topic', ['a', 'b'], 2);
  await ask('a limit at the end of a topic', ['a', 'b'], 3);
  await ask('a limit at the end of the last topic', ['a', 'b'], 4);
  await ask('a limit before a missing topic', ['a', 'missing'], 3);
  await ask('a limit of 0', ['a'], 0);
  await ask('a negative limit', ['a'], -1);
  await ask('a cursor in the second topic', ['a', 'b', 'c'], 2, ['b', 0]);
  await ask('a cursor after the last partition', ['a', 'b'], 2, ['a', 7]);
  await ask('a cursor on a topic that was not requested', ['a', 'c'], 2, ['b', 0]);
  await ask('a negative cursor', ['a'], 2, ['a', -1]);
  await ask('a negative cursor for all topics', [], 2, ['a', -1]);
}

async function reassignments(talk: Talk): Promise<void> {
  const ask = (
    step: string,
    allowReplicationFactorChange: boolean,
    name: string,
    replicas: number[] | null,
  ) =>
    talk.ask(step, api.AlterPartitionReassignments, 1, {
      timeoutMs: TIMEOUT_MS,
      allowReplicationFactorChange,
      topics: [{ name, partitions: [{ partitionIndex: 0, replicas }] }],
    });
  await ask('a reassignment that may change the replication factor', true, 'a', [0]);
  await ask('a reassignment that keeps the replication factor', false, 'a', [0]);
  await ask('a larger replication factor with an unknown broker', false, 'a', [0, 9]);
  await ask('a reassignment of a missing topic', false, 'missing', [0]);
  await ask('a cancellation without a reassignment', false, 'a', null);
}

async function features(talk: Talk): Promise<void> {
  const ask = (step: string, version: number, levels: Record<string, number>, upgradeType = 1) =>
    talk.ask(step, api.UpdateFeatures, version, {
      timeoutMs: TIMEOUT_MS,
      featureUpdates: Object.entries(levels).map(([feature, maxVersionLevel]) => ({
        feature,
        maxVersionLevel,
        upgradeType,
      })),
    });
  const current = { 'group.version': 1, 'share.version': 1, 'transaction.version': 2 };
  for (const version of [0, 1, 2]) {
    await ask(`the current feature levels in version ${version}`, version, current);
    await ask(`one level too high in version ${version}`, version, { ...current, 'share.version': 9 });
  }
  await ask('no features', 2, {});
  await ask('an unknown feature', 2, { unknown: 1 });
  await ask('an upgrade to a lower level', 2, { 'share.version': 0 });
  await ask('a downgrade to the current level', 2, { 'share.version': 1 }, 2);
  await ask('a downgrade of a feature that is off', 2, { 'kraft.version': 0 }, 2);
  await ask('an unknown upgrade type', 2, { 'share.version': 1 }, 9);
}

/** The versions of the admin APIs that `streamkeeper.api.versions=4.3` adds. */
export const kafka4Administration: Conversation = {
  name: 'kafka-4-administration',
  apache: '4.3',
  settings: { 'streamkeeper.api.versions': '4.3' },
  ofBoth: { 'max.request.partition.size.limit': '5' },
  async hold(talk) {
    for (const [name, partitions] of Object.entries({ c: 3, a: 3, b: 1 })) {
      await makeTopic(talk, name, {}, partitions);
      const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
      await talk.until(
        api.ListOffsets,
        5,
        { replicaId: -1, topics },
        (response) => response.topics[0]?.partitions[0]?.errorCode === ErrorCode.NONE,
      );
    }
    await topicPartitions(talk);
    for (const endpointType of [1, 2]) {
      const request = { endpointType, includeClusterAuthorizedOperations: true, includeFencedBrokers: true };
      await talk.ask(`endpoints of type ${endpointType}, also fenced ones`, api.DescribeCluster, 2, request);
    }
    const topics = [{ topic: 'b', partitions: [0] }];
    await talk.ask(
      'log directories',
      api.DescribeLogDirs,
      5,
      { topics },
      { without: ['totalBytes', 'usableBytes'] },
    );
    await reassignments(talk);
    await features(talk);
  },
};
