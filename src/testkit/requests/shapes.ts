import type { ApiName } from '../../wire/kafka/apis.ts';

/** What a request, or an item of it, can be about. */
export type Role = 'topic' | 'partition' | 'group' | 'transactionalId';

/**
 * Where something stands: `name` in request and answer alike, `asked>answered` where they differ. `.` is the item itself,
 * in a list of plain values.
 */
type Place = string;

/**
 * The fields that say which item this is. Besides the roles: `key` of FindCoordinator and `resource` of configurations,
 * whose roles depend on a type, and `user`. Ids of topics are `topicId` everywhere.
 */
export type Names = Readonly<Partial<Record<Role | 'key' | 'resource' | 'user', Place>>>;

/** A list of a request, and the list of the answer that has an entry for each of its items. */
export interface Level {
  readonly asked: string;
  /** Empty where the answer has no such list, but the inner ones of all items in one. */
  readonly answered: string;
  readonly names: Names;
  /** Further fields that an answer repeats. */
  readonly repeats: readonly string[];
  readonly inner: Level | undefined;
}

export interface Shape {
  /** Of the request as a whole. `groupId` and `transactionalId` need no mention. */
  readonly names?: Names;
  /** Those that a version has count. */
  readonly levels?: readonly Level[];
  /** An error of the whole request is told for each item too. */
  readonly tellsItemsToo?: true;
  /** The items of the answer are not those of the request, which may ask for all there are. */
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

/** The answer to an API that is not here has one error for the whole. */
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

/** Of KRaft, of telemetry and of streams groups: a broker closes the connection before any fault could choose them. */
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
