import { GROWN_INPUT_REMEDY, StreamsError } from '../core/errors.ts';
import { type Subtopology, type TopologyModel, topicName } from '../core/model.ts';
import { changelogTopic } from '../core/store.ts';

/** The topics of a sub-topology, by their names in Kafka. */
export interface SubtopologyLayout {
  readonly id: number;
  /** The number of tasks: the highest partition count of the sources. */
  readonly tasks: number;
  readonly sources: readonly string[];
  readonly changelogs: readonly string[];
  /** False if new partitions of the sources can become new tasks: there are no stores and no joins. */
  readonly isFixed: boolean;
}

/** A topology mapped to the partitions of a cluster. */
export interface Layout {
  readonly subtopologies: readonly SubtopologyLayout[];
  /** The partition counts of the input, global, repartition and changelog topics. */
  readonly partitions: ReadonlyMap<string, number>;
}

/** The topics that a sub-topology reads, by their names in Kafka. */
function sourcesOf(applicationId: string, { nodes }: Subtopology): string[] {
  return nodes.flatMap((node) => (node.kind === 'source' ? [topicName(applicationId, node)] : []));
}

/**
 * Decides the partition count of each internal topic. `existing` has the counts of the cluster's topics. Throws if
 * an input is missing, joined topics differ, or an existing internal topic does not fit.
 */
export function layoutOf(
  applicationId: string,
  model: TopologyModel,
  existing: ReadonlyMap<string, number>,
): Layout {
  const nameOf = (topic: string): string => topicName(applicationId, { topic, internal: true });
  const internal = new Set(model.repartitionTopics.map(({ name }) => nameOf(name)));
  const required = new Map<string, number>();
  for (const subtopology of [...model.subtopologies, ...model.globals]) {
    for (const topic of sourcesOf(applicationId, subtopology)) {
      if (internal.has(topic)) continue;
      const count = existing.get(topic);
      if (count === undefined) throw invalid(`the input topic ${topic} does not exist: create it first`);
      required.set(topic, count);
    }
  }
  for (const { name, partitions } of model.repartitionTopics)
    if (partitions !== undefined) required.set(nameOf(name), partitions);

  const derived = deriveCounts(applicationId, model, required);
  const joined = model.copartitioned.map((group) => group.map((one) => topicName(applicationId, one)));
  const partitions = new Map(required);
  for (const group of mergeOverlapping([...joined, ...[...internal].map((topic) => [topic])])) {
    const count = countOfGroup(group, required, existing, derived);
    for (const topic of group) partitions.set(topic, count);
  }

  const subtopologies = model.subtopologies.map((subtopology): SubtopologyLayout => {
    const { id, stores } = subtopology;
    const sources = sourcesOf(applicationId, subtopology);
    const tasks = Math.max(...sources.map((topic) => partitions.get(topic) ?? 0));
    const logged = stores.filter(({ changelogConfigs }) => changelogConfigs !== undefined);
    const changelogs = logged.map(({ name }) => changelogTopic(applicationId, name));
    for (const topic of changelogs) partitions.set(topic, tasks);
    const isFixed = stores.length > 0 || joined.flat().some((topic) => sources.includes(topic));
    return { id, tasks, sources, changelogs, isFixed };
  });
  for (const [topic, count] of partitions) {
    const actual = existing.get(topic) ?? count;
    if (actual === count) continue;
    throw invalid(
      `the internal topic ${topic} has ${actual} partitions, but the topology needs ${count}: an input topic or the topology has changed. ${GROWN_INPUT_REMEDY}`,
    );
  }
  return { subtopologies, partitions };
}

/** Gives each other repartition topic the highest partition count that its writer reads. */
function deriveCounts(
  applicationId: string,
  model: TopologyModel,
  required: ReadonlyMap<string, number>,
): Map<string, number> {
  const counts = new Map(required);
  // A foreign-key join makes a cycle of sub-topologies, so repeat until nothing changes.
  for (let known = -1; known !== counts.size; ) {
    known = counts.size;
    for (const subtopology of model.subtopologies) {
      const count = Math.max(...sourcesOf(applicationId, subtopology).map((topic) => counts.get(topic) ?? 0));
      for (const node of subtopology.nodes) {
        if (count <= 0 || node.kind !== 'sink' || !node.internal || typeof node.topic !== 'string') continue;
        const topic = topicName(applicationId, { topic: node.topic, internal: true });
        if (!counts.has(topic)) counts.set(topic, count);
      }
    }
  }
  return counts;
}

/** An existing repartition topic keeps its count unless another is required, because state depends on it. */
function countOfGroup(
  group: readonly string[],
  required: ReadonlyMap<string, number>,
  ...fallbacks: readonly ReadonlyMap<string, number>[]
): number {
  const fixed = group.filter((topic) => required.has(topic));
  if (new Set(fixed.map((topic) => required.get(topic))).size > 1) {
    const counts = fixed.map((topic) => `${topic} has ${required.get(topic)}`).join(', ');
    throw invalid(
      `joined topics are not co-partitioned (${counts}): give them the same number of partitions, or repartition one side`,
    );
  }
  for (const counts of [required, ...fallbacks]) {
    const count = Math.max(...group.map((topic) => counts.get(topic) ?? 0));
    if (count > 0) return count;
  }
  throw invalid(`cannot derive the partition count of ${group.join(', ')}: specify partitions`);
}

function mergeOverlapping(groups: readonly (readonly string[])[]): (readonly string[])[] {
  let merged: (readonly string[])[] = [];
  for (const group of groups.filter(({ length }) => length > 0)) {
    const overlapping = merged.filter((other) => other.some((topic) => group.includes(topic)));
    merged = merged.filter((other) => !overlapping.includes(other));
    merged.push([...new Set([...overlapping.flat(), ...group])]);
  }
  return merged;
}

function invalid(message: string): StreamsError {
  return new StreamsError('INVALID_TOPOLOGY', message);
}
