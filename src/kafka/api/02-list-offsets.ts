import type { Int64 } from '../../base/int64.ts';
import { isPromise } from '../../base/realm.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { ListOffsetsRequest, ListOffsetsResponse } from '../../wire/kafka/messages/02-list-offsets.ts';
import { PartitionMap } from '../../wire/kafka/partition-map.ts';
import { asksForEpochs, DEBUGGING_REPLICA_ID, epochsField } from '../../wire/kafka/replica-ends.ts';
import type { Draft, Infer } from '../../wire/kafka/schema/index.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { byAccess, mayOnCluster } from '../authorizer/access.ts';
import { LogError } from '../log/common/log-error.ts';
import { ListOffsetsTimestamp, type TimestampAndOffset } from '../log/common/log-types.ts';
import type { UnifiedLog } from '../log/unified-log.ts';
import { isRefused } from '../replica/partition/partition.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import { type Handler, handler } from './common/handler.ts';
import { refusedTopics } from './common/refused-topics.ts';

type Request = Infer<typeof ListOffsetsRequest>;
type PartitionRequest = Request['topics'][number]['partitions'][number];
type Response = Draft<typeof ListOffsetsResponse>;
type PartitionResponse = NonNullable<Response['topics'][number]['partitions']>[number];

const CONSUMER = -1;
const READ_COMMITTED = 1;

/** The first version that supports each special timestamp. All support `LATEST` and `EARLIEST`. */
const SPECIAL_SINCE = new Map<Int64, number>([
  [ListOffsetsTimestamp.MAX_TIMESTAMP, 7],
  [ListOffsetsTimestamp.EARLIEST_LOCAL, 8],
  [ListOffsetsTimestamp.LATEST_TIERED, 9],
  [ListOffsetsTimestamp.EARLIEST_PENDING_UPLOAD, 11],
]);

export interface ListOffsetsDependencies {
  readonly replicas: Pick<ReplicaManager, 'replica' | 'readPace'>;
  /** Knows the replicas that have no log because it is lost. */
  readonly logReport?: { isMissing(partition: TopicPartition): boolean } | undefined;
  /** The replicas whose logs lack older segments. */
  readonly incompleteReplicas?: { has(partition: TopicPartition): boolean } | undefined;
}

/** ListOffsets: returns the log start, the log end, or the first record at or after a timestamp. */
export function listOffsetsHandler({
  replicas,
  logReport,
  incompleteReplicas,
}: ListOffsetsDependencies): Handler {
  return handler({
    request: ListOffsetsRequest,
    response: ListOffsetsResponse,
    // The timeout of version 10 applies only to remote storage (KIP-1075).
    versions: [0, 11],
    kafka4From: 10,
    async handle(request, context) {
      const { apiVersion } = context;
      // A controller needs no ACLs on the topics to compare logs.
      const isBroker = asksForEpochs(request) && mayOnCluster(context, 'CLUSTER_ACTION', 'allowed');
      const { allowed, denied } = isBroker
        ? { allowed: request.topics, denied: [] }
        : byAccess(context, ['DESCRIBE', 'TOPIC'], request.topics, ({ name }) => name);
      const topics = await listOffsets(request, apiVersion, allowed);
      return { topics: topics.concat(refusedTopics(denied, ErrorCode.TOPIC_AUTHORIZATION_FAILED)) };
    },
  });

  /** Searches in the page cache are time-sliced, and those that wait for the disk run concurrently. */
  async function listOffsets(
    request: Request,
    version: number,
    topics: Readonly<Request['topics']>,
  ): Promise<Response['topics']> {
    const { readPace } = replicas;
    const counts = version === 0 || isFreeOfDuplicates(topics) ? undefined : countPartitions(topics);
    const responses: Response['topics'][number][] = [];
    const reads: Promise<void>[] = [];
    for (const { name, partitions: queries } of topics) {
      const partitions = new Array<PartitionResponse>(queries.length);
      responses.push({ name, partitions });
      // An iterator that lives across an `await` would allocate for each partition.
      for (let at = 0; at < queries.length; at++) {
        const query = queries[at];
        if (query === undefined) break;
        if (readPace.isSpent && readsRecords(query))
          await Promise.all([readPace.nextTurn(), ...reads.splice(0)]);
        const isDuplicate = counts !== undefined && counts.get(name, query.partitionIndex) !== 1;
        const response = isDuplicate
          ? withoutOffset(query, ErrorCode.INVALID_REQUEST)
          : partitionResponse(request, version, name, query);
        if (isPromise(response)) reads.push(store(partitions, at, response));
        else partitions[at] = response;
      }
    }
    if (reads.length > 0) await Promise.all(reads);
    return responses;
  }

  function partitionResponse(
    request: Request,
    version: number,
    topic: string,
    query: PartitionRequest,
  ): PartitionResponse | Promise<PartitionResponse> {
    if (!isKnownTimestamp(version, query.timestamp))
      return withoutOffset(query, ErrorCode.UNSUPPORTED_VERSION);
    const { partitionIndex } = query;
    const asksIfComplete = query.timestamp === ListOffsetsTimestamp.EARLIEST && asksForEpochs(request);
    if (asksIfComplete && incompleteReplicas?.has({ topic, partition: partitionIndex }))
      return withoutOffset(query, ErrorCode.NONE);
    const partition = replicas.replica(topic, partitionIndex);
    if (isRefused(partition)) {
      return asksForEpochs(request) && logReport?.isMissing({ topic, partition: partitionIndex })
        ? { partitionIndex, errorCode: ErrorCode.NONE, offset: 0, ...epochsField([], 0) }
        : withoutOffset(query, partition.error);
    }
    const log = partition.logFor(query.currentLeaderEpoch, request.replicaId !== DEBUGGING_REPLICA_ID);
    if (isRefused(log)) return withoutOffset(query, log.error);
    const end = fetchableEnd(log, request);
    const endError =
      request.replicaId === CONSUMER && partition.isEndUnknown ? endUnknown(version) : ErrorCode.NONE;
    if (version === 0 || query.timestamp !== ListOffsetsTimestamp.LATEST)
      return lookUp(log, query, { replicaId: request.replicaId, version, end, endError });
    if (endError !== ErrorCode.NONE) return withoutOffset(query, endError);
    const leaderEpoch = epochIn(version, partition.leaderEpoch);
    const latest = withOffset(query, -1, end, leaderEpoch);
    return asksForEpochs(request) ? { ...latest, ...epochsField(log.leaderEpochs, end) } : latest;
  }

  function lookUp(
    log: UnifiedLog,
    query: PartitionRequest,
    view: ClientView,
  ): PartitionResponse | Promise<PartitionResponse> {
    try {
      if (view.version === 0) return oldStyle(log, query, view.replicaId);
      const found = log.offsetForTimestampSoon(query.timestamp, replicas.readPace);
      if (!isPromise(found)) return visibleOffset(query, found, view);
      return found.then(
        (later) => visibleOffset(query, later, view),
        (error: unknown) => failure(query, error),
      );
    } catch (error) {
      return failure(query, error);
    }
  }
}

