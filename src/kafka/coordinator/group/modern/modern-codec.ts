import { assert } from '../../../../base/assert.ts';
import type { ByteReader } from '../../../../base/byte-reader.ts';
import type { ByteWriter } from '../../../../base/byte-writer.ts';
import type { Draft, Infer, Message } from '../../../../wire/kafka/schema/index.ts';
import {
  ConsumerGroupCurrentMemberAssignmentKey,
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataKey,
  ConsumerGroupMemberMetadataValue,
  ConsumerGroupMetadataKey,
  ConsumerGroupMetadataValue,
  ConsumerGroupRegularExpressionKey,
  ConsumerGroupRegularExpressionValue,
  ConsumerGroupTargetAssignmentMemberKey,
  ConsumerGroupTargetAssignmentMemberValue,
  ConsumerGroupTargetAssignmentMetadataKey,
  ConsumerGroupTargetAssignmentMetadataValue,
} from '../../../../wire/kafka/stored/consumer-groups.ts';
import {
  ShareGroupCurrentMemberAssignmentKey,
  ShareGroupCurrentMemberAssignmentValue,
  ShareGroupMemberMetadataKey,
  ShareGroupMemberMetadataValue,
  ShareGroupMetadataKey,
  ShareGroupMetadataValue,
  ShareGroupStatePartitionMetadataKey,
  ShareGroupStatePartitionMetadataValue,
  ShareGroupTargetAssignmentMemberKey,
  ShareGroupTargetAssignmentMemberValue,
  ShareGroupTargetAssignmentMetadataKey,
  ShareGroupTargetAssignmentMetadataValue,
} from '../../../../wire/kafka/stored/share-groups.ts';
import { valueReader, writePrefixed } from '../../stored-record.ts';
import type {
  MemberProgress,
  MemberState,
  ModernGroupChange,
  ModernGroupKind,
  ModernGroupRecord,
} from '../state/modern-records.ts';
import {
  type HeldPartitions,
  heldSince,
  hold,
  listPartitions,
  NO_PARTITIONS,
  type Partitions,
  partitionsOf,
  type TopicIdPartitions,
} from '../state/partitions.ts';
import { NO_PROFILE, sortedNames } from '../state/profile.ts';

/** Keys and values of all these records have one version. */
const VERSION = 0;

/** Indexed by the state's number in records. */
const STATES: readonly MemberState[] = ['stable', 'unrevoked', 'unreleased'];

type ValueOf<T> = NonNullable<Extract<ModernGroupChange, { type: T }>['value']>;

interface KeyFields {
  readonly groupId: string;
  readonly memberId?: string;
  readonly regularExpression?: string;
}

interface Format {
  readonly kind: ModernGroupKind;
  readonly type: ModernGroupChange['type'];
  readonly key: Message;
  readonly value: Message;
  toWire(value: unknown): unknown;
  fromWire(value: unknown): unknown;
}

function format<T extends ModernGroupChange['type'], V extends Message>(
  kind: ModernGroupKind,
  type: T,
  [key, value]: readonly [Message, V],
  toWire: (value: ValueOf<T>) => Draft<V>,
  fromWire: (value: Infer<V>) => ValueOf<T>,
): Format {
  return { kind, type, key, value, toWire, fromWire };
}

function heldToWire(held: HeldPartitions) {
  return Array.from(held, ([topicId, epochs]) => ({
    topicId,
    partitions: [...epochs.keys()],
    assignmentEpochs: [...epochs.values()],
  }));
}

/** Records from before 4.3 have no per-partition epochs, so the member epoch is used. */
function heldFromWire(
  listed: readonly (TopicIdPartitions & { readonly assignmentEpochs: readonly number[] | null })[],
  memberEpoch: number,
): HeldPartitions {
  const held = new Map<string, Map<number, number>>();
  for (const { topicId, partitions, assignmentEpochs } of listed) {
    for (const [i, partition] of partitions.entries()) {
      hold(held, topicId, partition, assignmentEpochs?.[i] ?? Math.max(memberEpoch, 0));
    }
  }
  return held;
}

function epochsToWire({ epoch, previousEpoch, state }: MemberProgress) {
  return { memberEpoch: epoch, previousMemberEpoch: previousEpoch, state: STATES.indexOf(state) };
}

