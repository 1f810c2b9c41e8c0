import { unlessMalformed } from '../../base/malformed-error.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { readNode } from './paths.ts';
import { isZooKeeperError, type ZooKeeperOp } from './port.ts';
import type { VersionedPartitionState } from './topic-store.ts';
import type { ZkRunner } from './zk-connection.ts';
import {
  decodeMetadataRestore,
  decodeRestoredEnd,
  encodeMetadataRestore,
  encodeRestoredEnd,
  type MetadataRestore,
  metadataRestorePath,
  type RestoredEnd,
} from './znodes/metadata-restore.ts';
import { encodePartitionState, partitionPath, partitionStatePath } from './znodes/partition-state.ts';

export interface RestoreMarker {
  /** Null if an operator has created the znode, and no broker has started since. */
  readonly restore: MetadataRestore | null;
  readonly zkVersion: number;
}

const CONFLICTS = ['BADVERSION', 'NODEEXISTS', 'NONODE'] as const;

/** The progress of the repair after a restore of ZooKeeper. Writes return false on a version conflict. */
export class RestoreStore {
  readonly #zk: ZkRunner;

  constructor(zk: ZkRunner) {
    this.#zk = zk;
  }

  async marker(): Promise<RestoreMarker | null> {
    const node = await readNode(this.#zk, metadataRestorePath);
    if (node === null) return null;
    const restore = await unlessMalformed(Promise.resolve(node.data).then(decodeMetadataRestore));
    return { restore, zkVersion: node.stat.version };
  }

  /** Deletes the marker if no broker is pending. */
  replaceMarker(before: RestoreMarker | null, restore: MetadataRestore): Promise<boolean> {
    const [path, data] = [metadataRestorePath, encodeMetadataRestore(restore)];
    if (before === null) return this.#write([{ op: 'create', path, data, mode: 'persistent' }]);
    const version = before.zkVersion;
    if (restore.pending.length === 0) return this.#write([{ op: 'delete', path, version }]);
    return this.#write([{ op: 'setData', path, data, version }]);
  }

  /** Returns null if no broker has repaired the partition after this restore. */
  async end({ topic, partition }: TopicPartition, restoreId: string): Promise<RestoredEnd | null> {
    const path = partitionPath(topic, partition);
    const reading = readNode(this.#zk, path).then((node) => decodeRestoredEnd(path, node?.data ?? null));
    const end = await unlessMalformed(reading);
    return end?.restoreId === restoreId ? end : null;
  }

  /** Writes both atomically, if the state's version is still `state.partitionEpoch`. */
  repair(
    { topic, partition }: TopicPartition,
    state: VersionedPartitionState,
    end: RestoredEnd,
  ): Promise<boolean> {
    const path = partitionStatePath(topic, partition);
    return this.#write([
      { op: 'setData', path, data: encodePartitionState(state), version: state.partitionEpoch },
      { op: 'setData', path: partitionPath(topic, partition), data: encodeRestoredEnd(end), version: -1 },
    ]);
  }

  async #write(ops: readonly ZooKeeperOp[]): Promise<boolean> {
    try {
      await this.#zk.run((session) => session.multi(ops));
      return true;
    } catch (error) {
      if (CONFLICTS.some((code) => isZooKeeperError(error, code))) return false;
      throw error;
    }
  }
}
