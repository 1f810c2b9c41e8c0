/** Finds out which replica of a partition has the most data, with requests that Apache's brokers also serve. */
import { ErrorCode } from './errors.ts';
import type { ListOffsetsRequest, ListOffsetsResponse } from './messages/02-list-offsets.ts';
import { type UnknownTag, unknownTags } from './schema/field.ts';
import type { Draft, Infer } from './schema/index.ts';
import { byTopic, type TopicPartition, topicPartitionKey } from './topic-partition.ts';

/** The replica id of a client that may query followers too (`FetchRequest.DEBUGGING_CONSUMER_ID`). */
export const DEBUGGING_REPLICA_ID = -2;
/** The first ListOffsets version that finds the record with the largest timestamp (KIP-734). */
export const MAX_TIMESTAMP_VERSION = 7;

const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
/**
 * Streamkeeper's tagged field, which other brokers ignore. It is empty in the request. In each partition of the
 * response, it has pairs of an int32 leader epoch and an int64 start offset.
 */
const EPOCHS_TAG = 0x534b;
const EPOCH_BYTES = 12;
const MAX_EPOCHS = 16;

interface EpochStart {
  readonly epoch: number;
  readonly startOffset: number;
}

interface Tagged {
  readonly [unknownTags]?: readonly UnknownTag[];
}

export interface ReplicaEnd {
  /** The log end offset. */
  readonly endOffset: number;
  /**
   * The leader epoch of the record with the largest timestamp; -1 if unknown. Clients choose timestamps, so this
   * is only a lower bound of the last batch's epoch, for brokers that do not report `recentEpochs`.
   */
  readonly leaderEpoch: number;
  /** The last leader epochs of the log, up to that of its last batch. */
  readonly recentEpochs?: readonly EpochStart[];
}

export function asksForEpochs(request: Infer<typeof ListOffsetsRequest>): boolean {
  return request.replicaId === DEBUGGING_REPLICA_ID && tagOf(request) !== undefined;
}

/** The tagged field for a log's leader epochs. */
export function epochsField(epochs: readonly EpochStart[], endOffset: number): Tagged {
  // If retention has deleted all records, the epoch of the last one starts at the end.
  const recent = epochs
    .filter(({ startOffset }, index) => startOffset < endOffset || (index === 0 && endOffset > 0))
    .slice(-MAX_EPOCHS);
  const data = Buffer.alloc(recent.length * EPOCH_BYTES);
  for (const [index, { epoch, startOffset }] of recent.entries())
    data.writeBigInt64BE(BigInt(startOffset), data.writeInt32BE(epoch, index * EPOCH_BYTES));
  return { [unknownTags]: [{ tag: EPOCHS_TAG, data }] };
}

function tagOf(struct: Tagged): Buffer | undefined {
  return struct[unknownTags]?.find(({ tag }) => tag === EPOCHS_TAG)?.data;
}

function epochsIn(result: Tagged): Pick<ReplicaEnd, 'recentEpochs'> {
  const data = tagOf(result);
  if (data === undefined) return {};
  const recentEpochs = Array.from({ length: Math.floor(data.length / EPOCH_BYTES) }, (_, index) => ({
    epoch: data.readInt32BE(index * EPOCH_BYTES),
    startOffset: Number(data.readBigInt64BE(index * EPOCH_BYTES + 4)),
  }));
  return { recentEpochs };
}

/**
 * Which brokers are asked for {@link ReplicaEnd.leaderEpoch}, at the cost of a disk read per partition. Ranking
 * our replicas against Apache's needs it from all.
 */
export type EpochEstimates = 'all' | 'where-needed';

/** Sends ListOffsets to one broker. */
export type SendListOffsets = (
  request: Draft<typeof ListOffsetsRequest>,
) => Promise<Infer<typeof ListOffsetsResponse>>;

/**
 * Returns the ends of one broker's replicas by partition key, without those that the broker does not serve.
 * `findsMaxTimestamp` is whether `send` uses {@link MAX_TIMESTAMP_VERSION} or later.
 */
