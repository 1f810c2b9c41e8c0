import { ByteReader } from '../../../base/byte-reader.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import {
  ShareSnapshotKey,
  ShareSnapshotValue,
  ShareUpdateKey,
  ShareUpdateValue,
} from '../../../wire/kafka/stored/share-state.ts';
import type { CoordinatorCodec } from '../shard.ts';
import { valueReader, writePrefixed } from '../stored-record.ts';
import type { ShareKey, StateWrite } from './state-requests.ts';

/** The full stored state of a share partition. */
export interface ShareSnapshot extends StateWrite {
  readonly snapshotEpoch: number;
  readonly createTimestamp: number;
  readonly writeTimestamp: number;
}

/** The changes since the previous record. */
export type ShareUpdate = Omit<ShareSnapshot, 'stateEpoch' | 'createTimestamp' | 'writeTimestamp'>;

export type ShareRecord =
  | { readonly kind: 'snapshot'; readonly key: ShareKey; readonly value: ShareSnapshot | null }
  | { readonly kind: 'update'; readonly key: ShareKey; readonly value: ShareUpdate };

const SNAPSHOT = 0;
const UPDATE = 1;
const VERSION = 0;

/** Records of `__share_group_state` as Apache 4.3 writes them. */
export const shareCodec: CoordinatorCodec<ShareRecord> = {
  write({ kind, key, value }, keyWriter, valueWriter) {
    if (kind === 'update') {
      writePrefixed(keyWriter, UPDATE, ShareUpdateKey.at(0), key);
      writePrefixed(valueWriter, VERSION, ShareUpdateValue.at(VERSION), value);
    } else {
      writePrefixed(keyWriter, SNAPSHOT, ShareSnapshotKey.at(0), key);
      if (value !== null) writePrefixed(valueWriter, VERSION, ShareSnapshotValue.at(VERSION), value);
    }
  },

  decode(keyBytes, valueBytes) {
    const keyReader = new ByteReader(keyBytes);
    const type = keyReader.int16();
    if (type === SNAPSHOT) {
      const key = ShareSnapshotKey.at(0).read(keyReader);
      if (valueBytes === null) return { kind: 'snapshot', key, value: null };
      const { reader, version } = valueReader(valueBytes, ShareSnapshotValue);
      return { kind: 'snapshot', key, value: ShareSnapshotValue.at(version).read(reader) };
    }
    if (type !== UPDATE) return undefined;
    const key = ShareUpdateKey.at(0).read(keyReader);
    if (valueBytes === null) throw new MalformedError('an update of a share partition has no value');
    const { reader, version } = valueReader(valueBytes, ShareUpdateValue);
    return { kind: 'update', key, value: ShareUpdateValue.at(version).read(reader) };
  },
};
