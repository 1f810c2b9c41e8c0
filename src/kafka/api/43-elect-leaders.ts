import type { Timers } from '../../env/timers.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { ElectLeadersRequest, ElectLeadersResponse } from '../../wire/kafka/messages/43-elect-leaders.ts';
import { PartitionMap } from '../../wire/kafka/partition-map.ts';
import type { Infer } from '../../wire/kafka/schema/index.ts';
import { byTopic, type TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { Controller } from '../controller/controller.ts';
import type { ElectionOutcome } from '../controller/leader-elections.ts';
import type { ClusterImage } from '../metadata/cluster-image.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';
import { apiError } from './common/api-error.ts';
import { closeConnection, type Handler, handler } from './common/handler.ts';
import { awaitMetadata } from './topics/await-metadata.ts';

const PREFERRED = 0;
const UNCLEAN = 1;

export interface ElectLeadersDependencies {
  readonly controller: Pick<Controller, 'electLeaders'>;
  readonly metadata: MetadataCache;
  readonly timers: Timers;
}

/** ElectLeaders: responds when this broker's metadata has the new leaders or the request times out. */
export function electLeadersHandler(deps: ElectLeadersDependencies): Handler {
  return handler({
    request: ElectLeadersRequest,
    response: ElectLeadersResponse,
    versions: [0, 2],
    async handle(request, context) {
      if (!mayOnCluster(context, 'ALTER')) return denied(request, context.apiVersion, deps.metadata.image);
      // Version 0 supports only preferred elections.
      const type = context.apiVersion === 0 ? PREFERRED : request.electionType;
      if (type !== PREFERRED && type !== UNCLEAN) return closeConnection;
      const asked = requested(request, deps.metadata.image);
      const outcomes = await deps.controller.electLeaders(
        asked,
        type === PREFERRED ? 'preferred' : 'unclean',
      );
      const expected = outcomes.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
      const isKnown = (image: ClusterImage, { topic, partition, leader }: ElectionOutcome) =>
        image.partition(topic, partition)?.leader === leader;
      await awaitMetadata(deps, Math.max(0, request.timeoutMs), (image) =>
        expected.every((outcome) => isKnown(image, outcome)),
      );
      const { image } = deps.metadata;
      const late = new Set(expected.filter((outcome) => !isKnown(image, outcome)));
      // A request for all partitions omits those that needed no election.
      const shown = outcomes.filter(
        ({ errorCode }) => request.topicPartitions !== null || errorCode !== ErrorCode.ELECTION_NOT_NEEDED,
      );
      return {
        throttleTimeMs: 0,
        errorCode: ErrorCode.NONE,
        replicaElectionResults: [...byTopic(shown)].map(([topic, results]) => ({
          topic,
          partitionResult: results.map((outcome) => ({
            partitionId: outcome.partition,
            errorCode: late.has(outcome) ? ErrorCode.REQUEST_TIMED_OUT : outcome.errorCode,
            errorMessage: outcome.errorMessage,
          })),
        })),
      };
    },
  });
}

function denied(request: Infer<typeof ElectLeadersRequest>, version: number, image: ClusterImage) {
  const error = apiError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  const named = request.topicPartitions === null ? [] : requested(request, image);
  return {
    throttleTimeMs: 0,
    // Version 0 has no top-level error code.
    errorCode: version === 0 ? ErrorCode.NONE : error.errorCode,
    replicaElectionResults: Array.from(byTopic(named), ([topic, partitions]) => ({
      topic,
      partitionResult: partitions.map(({ partition }) => ({ partitionId: partition, ...error })),
    })),
  };
}

function requested(
  { topicPartitions }: Infer<typeof ElectLeadersRequest>,
  image: ClusterImage,
): TopicPartition[] {
  const listed =
    topicPartitions ??
    Array.from(image.topics(), ({ name, partitions }) => ({
      topic: name,
      partitions: [...partitions.keys()],
    }));
  const distinct = new PartitionMap<TopicPartition>();
  for (const { topic, partitions } of listed) {
    for (const partition of partitions) distinct.set({ topic, partition }, { topic, partition });
  }
  return [...distinct.values()];
}