export async function listReplicaEnds(
  send: SendListOffsets,
  partitions: readonly TopicPartition[],
  findsMaxTimestamp: boolean,
  estimates: EpochEstimates = 'all',
): Promise<Map<string, ReplicaEnd>> {
  const tags = findsMaxTimestamp ? epochsField([], 0) : {};
  const ends = await listOffsets((request) => send({ ...request, ...tags }), partitions, LATEST);
  const areExact = [...ends.values()].every((end) => tagOf(end) !== undefined);
  const newest =
    findsMaxTimestamp && (estimates === 'all' || !areExact)
      ? await listOffsets(send, partitions, MAX_TIMESTAMP)
      : undefined;
  return new Map(
    Array.from(ends, ([key, end]) => [
      key,
      { endOffset: end.offset, leaderEpoch: newest?.get(key)?.leaderEpoch ?? -1, ...epochsIn(end) },
    ]),
  );
}

/**
 * Returns the log start offsets of one broker's replicas by partition key. With `isFlexible`, the request has the tagged
 * field, to which our brokers respond with -1 for a log that is damaged or lacks older segments.
 */
export function listReplicaStarts(
  send: SendListOffsets,
  partitions: readonly TopicPartition[],
  isFlexible: boolean,
): Promise<Map<string, { readonly offset: number }>> {
  const tags = isFlexible ? epochsField([], 0) : {};
  return listOffsets((request) => send({ ...request, ...tags }), partitions, EARLIEST);
}

async function listOffsets(
  send: SendListOffsets,
  partitions: readonly TopicPartition[],
  timestamp: number,
): Promise<Map<string, Tagged & { readonly offset: number; readonly leaderEpoch: number }>> {
  const topics = Array.from(byTopic(partitions), ([name, each]) => ({
    name,
    partitions: each.map(({ partition }) => ({ partitionIndex: partition, timestamp })),
  }));
  const response = await send({ replicaId: DEBUGGING_REPLICA_ID, topics });
  return new Map(
    response.topics.flatMap(({ name: topic, partitions: results }) =>
      results
        .filter(({ errorCode }) => errorCode === ErrorCode.NONE)
        .map((result) => [topicPartitionKey({ topic, partition: result.partitionIndex }), result] as const),
    ),
  );
}

/**
 * Whether `a` has more data than `b`. The later leader epoch wins, because the tail of a log that ends in an
 * earlier epoch may never have been committed.
 */
export function isAhead(a: ReplicaEnd, b: ReplicaEnd): boolean {
  const areExact = a.recentEpochs !== undefined && b.recentEpochs !== undefined;
  const [ofA, ofB] = areExact ? [lastEpoch(a), lastEpoch(b)] : [a.leaderEpoch, b.leaderEpoch];
  return ofA >= 0 && ofB >= 0 && ofA !== ofB ? ofA > ofB : a.endOffset > b.endOffset;
}

/** Whether `a` is longer than `b`, and the leader epochs show that `b` would not truncate as its follower. */
export function continuesLog(a: ReplicaEnd, b: ReplicaEnd): boolean {
  if (a.endOffset <= b.endOffset) return false;
  if (b.endOffset === 0) return true;
  const last = b.recentEpochs?.at(-1)?.epoch;
  if (last === undefined || lastEpoch(a) < last) return false;
  return !a.recentEpochs?.some(({ epoch, startOffset }) => epoch > last && startOffset < b.endOffset);
}

function lastEpoch({ recentEpochs, leaderEpoch }: ReplicaEnd): number {
  return recentEpochs?.at(-1)?.epoch ?? leaderEpoch;
}

/** The replica with the most data, and the first of several equal ones. */
export function furthestReplica<T extends ReplicaEnd>(replicas: readonly T[]): T | undefined {
  return replicas.reduce<T | undefined>(
    (best, replica) => (best === undefined || isAhead(replica, best) ? replica : best),
    undefined,
  );
}

/** The command that elects a replica outside the ISR. */
export function uncleanElectionCommand(
  bootstrapServer: string,
  { topic, partition }: TopicPartition,
): string {
  const which = `--topic ${topic} --partition ${partition}`;
  return `kafka-leader-election.sh --bootstrap-server ${bootstrapServer} --election-type unclean ${which}`;
}
