import type { Int64 } from '../../base/int64.ts';
import type { Log } from '../../env/log.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { OffsetCommitRequest, OffsetCommitResponse } from '../../wire/kafka/messages/08-offset-commit.ts';
import { may } from '../authorizer/access.ts';
import type { OffsetToCommit } from '../coordinator/group/state/results.ts';
import { commitExisting } from './common/commit-existing.ts';
import type { GroupApi } from './common/group-request.ts';
import { type Handler, handler } from './common/handler.ts';
import { refusedTopics } from './common/refused-topics.ts';
import { resolveTopicIds } from './common/topics-by-id.ts';

/** Stores version 0 offsets in ZooKeeper at `/consumers/<group>/offsets/<topic>/<partition>`. */
export interface ZooKeeperOffsetWriter {
  set(group: string, topic: string, partition: number, offset: Int64): Promise<void>;
}

export interface OffsetCommitApi extends GroupApi {
  readonly zooKeeperOffsets: ZooKeeperOffsetWriter;
  /** `offset.metadata.max.bytes`, for version 0. */
  readonly offsetMetadataMaxBytes: number;
  /** See `kafka4-rules.ts`. */
  readonly reportsMissingGroups?: boolean;
  readonly log: Log;
}

/** First version in which the generation may be a member epoch. */
const EPOCHS_VERSION = 9;
/** First version that identifies topics by id. */
const TOPIC_ID_VERSION = 10;

type CommitAll = (offsets: readonly OffsetToCommit[]) => Promise<readonly number[]>;

/**
 * OffsetCommit: commits through the group coordinator. Version 0 has no group membership and writes to
 * ZooKeeper.
 */
export function offsetCommitHandler(api: OffsetCommitApi): Handler {
  return handler({
    request: OffsetCommitRequest,
    response: OffsetCommitResponse,
    versions: [0, TOPIC_ID_VERSION],
    kafka4From: TOPIC_ID_VERSION,
    async handle(request, context) {
      const { apiVersion } = context;
      if (!may(context, 'READ', 'GROUP', request.groupId))
        return { topics: refusedTopics(request.topics, ErrorCode.GROUP_AUTHORIZATION_FAILED) };
      const commit: CommitAll =
        apiVersion === 0
          ? (offsets) => Promise.all(offsets.map((each) => commitToZooKeeper(api, request.groupId, each)))
          : (offsets) => {
              // The coordinator appends the offsets, or refuses them, before this call returns.
              context.connection.isCommitAppended = true;
              return api.coordinator.commitOffsets({
                groupId: request.groupId,
                memberId: request.memberId,
                groupInstanceId: request.groupInstanceId,
                generation: request.generationIdOrMemberEpoch,
                retentionMs: request.retentionTimeMs,
                offsets,
                knowsEpochs: apiVersion >= EPOCHS_VERSION,
                reportsMissingGroup: api.reportsMissingGroups === true && apiVersion >= EPOCHS_VERSION,
              });
            };
      const image = api.image();
      const { known, unknown } =
        apiVersion >= TOPIC_ID_VERSION
          ? resolveTopicIds(image, request.topics)
          : { known: request.topics, unknown: [] };
      const results = await commitExisting(context, image, known, commit);
      return { topics: refusedTopics(unknown, ErrorCode.UNKNOWN_TOPIC_ID).concat(results) };
    },
  });
}

async function commitToZooKeeper(api: OffsetCommitApi, group: string, each: OffsetToCommit): Promise<number> {
  if (each.metadata !== null && each.metadata.length > api.offsetMetadataMaxBytes) {
    return ErrorCode.OFFSET_METADATA_TOO_LARGE;
  }
  try {
    await api.zooKeeperOffsets.set(group, each.topic, each.partition, each.offset);
    return ErrorCode.NONE;
  } catch (error) {
    const { topic, partition } = each;
    api.log.warn('could not store an offset in ZooKeeper', { group, topic, partition, error: String(error) });
    return ErrorCode.UNKNOWN_SERVER_ERROR;
  }
}
