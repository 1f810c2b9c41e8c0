import { isDeepStrictEqual } from 'node:util';
import type { Env } from '../../../env/env.ts';
import type { ClusterImage, PartitionImage } from '../../metadata/cluster-image.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';
import { leaderDuringDelete } from '../../metadata/model.ts';
import type { TopicStore } from '../../zk/topic-store.ts';

/**
 * Removes topics that no longer exist in ZooKeeper from the metadata cache. The controller announces a
 * deletion only once. A broker that missed it, through session loss or a controller crash, would keep
 * reporting the topic and, as controller, refuse to recreate it. Apache's brokers (`ZkMetadataCache`, 3.9) do
 * so until restarted. Runs when the controller epoch or broker epoch changes. Returns a stop function.
 */
export function removeStaleTopics(
  env: Env,
  metadata: MetadataCache,
  topics: Pick<TopicStore, 'currentTopics'>,
  brokerEpoch: () => number,
): () => void {
  let known = { controllerEpoch: -1, brokerEpoch: -1 };
  const check = async (image: ClusterImage): Promise<void> => {
    const names = new Set(await topics.currentTopics());
    const gone = [...image.topics()].filter(
      ({ name, id }) => !names.has(name) && metadata.image.topic(name)?.id === id,
    );
    if (gone.length === 0) return;
    env.log.info('removing deleted topics from the metadata cache', { topics: gone.map(({ name }) => name) });
    const deleted = ({ partitions }: { partitions: ReadonlyMap<number, PartitionImage> }) =>
      Array.from(partitions.values(), (partition) => ({ ...partition, leader: leaderDuringDelete }));
    metadata.apply({ partitions: gone.flatMap(deleted) });
  };
  return metadata.listen((image) => {
    const now = { controllerEpoch: image.controllerEpoch, brokerEpoch: brokerEpoch() };
    if (isDeepStrictEqual(now, known) || image.topicCount === 0) return;
    known = now;
    check(image).catch((error: unknown) => env.log.warn('cannot check for deleted topics', { error }));
  });
}
