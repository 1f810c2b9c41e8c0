import type { Random } from '../../../env/random.ts';
import type { TopicPartition } from '../../../wire/kafka/topic-partition.ts';

/**
 * The kind of a log's directory, by name. `topic-3` is the partition's current log.
 * `topic-3.<32 hex digits>-delete` awaits deletion, `-future` is a copy being made from another log
 * directory, and `-stray` belongs to no partition in the cluster.
 */
export type DirectoryKind = 'current' | 'delete' | 'future' | 'stray';

export interface ParsedDirectoryName {
  readonly topicPartition: TopicPartition;
  readonly kind: DirectoryKind;
}

/** The directory of KRaft's metadata log. */
export const METADATA_LOG = '__cluster_metadata-0';
/** The data directory of the inner ZooKeeper, in one log directory of a node with a KRaft configuration. */
export const INNER_ZOOKEEPER = 'inner-zookeeper';
/** The directory of the write-ahead journal. Apache's broker refuses to start with it, and prints this name. */
export const JOURNAL_DIRECTORY = 'journal.do-not-delete.start-and-stop-streamkeeper';

const MAX_NAME_LENGTH = 255;
const UNIQUE_LENGTH = 32;

/** Returns undefined if the name is not that of a log's directory. */
export function parseDirectoryName(name: string): ParsedDirectoryName | undefined {
  const special = /^(\S+-\S+)\.\S+-(delete|future|stray)$/.exec(name);
  const kind = special === null ? 'current' : kindOf(special[2]);
  const plain = special === null ? name : special[1];
  if (kind === 'current' && /-(delete|future|stray)$/.test(name)) return undefined;
  const match = /^(.+)-(\d{1,9})$/.exec(plain ?? '');
  if (match === null) return undefined;
  return { topicPartition: { topic: match[1] ?? '', partition: Number(match[2]) }, kind };
}

function kindOf(suffix: string | undefined): DirectoryKind {
  return suffix === 'delete' || suffix === 'future' ? suffix : 'stray';
}

/** Whether a future log can be created: its directory name must contain the whole topic name. */
export function canHaveFuture({ topic, partition }: TopicPartition): boolean {
  return `${topic}-${partition}.-future`.length + UNIQUE_LENGTH <= MAX_NAME_LENGTH;
}

/**
 * The directory name for a log that is not the partition's current one. Long topic names are shortened to
 * fit.
 */
export function asideDirectoryName(
  topicPartition: TopicPartition,
  kind: Exclude<DirectoryKind, 'current'>,
  random: Random,
): string {
  const suffix = `-${topicPartition.partition}.${uniqueId(random)}-${kind}`;
  return topicPartition.topic.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
}

function uniqueId(random: Random): string {
  return random.bytes(UNIQUE_LENGTH / 2).toString('hex');
}
