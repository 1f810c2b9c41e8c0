import type { ApiName } from '../../wire/kafka/apis.ts';

/** The kinds of resources that a request or request item can refer to. */
export type Role = 'topic' | 'partition' | 'group' | 'transactionalId';

/**
 * A field path: `name` if request and response agree, else `requestField>responseField`. `.` is the item
 * itself in a list of plain values.
 */
type Place = string;

/**
 * The fields that identify an item. In addition to the roles there are `user`, `key` (FindCoordinator) and
 * `resource` (configs). The role of the last two depends on a type field. Topic ids are always in `topicId`.
 */
export type Names = Readonly<Partial<Record<Role | 'key' | 'resource' | 'user', Place>>>;

/** A list in a request, and the response list that has one entry per item. */
export interface Level {
  readonly asked: string;
  /** Empty if the response has no such list and concatenates the nested lists instead. */
  readonly answered: string;
  readonly names: Names;
  /** Other fields that the response echoes. */
  readonly repeats: readonly string[];
  readonly inner: Level | undefined;
}

export interface Shape {
  /** Top-level identifying fields. `groupId` and `transactionalId` are implied. */
  readonly names?: Names;
  /** Only the lists present in a request's version apply. */
  readonly levels?: readonly Level[];
  /** A top-level error is also set on each item. */
  readonly tellsItemsToo?: true;
  /** Response items need not match request items, because the request may ask for everything. */
  readonly lists?: true;
}

export const requestField = (place: Place): string => place.split('>')[0] ?? place;
export const responseField = (place: Place): string => place.split('>')[1] ?? place;

function list(place: Place, names: Names, inner?: Level, repeats: readonly string[] = []): Level {
  return { asked: requestField(place), answered: responseField(place), names, repeats, inner };
}

const of = (...levels: Level[]): Shape => ({ levels });

const BY_ID: Names = { topic: 'topicId' };
const NAME: Names = { topic: 'name' };
const TOPIC_NAME: Names = { topic: 'topicName' };
const PARTITIONS = list('partitions', { partition: 'partitionIndex' });
const NUMBERED = list('partitions', { partition: 'partition' });
const INDEXES = list('partitionIndexes>partitions', { partition: '.>partitionIndex' });
const PLAIN = list('partitions', { partition: '.>partitionIndex' });
const IN_TRANSACTION = list('partitions>resultsByPartition', { partition: '.>partitionIndex' });
const TOPICS = of(list('topics', NAME, PARTITIONS));
const SHARED = of(list('topics>responses', BY_ID, PARTITIONS));
const SHARE_STATE = of(list('topics>results', BY_ID, NUMBERED));
const GROUP_IDS = of(list('groupIds>groups', { group: '.>groupId' }));
const resources = (answered: string) =>
  of(list(`resources>${answered}`, { resource: 'resourceName' }, undefined, ['resourceType']));

