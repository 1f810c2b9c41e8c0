import type { Log } from '../../../../env/log.ts';
import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import { shareGroupStateTopic } from '../../../../wire/kafka/topic-name.ts';
import type { ShareDeliveryApi } from '../../../api/common/share-request.ts';
import { servesShareGroups } from '../../../config/share-state-topic.ts';
import { ShareCoordinator } from '../../../coordinator/share/share-coordinator.ts';
import type {
  SharePartitionId,
  ShareStateOutcome,
  ShareStates,
} from '../../../coordinator/share/share-states.ts';
import { type StateKeeper, type StateResult, UNSET } from '../../../coordinator/share/state-requests.ts';
import type { GroupConfigs } from '../../../dynamic-config/group-configs.ts';
import { connectTimeouts } from '../../../inter-broker/broker-link.ts';
import { BrokerLinks } from '../../../inter-broker/broker-links.ts';
import { partitionEnds } from '../../../inter-broker/partition-ends.ts';
import { LogError } from '../../../log/common/log-error.ts';
import { isRefused } from '../../../replica/partition/partition.ts';
import type { ReplicaManager } from '../../../replica/replica-manager.ts';
import { SharePartitions } from '../../../share/share-partitions.ts';
import { ShareSessions } from '../../../share/share-sessions.ts';
import type { ZkStores } from '../../../zk/stores.ts';
import type { BrokerDependencies } from '../common/broker-dependencies.ts';
import { ReplicaCoordinatorLog } from '../common/coordinator-log.ts';
import type { CoordinatorTopic } from '../common/coordinator-topic.ts';
import { bindCoordinator } from '../common/coordinators.ts';
import { createTopicCreation } from '../common/topic-creation.ts';
import { forgetDeletedTopics } from './deleted-topics.ts';
import { StateRouter } from './state-router.ts';

/** Gives the group coordinator access to the state of share partitions. */
function clusterShareStates(
  keeper: StateKeeper,
  endsOf: (partitions: readonly SharePartitionId[]) => Promise<readonly (number | undefined)[]>,
): ShareStates {
  return {
    initialize: (groupId, stateEpoch, partitions) =>
      Promise.all(
        partitions.map(async ({ startOffset, ...id }) =>
          outcome(id, await keeper.ask('initialize', { groupId, ...id }, { stateEpoch, startOffset })),
        ),
      ),

    delete: (groupId, partitions) =>
      Promise.all(
        partitions.map(async (id) => {
          const response = await keeper.ask('delete', { groupId, ...id }, {});
          // The state was deleted with the topic.
          const isGone = response.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
          return outcome(id, isGone ? { errorCode: ErrorCode.NONE, errorMessage: null } : response);
        }),
      ),

    async summarize(groupId, partitions) {
      const summaries = await Promise.all(
        partitions.map(async (id) => ({
          id,
          response: await keeper.ask('summarize', { groupId, ...id }, {}),
        })),
      );
      // Read the high watermarks after the summaries, so that no high watermark is below a delivered offset.
      const ends = await endsOf(partitions);
      return summaries.map(({ id, response }, at) => {
        const { leaderEpoch, deliveryCompleteCount } = response;
        const startOffset = response.errorCode === ErrorCode.NONE ? response.startOffset : UNSET;
        const end = ends[at];
        const isKnown = end !== undefined && startOffset !== UNSET && deliveryCompleteCount !== UNSET;
        const lag = isKnown ? Math.max(0, end - startOffset - deliveryCompleteCount) : UNSET;
        return { leaderEpoch, startOffset, lag, ...outcome(id, response) };
      });
    },
  };
}

function outcome(
  { topicId, partition }: SharePartitionId,
  { errorCode, errorMessage }: Pick<StateResult, 'errorCode' | 'errorMessage'>,
): ShareStateOutcome {
  return { topicId, partition, error: errorCode, message: errorMessage };
}

/**
 * Advances the log start offset of a `__share_group_state` partition if this broker still leads it; followers
 * do so on their next fetch. Unlike ShareCoordinatorService (4.3) it flushes first, because a power loss
 * could lose the snapshots that replace the deleted records.
 */
async function pruneState(
  { replicas, log }: { readonly replicas: Pick<ReplicaManager, 'lookup'>; readonly log: Log },
  partition: number,
  offset: number,
): Promise<void> {
  const replica = replicas.lookup({ topic: shareGroupStateTopic, partition });
  if (isRefused(replica)) return;
  const { leadership } = replica;
  try {
    await replica.localLog?.flush();
    if (leadership === undefined || replica.leadership !== leadership) return;
    const deleted = replica.deleteRecords(offset);
    if (isRefused(deleted)) log.warn('redundant share state cannot be deleted', { partition, ...deleted });
  } catch (error) {
    if (!(error instanceof LogError)) throw error;
    log.warn('redundant share state cannot be deleted', { partition, error });
  }
}

