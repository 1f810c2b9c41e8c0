import { ByteReader } from '../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';
import type { RecordHeader } from '../../../wire/kafka/records/record.ts';
import {
  GroupMetadataKey,
  GroupMetadataValue,
  OffsetCommitKey,
  OffsetCommitValue,
} from '../../../wire/kafka/stored/offsets.ts';
import type { CoordinatorCodec } from '../shard.ts';
import { valueReader, writePrefixed } from '../stored-record.ts';
import { decodeModernRecord, writeModernRecord } from './modern/modern-codec.ts';
import type { CommittedOffset, GroupRecord, StoredGroup } from './state/records.ts';

/**
 * The record type at the start of each key. Apache 3.9 calls it the key version. Types 0 and 1 are
 * equivalent.
 */
const LEGACY_OFFSET_TYPE = 0;
const OFFSET_TYPE = 1;
const GROUP_TYPE = 2;

/** Both key schemas have a single version. The record type distinguishes them. */
const KEY_VERSION = 0;
/** The newest value versions without tagged fields, as Apache 3.9 writes them. */
const OFFSET_VALUE_VERSION = 3;
const GROUP_VALUE_VERSION = 3;
/** The version with an expiry timestamp, for clients that set their own retention. */
const EXPIRING_OFFSET_VALUE_VERSION = 1;
/** Version 4 of the value has a field for the id, but monitoring tools for Kafka 3.9 need not know that version. */
const TOPIC_ID_HEADER = 'topicId';

function writeOffset(writer: ByteWriter, value: CommittedOffset): void {
  const expires = value.expireTimestampMs !== -1;
  const version = expires ? EXPIRING_OFFSET_VALUE_VERSION : OFFSET_VALUE_VERSION;
  writePrefixed(writer, version, OffsetCommitValue.at(version), {
    offset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    commitTimestamp: value.commitTimestampMs,
    expireTimestamp: value.expireTimestampMs,
  });
}

function decodeOffset(buffer: Buffer, headers: readonly RecordHeader[]): CommittedOffset {
  const { reader, version } = valueReader(buffer, OffsetCommitValue);
  const value = OffsetCommitValue.at(version).read(reader);
  const topicId = headers.find(({ key }) => key === TOPIC_ID_HEADER)?.value?.toString('latin1');
  return {
    offset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    commitTimestampMs: value.commitTimestamp,
    expireTimestampMs: value.expireTimestamp,
    ...(topicId !== undefined && { topicId }),
  };
}

function writeGroup(writer: ByteWriter, value: StoredGroup): void {
  writePrefixed(writer, GROUP_VALUE_VERSION, GroupMetadataValue.at(GROUP_VALUE_VERSION), {
    protocolType: value.protocolType,
    generation: value.generation,
    protocol: value.protocol,
    leader: value.leader,
    currentStateTimestamp: value.currentStateTimestampMs,
    members: value.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: member.sessionTimeoutMs,
      subscription: member.subscription,
      assignment: member.assignment,
    })),
  });
}

function decodeGroup(buffer: Buffer): StoredGroup {
  const { reader, version } = valueReader(buffer, GroupMetadataValue);
  const value = GroupMetadataValue.at(version).read(reader);
  return {
    protocolType: value.protocolType,
    generation: value.generation,
    protocol: value.protocol,
    leader: value.leader,
    currentStateTimestampMs: value.currentStateTimestamp,
    members: value.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      // Version 0 has only the session timeout, which also serves as the rebalance timeout.
      rebalanceTimeoutMs: member.rebalanceTimeout === -1 ? member.sessionTimeout : member.rebalanceTimeout,
      sessionTimeoutMs: member.sessionTimeout,
      subscription: member.subscription,
      assignment: member.assignment,
    })),
  };
}

/**
 * Writes `__consumer_offsets` records like Apache 3.9, and those of consumer and share groups like 4.3. Reads
 * all versions.
 */
export const groupCodec: CoordinatorCodec<GroupRecord> = {
  write(record, keyWriter, valueWriter) {
    if (record.type === 'offset') {
      writePrefixed(keyWriter, OFFSET_TYPE, OffsetCommitKey.at(KEY_VERSION), record);
      if (record.value !== null) writeOffset(valueWriter, record.value);
    } else if (record.type === 'group') {
      writePrefixed(keyWriter, GROUP_TYPE, GroupMetadataKey.at(KEY_VERSION), record);
      if (record.value !== null) writeGroup(valueWriter, record.value);
    } else writeModernRecord(record, keyWriter, valueWriter);
  },

  headerOf(record) {
    const topicId = record.type === 'offset' ? record.value?.topicId : undefined;
    return topicId === undefined
      ? undefined
      : { key: TOPIC_ID_HEADER, value: Buffer.from(topicId, 'latin1') };
  },

  decode(key, value, headers = []) {
    const reader = new ByteReader(key);
    const recordType = reader.int16();
    switch (recordType) {
      case LEGACY_OFFSET_TYPE:
      case OFFSET_TYPE: {
        const { group, topic, partition } = OffsetCommitKey.at(KEY_VERSION).read(reader);
        return {
          type: 'offset',
          group,
          topic,
          partition,
          value: value === null ? null : decodeOffset(value, headers),
        };
      }
      case GROUP_TYPE: {
        const { group } = GroupMetadataKey.at(KEY_VERSION).read(reader);
        return { type: 'group', group, value: value === null ? null : decodeGroup(value) };
      }
      default:
        return decodeModernRecord(recordType, reader, value);
    }
  },
};
