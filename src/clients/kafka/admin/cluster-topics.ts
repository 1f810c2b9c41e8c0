import type { Admin } from './admin.ts';
import type { ClusterDescription } from './cluster-description.ts';
import type { TopicDescription } from './topic-description.ts';
import type { ListTopicsOptions } from './topics.ts';

export interface ClusterWithTopics extends ClusterDescription {
  readonly topics: ReadonlyMap<string, TopicDescription>;
}

/**
 * For status displays. A broker that has not heard from a controller lists no brokers. The result then has no
 * topics either, where `listTopics` would wait for a controller.
 */
export async function describeClusterWithTopics(
  admin: Admin,
  options: ListTopicsOptions,
): Promise<ClusterWithTopics> {
  const cluster = await admin.describeCluster(options);
  return { ...cluster, topics: cluster.brokers.length === 0 ? new Map() : await admin.listTopics(options) };
}
