import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { FollowedPartition } from '../../../../../src/kafka/replica/fetcher/followed-partition.ts';
import {
  epochEndRequest,
  listOffsetsRequest,
} from '../../../../../src/kafka/replica/fetcher/offset-requests.ts';
import { fake } from '../../../../support/kafka/rule-tables.ts';

const entry = fake<FollowedPartition>({
  partition: { topicPartition: { topic: 't', partition: 2 } },
  leaderEpoch: 5,
});

it("a follower's offset requests name its broker and the current leader epoch", () => {
  assert.deepEqual(epochEndRequest(7, [{ entry, leaderEpoch: 3 }]), {
    replicaId: 7,
    topics: [{ topic: 't', partitions: [{ partition: 2, currentLeaderEpoch: 5, leaderEpoch: 3 }] }],
  });
  assert.deepEqual(listOffsetsRequest(7, [entry], -2), {
    replicaId: 7,
    topics: [{ name: 't', partitions: [{ partitionIndex: 2, currentLeaderEpoch: 5, timestamp: -2 }] }],
  });
});
