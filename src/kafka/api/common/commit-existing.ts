import type { Int64 } from '../../../base/int64.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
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
  const slots = allowed.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map((each) => {
      const exists = image.partition(name, each.partitionIndex) !== undefined;
      if (exists) {
        known.push({
          topic: name,
          partition: each.partitionIndex,
          offset: each.committedOffset,
          leaderEpoch: each.committedLeaderEpoch,
          metadata: each.committedMetadata,
          commitTimestampMs: each.commitTimestamp ?? -1,
        });
      }
      return { partitionIndex: each.partitionIndex, at: exists ? known.length - 1 : undefined };
    }),
  }));
  const errors = known.length === 0 ? [] : await commit(known);
  const results = slots.map(({ name, topicId, partitions }) => ({
    name,
    ...(topicId !== undefined && { topicId }),
    partitions: partitions.map(({ partitionIndex, at }) => ({
      partitionIndex,
      errorCode:
        at === undefined
          ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
          : (errors[at] ?? ErrorCode.UNKNOWN_SERVER_ERROR),
    })),
  }));
  return refusedTopics(denied, ErrorCode.TOPIC_AUTHORIZATION_FAILED).concat(results);
}