function epochsFromWire(value: { memberEpoch: number; previousMemberEpoch: number; state: number }) {
  // An unknown state is from a later release: make the member prove first that it owns no revoked partition.
  const state = STATES[value.state] ?? 'unrevoked';
  return { epoch: value.memberEpoch, previousEpoch: value.previousMemberEpoch, state };
}

function commonFormats(
  kind: ModernGroupKind,
  epoch: readonly [Message, typeof ConsumerGroupMetadataValue | typeof ShareGroupMetadataValue],
  targetEpoch: readonly [
    Message,
    typeof ConsumerGroupTargetAssignmentMetadataValue | typeof ShareGroupTargetAssignmentMetadataValue,
  ],
  target: readonly [
    Message,
    typeof ConsumerGroupTargetAssignmentMemberValue | typeof ShareGroupTargetAssignmentMemberValue,
  ],
): Format[] {
  return [
    format(
      kind,
      'epoch',
      epoch,
      (value) => value,
      ({ epoch, metadataHash }) => ({ epoch, metadataHash }),
    ),
    format(
      kind,
      'target-epoch',
      targetEpoch,
      ({ epoch, timestampMs }) => ({ assignmentEpoch: epoch, assignmentTimestamp: timestampMs }),
      ({ assignmentEpoch, assignmentTimestamp }) => ({
        epoch: assignmentEpoch,
        timestampMs: assignmentTimestamp,
      }),
    ),
    format(
      kind,
      'target',
      target,
      (value) => ({ topicPartitions: listPartitions(value) }),
      ({ topicPartitions }) => partitionsOf(topicPartitions),
    ),
  ];
}

const consumerFormats: readonly Format[] = [
  ...commonFormats(
    'consumer',
    [ConsumerGroupMetadataKey, ConsumerGroupMetadataValue],
    [ConsumerGroupTargetAssignmentMetadataKey, ConsumerGroupTargetAssignmentMetadataValue],
    [ConsumerGroupTargetAssignmentMemberKey, ConsumerGroupTargetAssignmentMemberValue],
  ),
  format(
    'consumer',
    'profile',
    [ConsumerGroupMemberMetadataKey, ConsumerGroupMemberMetadataValue],
    ({ topicNames, pattern, assignor, classic, ...same }) => ({
      subscribedTopicNames: topicNames,
      subscribedTopicRegex: pattern,
      serverAssignor: assignor,
      classicMemberMetadata: classic && {
        sessionTimeoutMs: classic.sessionTimeoutMs,
        supportedProtocols: classic.protocols,
      },
      ...same,
    }),
    ({ classicMemberMetadata: classic, ...value }) => ({
      clientId: value.clientId,
      clientHost: value.clientHost,
      rackId: value.rackId,
      topicNames: sortedNames(value.subscribedTopicNames),
      pattern: value.subscribedTopicRegex ?? '',
      instanceId: value.instanceId,
      rebalanceTimeoutMs: value.rebalanceTimeoutMs,
      assignor: value.serverAssignor,
      classic:
        classic === null || classic.supportedProtocols.length === 0
          ? null
          : {
              sessionTimeoutMs: classic.sessionTimeoutMs,
              protocols: classic.supportedProtocols.map(({ name, metadata }) => ({ name, metadata })),
            },
    }),
  ),
  format(
    'consumer',
    'progress',
    [ConsumerGroupCurrentMemberAssignmentKey, ConsumerGroupCurrentMemberAssignmentValue],
    (value) => ({
      assignedPartitions: heldToWire(value.assigned),
      partitionsPendingRevocation: heldToWire(value.revoking),
      ...epochsToWire(value),
    }),
    (value) => ({
      assigned: heldFromWire(value.assignedPartitions, value.memberEpoch),
      revoking: heldFromWire(value.partitionsPendingRevocation, value.memberEpoch),
      ...epochsFromWire(value),
    }),
  ),
  format(
    'consumer',
    'pattern',
    [ConsumerGroupRegularExpressionKey, ConsumerGroupRegularExpressionValue],
    // `version` is a KRaft metadata image version, which does not exist here.
    ({ topicNames, timestampMs }) => ({ topics: topicNames, version: 0, timestamp: timestampMs }),
    ({ topics, timestamp }) => ({ topicNames: sortedNames(topics), timestampMs: timestamp }),
  ),
];

