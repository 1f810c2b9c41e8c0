import type { Int64 } from '../../base/int64.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { ListOffsetsRequest, ListOffsetsResponse } from '../../wire/kafka/messages/02-list-offsets.ts';
import { asksForEpochs, DEBUGGING_REPLICA_ID, epochsField } from '../../wire/kafka/replica-ends.ts';
import type { Draft, Infer } from '../../wire/kafka/schema/index.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { byAccess, mayOnCluster } from '../authorizer/access.ts';
import { LogError } from '../log/common/log-error.ts';
import { ListOffsetsTimestamp } from '../log/common/log-types.ts';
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

/** The first version that supports each special timestamp. */
const SPECIAL_SINCE = new Map<Int64, number>([
  [ListOffsetsTimestamp.LATEST, 1],
  [ListOffsetsTimestamp.EARLIEST, 1],
  [ListOffsetsTimestamp.MAX_TIMESTAMP, 7],
  [ListOffsetsTimestamp.EARLIEST_LOCAL, 8],
  [ListOffsetsTimestamp.LATEST_TIERED, 9],
  [ListOffsetsTimestamp.EARLIEST_PENDING_UPLOAD, 11],
]);

export interface ListOffsetsDependencies {
  readonly replicas: Pick<ReplicaManager, 'lookup'>;
  /** Knows the replicas that have no log because it is lost. */
  readonly logReport?: { isMissing(partition: TopicPartition): boolean } | undefined;
}

/** ListOffsets: returns the log start, the log end, or the first record at or after a timestamp. */
export function listOffsetsHandler({ replicas, logReport }: ListOffsetsDependencies): Handler {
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
      const duplicates = duplicatesOf(request);
      const topics = await Promise.all(
        allowed.map(async ({ name, partitions }) => ({
          name,
          partitions: await Promise.all(
            partitions.map(async (partition): Promise<PartitionResponse> => {
              const { partitionIndex } = partition;
              if (apiVersion > 0 && duplicates.has(`${name}-${partitionIndex}`)) {
                return { partitionIndex, errorCode: ErrorCode.INVALID_REQUEST };
              }
              try {
                return { partitionIndex, ...(await partitionResponse(request, apiVersion, name, partition)) };
              } catch (error) {
                if (!(error instanceof LogError)) throw error;
                return { partitionIndex, errorCode: ErrorCode[error.error] };
              }
            }),
          ),
        })),
      );
      return { topics: topics.concat(refusedTopics(denied, ErrorCode.TOPIC_AUTHORIZATION_FAILED)) };
    },
  });

  function partitionResponse(
    request: Request,
    version: number,
    topic: string,
    query: PartitionRequest,
  ): Omit<PartitionResponse, 'partitionIndex'> | Promise<Omit<PartitionResponse, 'partitionIndex'>> {
    if (!isKnownTimestamp(version, query.timestamp)) return { errorCode: ErrorCode.UNSUPPORTED_VERSION };
    const partition = replicas.lookup({ topic, partition: query.partitionIndex });
    if (isRefused(partition)) {
      const isEmpty =
        asksForEpochs(request) && logReport?.isMissing({ topic, partition: query.partitionIndex });
      return isEmpty
        ? { errorCode: ErrorCode.NONE, offset: 0, ...epochsField([], 0) }
        : { errorCode: partition.error };
    }
    const log = partition.logFor(query.currentLeaderEpoch, request.replicaId !== DEBUGGING_REPLICA_ID);
    if (isRefused(log)) return { errorCode: log.error };
    if (version === 0) return oldStyle(log, query, request.replicaId);
    const end = fetchableEnd(log, request);
    const isHidden = request.replicaId === CONSUMER && partition.isEndUnknown;
    const hidden = isHidden ? { errorCode: endUnknown(version) } : undefined;
    if (query.timestamp === ListOffsetsTimestamp.LATEST) {
      if (hidden !== undefined) return hidden;
      const latest = { errorCode: ErrorCode.NONE, offset: end, ...epochOf(version, partition.leaderEpoch) };
      return asksForEpochs(request) ? { ...latest, ...epochsField(log.leaderEpochs, end) } : latest;
    }
    return lookUp(log, query.timestamp, { end, version, hidden });
  }
}

function duplicatesOf(request: Request): Set<string> {
  const seen = new Set<string>();
  const duplicates = new Set<string>();
  for (const { name, partitions } of request.topics) {
    for (const { partitionIndex } of partitions) {
      const key = `${name}-${partitionIndex}`;
      if (seen.has(key)) duplicates.add(key);
      seen.add(key);
    }
  }
  return duplicates;
}

function isKnownTimestamp(version: number, timestamp: Int64): boolean {
  if (timestamp >= 0) return true;
  if (version === 0) return timestamp >= ListOffsetsTimestamp.EARLIEST;
  const since = SPECIAL_SINCE.get(timestamp);
  return since !== undefined && version >= since;
}

/** The end of the range that this client may fetch. */
function fetchableEnd(log: UnifiedLog, request: Request): number {
  if (request.replicaId !== CONSUMER) return log.logEndOffset;
  return request.isolationLevel === READ_COMMITTED ? log.lastStableOffset : log.highWatermark;
}

/** The leader epoch field exists from version 4. */
function epochOf(version: number, leaderEpoch: number): { leaderEpoch?: number } {
  return version >= 4 ? { leaderEpoch } : {};
}

/** The error returned while a new leader's high watermark has not caught up (KIP-207). */
function endUnknown(version: number): ErrorCode {
  return version >= 5 ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.LEADER_NOT_AVAILABLE;
}

async function lookUp(
  log: UnifiedLog,
  timestamp: Int64,
  { end, version, hidden }: { end: number; version: number; hidden: { errorCode: ErrorCode } | undefined },
): Promise<Omit<PartitionResponse, 'partitionIndex'>> {
  const found = await log.offsetForTimestamp(timestamp);
  const isStart =
    timestamp === ListOffsetsTimestamp.EARLIEST || timestamp === ListOffsetsTimestamp.EARLIEST_LOCAL;
  if (found === undefined || (!isStart && found.offset >= end))
    return hidden ?? { errorCode: ErrorCode.NONE };
  const { offset, leaderEpoch } = found;
  const epoch = epochOf(version, leaderEpoch);
  return { errorCode: ErrorCode.NONE, timestamp: found.timestamp, offset, ...epoch };
}

/** Version 0 returns segment base offsets, newest first. Consumers see none above the high watermark. */
function oldStyle(
  log: UnifiedLog,
  query: PartitionRequest,
  replicaId: number,
): Omit<PartitionResponse, 'partitionIndex'> {
  const offsets = log.legacyOffsetsBefore(query.timestamp, query.maxNumOffsets);
  const { highWatermark } = log;
  const visible = offsets.filter((offset) => offset <= highWatermark);
  const hidden = replicaId === CONSUMER && visible.length < offsets.length;
  return { errorCode: ErrorCode.NONE, oldStyleOffsets: hidden ? [highWatermark, ...visible] : offsets };
}
