import type { ClusterImage } from '../../metadata/cluster-image.ts';

/** Adds the names to request topics that are identified by id, and separates those whose id is unknown. */
export function resolveTopicIds<T extends { readonly name: string; readonly topicId: string }>(
  image: ClusterImage,
  topics: readonly T[],
): { known: T[]; unknown: T[] } {
  const named = topics.map((topic) => ({ ...topic, name: image.topicById(topic.topicId)?.name ?? '' }));
  return { known: named.filter(({ name }) => name !== ''), unknown: named.filter(({ name }) => name === '') };
}