/** APIs not listed here have only a top-level error. */
const SHAPES: Readonly<Partial<Record<ApiName, Shape>>> = {
  Produce: of(
    list('topicData>responses', NAME, list('partitionData>partitionResponses', { partition: 'index' })),
  ),
  Fetch: of(
    list(
      'topics>responses',
      { topic: 'topic' },
      list('partitions', { partition: 'partition>partitionIndex' }),
    ),
  ),
  ListOffsets: TOPICS,
  Metadata: { lists: true, ...TOPICS },
  OffsetCommit: TOPICS,
  OffsetFetch: {
    lists: true,
    ...of(list('topics', NAME, INDEXES), list('groups', { group: 'groupId' }, list('topics', NAME, INDEXES))),
  },
  FindCoordinator: { names: { key: 'key' }, ...of(list('coordinatorKeys>coordinators', { key: '.>key' })) },
  DescribeGroups: of(list('groups', { group: '.>groupId' })),
  CreateTopics: of(list('topics', NAME)),
  DeleteTopics: of(list('topics>responses', NAME), list('topicNames>responses', { topic: '.>name' })),
  DeleteRecords: TOPICS,
  OffsetForLeaderEpoch: of(list('topics', { topic: 'topic' }, NUMBERED)),
  AddPartitionsToTxn: {
    names: { transactionalId: 'v3AndBelowTransactionalId' },
    ...of(
      list('v3AndBelowTopics>resultsByTopicV3AndBelow', NAME, IN_TRANSACTION),
      list(
        'transactions>resultsByTransaction',
        { transactionalId: 'transactionalId' },
        list('topics>topicResults', NAME, IN_TRANSACTION),
      ),
    ),
  },
  WriteTxnMarkers: of(list('markers', {}, list('topics', NAME, INDEXES), ['producerId'])),
  TxnOffsetCommit: TOPICS,
  CreateAcls: of(list('creations>results', {})),
  DeleteAcls: of(list('filters>filterResults', {})),
  DescribeConfigs: resources('results'),
  AlterConfigs: resources('responses'),
  AlterReplicaLogDirs: of(list('dirs>', {}, list('topics>results', { topic: 'name>topicName' }, PLAIN))),
  CreatePartitions: of(list('topics>results', NAME)),
  DeleteGroups: of(list('groupsNames>results', { group: '.>groupId' })),
  ElectLeaders: {
    tellsItemsToo: true,
    ...of(
      list(
        'topicPartitions>replicaElectionResults',
        { topic: 'topic' },
        list('partitions>partitionResult', { partition: '.>partitionId' }),
      ),
    ),
  },
  IncrementalAlterConfigs: resources('responses'),
  AlterPartitionReassignments: { tellsItemsToo: true, ...of(list('topics>responses', NAME, PARTITIONS)) },
  OffsetDelete: TOPICS,
  AlterClientQuotas: of(list('entries', {}, undefined, ['entity'])),
  DescribeUserScramCredentials: { tellsItemsToo: true, ...of(list('users>results', { user: 'name>user' })) },
  AlterUserScramCredentials: of(
    list('deletions>results', { user: 'name>user' }),
    list('upsertions>results', { user: 'name>user' }),
  ),
  AlterPartition: of(list('topics', TOPIC_NAME, PARTITIONS)),
  DescribeProducers: of(list('topics', NAME, INDEXES)),
  DescribeTransactions: of(
    list('transactionalIds>transactionStates', { transactionalId: '.>transactionalId' }),
  ),
  ConsumerGroupDescribe: GROUP_IDS,
  ShareGroupDescribe: GROUP_IDS,
  ShareFetch: SHARED,
  ShareAcknowledge: SHARED,
  InitializeShareGroupState: SHARE_STATE,
  ReadShareGroupState: SHARE_STATE,
  WriteShareGroupState: SHARE_STATE,
  DeleteShareGroupState: SHARE_STATE,
  ReadShareGroupStateSummary: SHARE_STATE,
  DescribeShareGroupOffsets: {
    lists: true,
    ...of(list('groups', { group: 'groupId' }, list('topics', TOPIC_NAME, PLAIN))),
  },
  AlterShareGroupOffsets: of(list('topics>responses', TOPIC_NAME, PARTITIONS)),
  DeleteShareGroupOffsets: of(list('topics>responses', TOPIC_NAME)),
};

export function shapeOf(api: ApiName): Shape {
  return SHAPES[api] ?? {};
}

export const ONLY_OF_BROKERS: ReadonlySet<ApiName> = new Set<ApiName>([
  'LeaderAndIsr',
  'StopReplica',
  'UpdateMetadata',
  'ControlledShutdown',
  'AlterPartition',
  'AllocateProducerIds',
  'Envelope',
  'InitializeShareGroupState',
  'ReadShareGroupState',
  'WriteShareGroupState',
  'DeleteShareGroupState',
  'ReadShareGroupStateSummary',
]);

/**
 * KRaft, telemetry and streams group APIs. The broker closes the connection before a fault could match them.
 */
export const NOT_SERVED: ReadonlySet<ApiName> = new Set<ApiName>([
  'Vote',
  'BeginQuorumEpoch',
  'EndQuorumEpoch',
  'DescribeQuorum',
  'FetchSnapshot',
  'BrokerRegistration',
  'BrokerHeartbeat',
  'UnregisterBroker',
  'ControllerRegistration',
  'GetTelemetrySubscriptions',
  'PushTelemetry',
  'AssignReplicasToDirs',
  'DescribeTopicPartitions',
  'AddRaftVoter',
  'RemoveRaftVoter',
  'UpdateRaftVoter',
  'StreamsGroupHeartbeat',
  'StreamsGroupDescribe',
]);