const shareFormats: readonly Format[] = [
  ...commonFormats(
    'share',
    [ShareGroupMetadataKey, ShareGroupMetadataValue],
    [ShareGroupTargetAssignmentMetadataKey, ShareGroupTargetAssignmentMetadataValue],
    [ShareGroupTargetAssignmentMemberKey, ShareGroupTargetAssignmentMemberValue],
  ),
  format(
    'share',
    'profile',
    [ShareGroupMemberMetadataKey, ShareGroupMemberMetadataValue],
    ({ rackId, clientId, clientHost, topicNames }) => ({
      rackId,
      clientId,
      clientHost,
      subscribedTopicNames: topicNames,
    }),
    ({ rackId, clientId, clientHost, subscribedTopicNames }) => ({
      ...NO_PROFILE,
      rackId,
      clientId,
      clientHost,
      topicNames: sortedNames(subscribedTopicNames),
    }),
  ),
  format(
    'share',
    'progress',
    [ShareGroupCurrentMemberAssignmentKey, ShareGroupCurrentMemberAssignmentValue],
    (value) => ({ assignedPartitions: listPartitions(value.assigned), ...epochsToWire(value) }),
    (value) => ({
      assigned: heldSince(partitionsOf(value.assignedPartitions), value.memberEpoch),
      revoking: NO_PARTITIONS,
      ...epochsFromWire(value),
    }),
  ),
  format(
    'share',
    'kept-states',
    [ShareGroupStatePartitionMetadataKey, ShareGroupStatePartitionMetadataValue],
    ({ initializing, initialized, deleting, names }) => {
      const named = (topicId: string) => ({ topicId, topicName: names.get(topicId) ?? '' });
      const listed = (all: Partitions) =>
        listPartitions(all).map(({ topicId, partitions }) => ({ partitions, ...named(topicId) }));
      return {
        initializingTopics: listed(initializing),
        initializedTopics: listed(initialized),
        deletingTopics: Array.from(deleting, named),
      };
    },
    ({ initializingTopics, initializedTopics, deletingTopics }) => ({
      initializing: partitionsOf(initializingTopics),
      initialized: partitionsOf(initializedTopics),
      deleting: new Set(deletingTopics.map(({ topicId }) => topicId)),
      names: new Map(
        [...initializingTopics, ...initializedTopics, ...deletingTopics].map((each) => [
          each.topicId,
          each.topicName,
        ]),
      ),
    }),
  ),
];

const formats = [...consumerFormats, ...shareFormats];
const byRecordType = new Map(formats.map((each) => [each.key.key, each]));
const byPart = new Map(formats.map((each) => [`${each.kind} ${each.type}`, each]));

/** Encodes a `__consumer_offsets` record like Apache 4.3. */
export function writeModernRecord(
  record: ModernGroupRecord,
  keyWriter: ByteWriter,
  valueWriter: ByteWriter,
): void {
  const format = byPart.get(`${record.kind} ${record.type}`);
  assert(format?.key.key !== undefined, `${record.kind} groups have no records of type ${record.type}`);
  const key: KeyFields = {
    groupId: record.group,
    ...('memberId' in record ? { memberId: record.memberId } : {}),
    ...('pattern' in record ? { regularExpression: record.pattern } : {}),
  };
  writePrefixed<unknown>(keyWriter, format.key.key, format.key.at(VERSION), key);
  if (record.value !== null)
    writePrefixed<unknown>(valueWriter, VERSION, format.value.at(VERSION), format.toWire(record.value));
}

/** `key` is positioned after the record type. Returns undefined for other record types. */
export function decodeModernRecord(
  recordType: number,
  key: ByteReader,
  bytes: Buffer | null,
): ModernGroupRecord | undefined {
  const format = byRecordType.get(recordType);
  if (format === undefined) return undefined;
  // The casts are safe because the format table pairs each record type with its key and value schema.
  const { groupId, memberId, regularExpression } = format.key.at(VERSION).read(key) as unknown as KeyFields;
  const read = (value: Buffer) => format.value.at(VERSION).read(valueReader(value, format.value).reader);
  return {
    kind: format.kind,
    type: format.type,
    group: groupId,
    value: bytes === null ? null : format.fromWire(read(bytes)),
    ...(memberId === undefined ? {} : { memberId }),
    ...(regularExpression === undefined ? {} : { pattern: regularExpression }),
  } as ModernGroupRecord;
}