/** A broker's share group components, except membership. They are idle until first used. */
export interface Shares {
  /** Whether `group.coordinator.rebalance.protocols` includes `share`. */
  readonly areServed: boolean;
  readonly coordinator: ShareCoordinator;
  readonly states: ShareStates;
  readonly delivery: ShareDeliveryApi;
  close(): void;
}

interface SharesDependencies extends BrokerDependencies {
  readonly groupConfigs: GroupConfigs;
  readonly stores: ZkStores;
  readonly stateTopic: CoordinatorTopic;
}

/** Time allowed for another broker's response, on top of its write timeout. */
const RESPONSE_GRACE_MS = 3000;

export function createShares(deps: SharesDependencies): Shares {
  const { env, brokerId, metadata, replicas, stores, groupConfigs } = deps;
  const config = deps.config();
  const coordinator = createCoordinator(deps);
  const requestTimeoutMs = config.shareCoordinatorWriteTimeoutMs + RESPONSE_GRACE_MS;
  const { firstMs } = connectTimeouts(config);
  const linkOptions = {
    brokerId,
    metadata,
    interBrokerListener: config.resolvedListeners.interBrokerListener,
    dial: deps.dial,
    connectTimeouts: { firstMs: Math.min(firstMs, requestTimeoutMs), maxMs: requestTimeoutMs },
    requestTimeoutMs,
  };
  const { createInternalTopic } = createTopicCreation(deps);
  const createTopic = () => createInternalTopic(shareGroupStateTopic);
  const keeper = new StateRouter(env, { coordinator, createTopic, ...linkOptions });
  const links = new BrokerLinks(linkOptions);
  const settingsOf = (groupId: string) => groupConfigs.settingsOf(groupId);
  const sessions: ShareSessions = new ShareSessions({
    maxSessions: config.groupShareMaxShareSessions,
    onJoined: (groupId, id) => partitions.joined(groupId, id),
    onLeft: (groupId, memberId) => partitions.left(groupId, memberId),
  });
  const partitions = new SharePartitions({
    env,
    keeper,
    settingsOf,
    metadata,
    replicas,
    isInUse: (groupId) => sessions.hasGroup(groupId),
  });
  const intervalMs = config.shareCoordinatorStateTopicPruneIntervalMs;
  const stopForgetting = forgetDeletedTopics({
    env,
    metadata,
    topics: stores.topics,
    coordinator,
    intervalMs,
  });
  return {
    areServed: servesShareGroups(config),
    coordinator,
    states: clusterShareStates(keeper, (ids) =>
      partitionEnds({ log: env.log, brokerId, metadata, replicas, links }, ids),
    ),
    delivery: { env, metadata, sessions, partitions, settingsOf, maxBytes: config.fetchMaxBytes },
    close() {
      stopForgetting();
      partitions.close();
      keeper.close();
      links.close();
      coordinator.runtime.close();
    },
  };
}

function createCoordinator(deps: SharesDependencies): ShareCoordinator {
  const { env, metadata, topicConfigs, replicas, stateTopic } = deps;
  const config = deps.config();
  const maxBytes = () => topicConfigs.logConfigOf(shareGroupStateTopic).maxMessageBytes;
  const coordinator = new ShareCoordinator({
    env,
    pace: replicas.pace,
    partitionLog: new ReplicaCoordinatorLog(shareGroupStateTopic, replicas, maxBytes),
    statePartitions: () => stateTopic.partitions,
    loadBufferBytes: config.shareCoordinatorLoadBufferSize,
    writeTimeoutMs: config.shareCoordinatorWriteTimeoutMs,
    updatesPerSnapshot: config.shareCoordinatorSnapshotUpdateRecordsPerSnapshot,
    pruneIntervalMs: config.shareCoordinatorStateTopicPruneIntervalMs,
    hasPartition: (topicId, partition) =>
      metadata.image.topicById(topicId)?.partitions.has(partition) === true,
    prune: (partition, offset) => void pruneState({ replicas, log: env.log }, partition, offset),
  });
  bindCoordinator(coordinator.runtime, { env, topic: stateTopic, replicas, metadata });
  return coordinator;
}
