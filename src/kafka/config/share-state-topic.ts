import type { InternalTopicSettings } from '../api/topics/auto-topic-creation.ts';
import type { ClusterImage } from '../metadata/cluster-image.ts';
import { groupMetadataTopic } from '../metadata/topic-name.ts';
import type { BrokerConfig } from './broker-config.ts';

export function servesShareGroups(config: BrokerConfig): boolean {
  return config.groupCoordinatorRebalanceProtocols.includes('share');
}

/** With how many partitions `__share_group_state` is made: unless that is set, as `__consumer_offsets`. */
export function shareStatePartitions(config: BrokerConfig): number {
  const isSet = config.layers.static.has('share.coordinator.state.topic.num.partitions');
  return isSet ? config.shareCoordinatorStateTopicNumPartitions : config.offsetsTopicNumPartitions;
}

/**
 * How `__share_group_state` is made. Unless they are set it has as many replicas as `__consumer_offsets`: with Apache's three
 * (ShareCoordinatorConfig, 4.3), a lone broker would need two more settings for its first share group.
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
      // Its coordinators say what may go, whatever the broker's defaults are.
      ['retention.bytes', '-1'],
      ['retention.ms', '-1'],
      ['segment.bytes', String(config.shareCoordinatorStateTopicSegmentBytes)],
    ]),
  };
}
