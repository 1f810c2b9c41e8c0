import { groupMetadataTopic } from '../../wire/kafka/topic-name.ts';
import type { InternalTopicSettings } from '../api/topics/auto-topic-creation.ts';
import type { ClusterImage } from '../metadata/cluster-image.ts';
import type { BrokerConfig } from './broker-config.ts';

export function servesShareGroups(config: BrokerConfig): boolean {
  return config.groupCoordinatorRebalanceProtocols.includes('share');
}

/** The partition count for creating `__share_group_state`; defaults to that of `__consumer_offsets`. */
export function shareStatePartitions(config: BrokerConfig): number {
  const isSet = config.layers.static.has('share.coordinator.state.topic.num.partitions');
  return isSet ? config.shareCoordinatorStateTopicNumPartitions : config.offsetsTopicNumPartitions;
}

/**
 * Settings for creating `__share_group_state`. The replication factor defaults to that of
 * `__consumer_offsets`: with Apache's default of three (ShareCoordinatorConfig, 4.3), a single broker would
 * need two more settings to use share groups.
 */
export function shareStateTopic(config: BrokerConfig, image: ClusterImage): InternalTopicSettings {
  const offsetsReplicas =
    image.partition(groupMetadataTopic, 0)?.replicas.length ?? config.offsetsTopicReplicationFactor;
  const isSet = config.layers.static.has('share.coordinator.state.topic.replication.factor');
  const replicationFactor = isSet ? config.shareCoordinatorStateTopicReplicationFactor : offsetsReplicas;
  return {
    numPartitions: shareStatePartitions(config),
    replicationFactor,
    configs: new Map([
      ['cleanup.policy', 'delete'],
      ['compression.type', 'producer'],
      ['min.insync.replicas', String(Math.min(config.shareCoordinatorStateTopicMinIsr, replicationFactor))],
      // Only the share coordinators delete records, whatever the broker's retention defaults are.
      ['retention.bytes', '-1'],
      ['retention.ms', '-1'],
      ['segment.bytes', String(config.shareCoordinatorStateTopicSegmentBytes)],
    ]),
  };
}
