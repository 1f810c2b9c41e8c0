import { sizeText } from './size.ts';

const MIB = 1024 * 1024;
/** A smaller volume has no room for a useful reserve, and its size is more likely to be a placeholder. */
const MIN_VOLUME_BYTES = 12 * MIB;
/** What ZooKeeper and the checkpoints need for a restart. */
const RESTART_BYTES = 2 * MIB;
/**
 * Closing or recovering a log can add a block to its two indexes, its producer snapshot and its leader epoch file.
 * Two more blocks keep the free space above the limit for offset commits after that.
 */
const RESTART_BYTES_PER_LOG = 6 * 4096;
const LISTED_TOPICS = 3;

/** A volume is nearly full below this multiple of its reserve. Disks that fill together differ by less. */
export const NEARLY_FULL_FACTOR = 1.5;

export const RESERVE_SETTING = 'streamkeeper.disk.reserve.bytes';

export const LOW_SPACE_REMEDY =
  'add space, or free it with "streamkeeper topic delete TOPIC" or "streamkeeper topic trim TOPIC --before -1"' +
  ', which delete all its records (for a compacted topic, lower its max.compaction.lag.ms)';

/**
 * Whether all of a broker's log directories refuse producers. It is not a setting, and DescribeConfigs returns it only by name.
 * The free space does not tell: it may be a placeholder, and omits the blocks that only root can use.
 */
export const DISK_FULL_KEY = 'streamkeeper.disk.full';

/** For a server that has met ENOSPC. With this much, it can replay a journal, start, and delete a topic. */
export const NO_SPACE_REMEDY =
  'Free at least 24 MiB on the volume (removing segment files, a journal or transaction logs loses records)';

/**
 * The free space that producers may not use. `setting` is the value of {@link RESERVE_SETTING}, and `logCount`
 * the number of logs with records.
 */
export function reserveBytesOf(totalBytes: number, setting: number | undefined, logCount = 0): number {
  if (setting !== undefined) return setting;
  if (totalBytes < MIN_VOLUME_BYTES) return 0;
  // Without a limit, many small logs would make a mostly empty volume count as full.
  const restartBytes = Math.min(totalBytes / 4, RESTART_BYTES + logCount * RESTART_BYTES_PER_LOG);
  return Math.max(4 * MIB, Math.min(64 * MIB, totalBytes / 8), restartBytes);
}

/** The free space below which users are warned. A percentage alone would include large volumes with gigabytes left. */
export function lowSpaceBytesOf(totalBytes: number, reserveBytes: number): number {
  return Math.max(NEARLY_FULL_FACTOR * reserveBytes, Math.min(totalBytes / 5, 512 * MIB));
}

export interface TopicSize {
  readonly topic: string;
  readonly sizeBytes: number;
}

/** Sums the sizes of replicas by topic, and returns the largest few. */
export function largestTopics(replicas: readonly TopicSize[]): TopicSize[] {
  const sizes = new Map<string, number>();
  for (const { topic, sizeBytes } of replicas) sizes.set(topic, (sizes.get(topic) ?? 0) + sizeBytes);
  return Array.from(sizes, ([topic, sizeBytes]) => ({ topic, sizeBytes }))
    .filter(({ sizeBytes }) => sizeBytes > 0)
    .sort((a, b) => b.sizeBytes - a.sizeBytes)
    .slice(0, LISTED_TOPICS);
}

export interface LowSpace {
  readonly path: string;
  readonly freeBytes: number;
  readonly reserveBytes: number;
  readonly topics: readonly TopicSize[];
}

export function lowSpaceText({ path, freeBytes, reserveBytes, topics }: LowSpace): string {
  const limit =
    reserveBytes > 0 ? `, and Streamkeeper refuses producers below ${sizeText(reserveBytes)}` : '';
  const sizes = topics.map(({ topic, sizeBytes }) => `${topic} (${sizeText(sizeBytes)})`).join(', ');
  return `log directory ${path} has ${sizeText(freeBytes)} free${limit}; largest topics: ${sizes || 'none'}`;
}
