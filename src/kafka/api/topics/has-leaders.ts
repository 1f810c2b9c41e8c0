import type { ClusterImage } from '../../metadata/cluster-image.ts';

/** Whether all the given partitions exist and have a leader. */
export function hasLeaders(image: ClusterImage, topic: string, partitions: readonly number[]): boolean {
  return partitions.every((partition) => (image.partition(topic, partition)?.leader ?? -1) >= 0);
}