/** What a client may see of a log. */
interface ClientView {
  readonly replicaId: number;
  readonly version: number;
  readonly end: number;
  /** The error code for a result at or beyond `end`. */
  readonly endError: ErrorCode;
}

async function store<T>(list: T[], at: number, value: Promise<T>): Promise<void> {
  list[at] = await value;
}

/** A quick test, which also fails if a topic is listed twice or a partition number is not below 65,536. */
function isFreeOfDuplicates(topics: Readonly<Request['topics']>): boolean {
  const names = new Set<string>();
  // For each partition number, the last topic that listed it.
  const listedBy: number[] = [];
  for (const { name, partitions } of topics) {
    if (names.has(name)) return false;
    const { size: topic } = names.add(name);
    for (const { partitionIndex } of partitions) {
      if (partitionIndex >>> 16 !== 0 || listedBy[partitionIndex] === topic) return false;
      listedBy[partitionIndex] = topic;
    }
  }
  return true;
}

function countPartitions(topics: Readonly<Request['topics']>): PartitionMap<number> {
  const counts = new PartitionMap<number>();
  for (const { name: topic, partitions } of topics) {
    for (const { partitionIndex: partition } of partitions)
      counts.set({ topic, partition }, (counts.get(topic, partition) ?? 0) + 1);
  }
  return counts;
}

function readsRecords({ timestamp }: PartitionRequest): boolean {
  return timestamp >= 0 || timestamp === ListOffsetsTimestamp.MAX_TIMESTAMP;
}

function isKnownTimestamp(version: number, timestamp: Int64): boolean {
  if (timestamp >= ListOffsetsTimestamp.EARLIEST) return true;
  const since = SPECIAL_SINCE.get(timestamp);
  return since !== undefined && version >= since;
}

/** The end of the range that this client may fetch. */
function fetchableEnd(log: UnifiedLog, request: Request): number {
  if (request.replicaId !== CONSUMER) return log.logEndOffset;
  return request.isolationLevel === READ_COMMITTED ? log.lastStableOffset : log.highWatermark;
}

/** The leader epoch field exists from version 4. */
function epochIn(version: number, leaderEpoch: number): number {
  return version >= 4 ? leaderEpoch : -1;
}

/** The error returned while a new leader's high watermark has not caught up (KIP-207). */
function endUnknown(version: number): ErrorCode {
  return version >= 5 ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.LEADER_NOT_AVAILABLE;
}

function visibleOffset(
  query: PartitionRequest,
  found: TimestampAndOffset | undefined,
  { version, end, endError }: ClientView,
): PartitionResponse {
  const { EARLIEST, EARLIEST_LOCAL } = ListOffsetsTimestamp;
  const isStart = query.timestamp === EARLIEST || query.timestamp === EARLIEST_LOCAL;
  if (found === undefined || (!isStart && found.offset >= end)) return withoutOffset(query, endError);
  return withOffset(query, found.timestamp, found.offset, epochIn(version, found.leaderEpoch));
}

function withOffset(
  { partitionIndex }: PartitionRequest,
  timestamp: Int64,
  offset: number,
  leaderEpoch: number,
): PartitionResponse {
  return { partitionIndex, errorCode: ErrorCode.NONE, timestamp, offset, leaderEpoch };
}

function withoutOffset({ partitionIndex }: PartitionRequest, errorCode: ErrorCode): PartitionResponse {
  return { partitionIndex, errorCode };
}

function failure(query: PartitionRequest, error: unknown): PartitionResponse {
  if (!(error instanceof LogError)) throw error;
  return withoutOffset(query, ErrorCode[error.error]);
}

/** Version 0 returns segment base offsets, newest first. Consumers see none above the high watermark. */
function oldStyle(log: UnifiedLog, query: PartitionRequest, replicaId: number): PartitionResponse {
  const offsets = log.legacyOffsetsBefore(query.timestamp, query.maxNumOffsets);
  const { highWatermark } = log;
  const visible = offsets.filter((offset) => offset <= highWatermark);
  const hidden = replicaId === CONSUMER && visible.length < offsets.length;
  const oldStyleOffsets = hidden ? [highWatermark, ...visible] : offsets;
  return { partitionIndex: query.partitionIndex, errorCode: ErrorCode.NONE, oldStyleOffsets };
}
