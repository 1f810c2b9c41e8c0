import type { Int64 } from '../../../base/int64.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { ZERO_UUID } from '../../../wire/kafka/schema/defaults.ts';
import { byAccess, type Requester } from '../../authorizer/access.ts';
import type { OffsetToCommit } from '../../coordinator/group/state/results.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';
import { refusedTopics } from './refused-topics.ts';

interface Topic {
  readonly name: string;
  readonly topicId?: string;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly committedOffset: Int64;
    readonly committedLeaderEpoch: number;
    readonly committedMetadata: string | null;
    readonly commitTimestamp?: Int64;
  }[];
}

/**
 * Commits offsets for existing partitions of topics that the requester may read, and returns errors for the
 * rest.
 */
export async function commitExisting(
  requester: Requester,
  image: ClusterImage,
  topics: readonly Topic[],
  commit: (offsets: readonly OffsetToCommit[]) => Promise<readonly number[]>,
) {
  const known: OffsetToCommit[] = [];
  const { allowed, denied } = byAccess(requester, ['READ', 'TOPIC'], topics, ({ name }) => name);
  const results = allowed.map(({ name, topicId = ZERO_UUID, partitions }) => {
    const existing = image.topic(name)?.partitions;
    const resultOf = (each: Topic['partitions'][number]): { partitionIndex: number; errorCode: number } => {
      const { partitionIndex } = each;
      if (existing?.has(partitionIndex) !== true)
        return { partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
      known.push({
        topic: name,
        partition: partitionIndex,
        offset: each.committedOffset,
        leaderEpoch: each.committedLeaderEpoch,
        metadata: each.committedMetadata,
        commitTimestampMs: each.commitTimestamp ?? -1,
      });
      return { partitionIndex, errorCode: ErrorCode.NONE };
    };
    return { name, topicId, partitions: partitions.map(resultOf) };
  });
  const errors = known.length === 0 ? [] : await commit(known);
  let at = 0;
  for (const { partitions } of results) {
    for (const result of partitions) {
      if (result.errorCode === ErrorCode.NONE)
        result.errorCode = errors[at++] ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    }
  }
  return refusedTopics(denied, ErrorCode.TOPIC_AUTHORIZATION_FAILED).concat(results);
}
