import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import { type ReplicaMove, replicaKey } from '../../clients/kafka/admin/log-dirs.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { JavaError } from '../java/java-error.ts';
import { asArray, asObject, field, integerField, parseJson, textField } from '../java/json.ts';

const COMMAND_FAILED = 'org.apache.kafka.server.common.AdminCommandFailedException';
const OPERATION_FAILED = 'org.apache.kafka.server.common.AdminOperationException';
const ANY_LOG_DIR = 'any';

/** A partition and its target replicas. */
export interface TargetPartition extends TopicPartition {
  readonly replicas: readonly number[];
}

/** The content of a `--reassignment-json-file`. */
export interface ReassignmentFile {
  readonly partitions: readonly TargetPartition[];
  /** The replicas that have a target log directory, by {@link replicaKey}. */
  readonly moves: ReadonlyMap<string, ReplicaMove>;
}

export function commandFailed(message: string, cause?: JavaError): JavaError {
  return new JavaError(COMMAND_FAILED, message, cause === undefined ? {} : { cause });
}

export function operationFailed(message: string): JavaError {
  return new JavaError(OPERATION_FAILED, message);
}

/** Creates the error for invalid JSON. */
export function noJson(mistake: string): JavaError {
  return operationFailed(`The input string is not a valid JSON: ${mistake}`);
}

/** Throws {@link JavaError} unless the version is 1. */
export function checkVersion(file: Readonly<Record<string, unknown>>): void {
  const version = Object.hasOwn(file, 'version') ? integerField(file, 'version') : 1;
  if (version !== 1) throw operationFailed(`Not supported version field value ${version}`);
}

/** Throws {@link JavaError}. Does not check for duplicate partitions. */
export function parseReassignment(text: string): ReassignmentFile {
  const file = asObject(parseJson(text, noJson));
  checkVersion(file);
  const partitions: TargetPartition[] = [];
  const moves = new Map<string, ReplicaMove>();
  for (const entry of Object.hasOwn(file, 'partitions') ? asArray(file['partitions']) : []) {
    const fields = asObject(entry);
    const partition = { topic: textField(fields, 'topic'), partition: integerField(fields, 'partition') };
    const replicas = integers(field(fields, 'replicas'));
    const logDirs = Object.hasOwn(fields, 'log_dirs')
      ? texts(fields['log_dirs'])
      : replicas.map(() => ANY_LOG_DIR);
    if (replicas.length !== logDirs.length) {
      throw commandFailed(
        `The replicas [${replicas.join(', ')}] and log_dirs [${logDirs.join(', ')}] differ in length: give one directory or "any" per replica of ${partitionKey(partition)}`,
      );
    }
    partitions.push({ ...partition, replicas });
    for (const [index, brokerId] of replicas.entries()) {
      const path = logDirs[index] ?? ANY_LOG_DIR;
      const replica = { ...partition, brokerId };
      if (path !== ANY_LOG_DIR) moves.set(replicaKey(replica), { ...replica, path });
    }
  }
  return { partitions, moves };
}

const integers = (value: unknown): number[] => asArray(value).map((item) => integerField({ item }, 'item'));
const texts = (value: unknown): string[] => asArray(value).map((item) => textField({ item }, 'item'));

/** Like {@link parseReassignment}, but also rejects empty lists and duplicates, for `--execute`. */
export function parseExecutable(text: string): ReassignmentFile {
  const file = parseReassignment(text);
  const { partitions } = file;
  if (partitions.length === 0) throw commandFailed('Partition reassignment list cannot be empty');
  if (partitions.some(({ replicas }) => replicas.length === 0)) {
    throw commandFailed('Partition replica list cannot be empty');
  }
  const twice = duplicates(partitions.map(partitionKey));
  if (twice.length > 0) {
    throw commandFailed(`Partition reassignment contains duplicate topic partitions: ${twice.join(',')}`);
  }
  const replicasTwice = partitions.flatMap((partition) => {
    const ids = duplicates(partition.replicas);
    const key = partitionKey(partition);
    return ids.length === 0 ? [] : [`${key} contains multiple entries for ${ids.join(',')}`];
  });
  if (replicasTwice.length > 0) {
    throw commandFailed(
      `Partition replica lists may not contain duplicate entries: ${replicasTwice.join('. ')}`,
    );
  }
  return file;
}

/** `--topics-to-move-json-file`. */
export function parseTopics(text: string): string[] {
  const file = asObject(parseJson(text, noJson));
  checkVersion(file);
  const topics = Object.hasOwn(file, 'topics') ? asArray(file['topics']) : [];
  return topics.map((entry) => textField(asObject(entry), 'topic'));
}

/** Formats an assignment for `--reassignment-json-file`. */
export function reassignmentJson(partitions: readonly TargetPartition[]): string {
  const entries = partitions.toSorted(byPartition).map(({ topic, partition, replicas }) => ({
    topic,
    partition,
    replicas,
    log_dirs: replicas.map(() => ANY_LOG_DIR),
  }));
  return JSON.stringify({ version: 1, partitions: entries });
}

export function byPartition(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}

/** Returns the items that occur more than once. */
export function duplicates<T>(items: readonly T[]): T[] {
  return [...new Set(items.filter((item, index) => items.indexOf(item) !== index))];
}

export function byReplica(a: ReplicaMove, b: ReplicaMove): number {
  return a.brokerId - b.brokerId || byPartition(a, b);
}
