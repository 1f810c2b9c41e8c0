import { encodeObject, ZnodeObject } from './json.ts';

/**
 * Exists from a restore of ZooKeeper until every broker has compared its logs with the metadata. An operator
 * creates it empty. Apache Kafka has no such znode and ignores it.
 */
export const metadataRestorePath = '/admin/metadata_restore';

export interface MetadataRestore {
  readonly id: string;
  /** The brokers that have not compared their logs yet. */
  readonly pending: readonly number[];
  /** A broker has stopped waiting for the pending ones. */
  readonly isWaitOver: boolean;
}

export function encodeMetadataRestore({ id, pending, isWaitOver }: MetadataRestore): Buffer {
  return encodeObject({ version: 1, id, pending, wait_over: Number(isWaitOver) });
}

export function decodeMetadataRestore(data: Buffer | null): MetadataRestore {
  const json = ZnodeObject.parse(metadataRestorePath, data);
  return {
    id: json.string('id'),
    pending: json.integers('pending'),
    isWaitOver: json.integer('wait_over') === 1,
  };
}

/**
 * The end of the most complete log that was found after a restore. It is the data of
 * `/brokers/topics/T/partitions/P`, which Apache Kafka leaves empty and does not read.
 */
export interface RestoredEnd {
  readonly restoreId: string;
  /** Of the last batch; -1 if there is none. */
  readonly leaderEpoch: number;
  readonly endOffset: number;
  /** The brokers whose logs have this end. */
  readonly brokers: readonly number[];
  /** The leader epoch that the repair wrote to the partition's state. */
  readonly raisedEpoch: number;
}

export function encodeRestoredEnd(end: RestoredEnd): Buffer {
  return encodeObject({
    version: 1,
    restore_id: end.restoreId,
    leader_epoch: end.leaderEpoch,
    end_offset: end.endOffset,
    brokers: end.brokers,
    raised_epoch: end.raisedEpoch,
  });
}

export function decodeRestoredEnd(path: string, data: Buffer | null): RestoredEnd {
  const json = ZnodeObject.parse(path, data);
  return {
    restoreId: json.string('restore_id'),
    leaderEpoch: json.integer('leader_epoch'),
    endOffset: json.long('end_offset'),
    brokers: json.integers('brokers'),
    raisedEpoch: json.integer('raised_epoch'),
  };
}
