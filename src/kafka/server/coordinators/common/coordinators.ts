import type { Env } from '../../../../env/env.ts';
import type { EventRecorder } from '../../../../events/event.ts';
import type { CompressionName } from '../../../../wire/kafka/records/batch.ts';
import { COMPRESSION_NAMES } from '../../../../wire/kafka/records/batch.ts';
import { groupMetadataTopic } from '../../../../wire/kafka/topic-name.ts';
import type { BrokerConfig } from '../../../config/broker-config.ts';
import { heartbeatKinds } from '../../../config/group-rules.ts';
import { GroupCoordinator } from '../../../coordinator/group/group-coordinator.ts';
import { assignorNames } from '../../../coordinator/group/modern/targets.ts';
import type { GroupConfig } from '../../../coordinator/group/state/group-config.ts';
import type { ShareStates } from '../../../coordinator/share/share-states.ts';
import type { GroupConfigs } from '../../../dynamic-config/group-configs.ts';
import type { MetadataCache } from '../../../metadata/metadata-cache.ts';
import type { Partition } from '../../../replica/partition/partition.ts';
import type { ReplicaManager } from '../../../replica/replica-manager.ts';
import type { TopicStore } from '../../../zk/topic-store.ts';
import type { BrokerDependencies } from './broker-dependencies.ts';
import { ReplicaCoordinatorLog } from './coordinator-log.ts';
import type { CoordinatorTopic } from './coordinator-topic.ts';
import { TopicDeletions } from './topic-deletions.ts';

const MINUTE_MS = 60_000;

interface GroupsDependencies extends BrokerDependencies {
  readonly offsetsTopic: CoordinatorTopic;
  readonly shareStates: ShareStates;
  readonly topics: TopicStore;
  readonly groupConfigs: GroupConfigs;
  readonly events: EventRecorder;
}

function groupConfig(config: BrokerConfig): GroupConfig {
  const policy = config.groupConsumerMigrationPolicy.toLowerCase();
  return {
    minSessionTimeoutMs: config.groupMinSessionTimeoutMs,
    maxSessionTimeoutMs: config.groupMaxSessionTimeoutMs,
    maxSize: config.groupMaxSize,
    initialRebalanceDelayMs: config.groupInitialRebalanceDelayMs,
    offsetMetadataMaxBytes: config.offsetMetadataMaxBytes,
    offsetsRetentionMs: config.offsetsRetentionMinutes * MINUTE_MS,
    offsetsRetentionCheckIntervalMs: config.offsetsRetentionCheckIntervalMs,
    offsetsTopicPartitions: config.offsetsTopicNumPartitions,
    offsetsCommitTimeoutMs: config.offsetsCommitTimeoutMs,
    offsetsLoadBufferBytes: config.offsetsLoadBufferSize,
    epochKinds: heartbeatKinds.filter((kind) => config.groupCoordinatorRebalanceProtocols.includes(kind)),
    assignors: assignorNames(config.groupConsumerAssignors),
    consumerMaxSize: config.groupConsumerMaxSize,
    shareMaxSize: config.groupShareMaxSize,
    mayUpgrade: policy === 'upgrade' || policy === 'bidirectional',
    mayDowngrade: policy === 'downgrade' || policy === 'bidirectional',
  };
}

/** The codec selected by `offsets.topic.compression.codec`. */
function offsetsCodec(config: BrokerConfig): CompressionName {
  return COMPRESSION_NAMES[config.offsetsTopicCompressionCodec] ?? 'none';
}

/** A coordinator that stores its state in the partitions of a topic. */
export interface TopicCoordinator {
  elect(partition: number, leaderEpoch: number): Promise<void>;
  resign(partition: number, leaderEpoch: number | undefined): void;
  highWatermarkAdvanced(partition: number, highWatermark: number): void;
}

/** Notifies a coordinator of leadership and high watermark changes in its topic's replicas. */
export function bindCoordinator(
  coordinator: TopicCoordinator,
  parts: { env: Env; topic: CoordinatorTopic; replicas: ReplicaManager; metadata: MetadataCache },
): void {
  const { env, topic, replicas, metadata } = parts;
  const isOurs = ({ topicPartition }: Partition) => topicPartition.topic === topic.name;
  const resign = (partition: Partition) => {
    if (isOurs(partition)) coordinator.resign(partition.topicPartition.partition, partition.leaderEpoch);
  };
  replicas.listen({
    becameLeader(partition) {
      if (!isOurs(partition)) return;
      const index = partition.topicPartition.partition;
      coordinator.elect(index, partition.leaderEpoch).catch((error: unknown) => {
        env.log.error('cannot load the coordinator state of a partition', {
          ...partition.topicPartition,
          error,
        });
      });
    },
    becameFollower: resign,
    resigned(partition, isGone) {
      // A recreated topic starts again at leader epoch 0.
      if (isGone && isOurs(partition)) coordinator.resign(partition.topicPartition.partition, undefined);
      else resign(partition);
    },
    highWatermarkAdvanced(partition) {
      if (!isOurs(partition)) return;
      const highWatermark = partition.localLog?.highWatermark;
      if (highWatermark === undefined) return;
      coordinator.highWatermarkAdvanced(partition.topicPartition.partition, highWatermark);
    },
  });
  metadata.listen((image) => {
    if (image.topic(topic.name) === undefined) {
      topic.deleted();
      return;
    }
    // Until the count is read, clients may be sent to the wrong broker and have to retry.
    topic.learn().catch((error: unknown) => {
      env.log.error("cannot read how many partitions a coordinator's topic has", {
        topic: topic.name,
        error,
      });
    });
  });
}

/** Creates the group coordinator and subscribes it to topic deletions. */
export function createGroupCoordinator(parts: GroupsDependencies): GroupCoordinator {
  const config = parts.config();
  const { env, topicConfigs, replicas, metadata, offsetsTopic } = parts;
  const maxBytes = () => topicConfigs.logConfigOf(groupMetadataTopic).maxMessageBytes;
  const deletions = new TopicDeletions({ log: env.log, replicas, topics: parts.topics });
  const coordinator = new GroupCoordinator({
    env,
    pace: replicas.pace,
    config: groupConfig(config),
    offsetsTopicPartitions: () => offsetsTopic.partitions,
    partitionLog: new ReplicaCoordinatorLog(groupMetadataTopic, replicas, maxBytes),
    compression: offsetsCodec(config),
    image: () => metadata.image,
    settingsOf: (groupId) => parts.groupConfigs.settingsOf(groupId),
    shareStates: parts.shareStates,
    deletionsIn: (partition) => deletions.positionsIn(partition),
    events: parts.events,
  });
  bindCoordinator(coordinator, { env, topic: offsetsTopic, replicas, metadata });
  metadata.listen((image, before) => {
    const deleted = [...before.topics()].filter((topic) => !image.hasStill(topic));
    if (deleted.length === 0) return;
    deletions.record(deleted, image.topic(groupMetadataTopic)).then(
      (partitions) => {
        for (const partition of partitions) coordinator.applyDeletions(partition);
      },
      (error: unknown) => {
        env.log.warn('cannot confirm a topic deletion: only current coordinators remove its offsets', {
          error,
        });
      },
    );
    coordinator.partitionsDeleted(
      deleted.map(({ name, partitions }) => ({ topic: name, partitions: [...partitions.keys()] })),
    );
  });
  return coordinator;
}
