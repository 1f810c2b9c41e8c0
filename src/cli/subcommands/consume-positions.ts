/** Where `consume` starts and stops in each partition. */

import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import { isTimeAsOffset } from '../../clients/kafka/admin/offsets-at.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import type { PartitionOffset } from '../../clients/kafka/consumer/read-until.ts';
import { type ConnectionFlags, connectAdmin } from './connection.ts';
import type { OffsetRange } from './consume-last.ts';
import type { Begin, Until } from './record-range.ts';
import { type SubcommandContext, UsageError } from './subcommand.ts';

export interface PositionFlags extends ConnectionFlags {
  readonly partition?: readonly number[];
  readonly group?: string;
}

type Context = SubcommandContext<PositionFlags>;

export type Ends = readonly PartitionOffset[];

/** Assigns the partitions and seeks to the start position. Returns the offsets at which `--exit` stops. */
export async function assign(
  context: Context,
  consumer: Consumer,
  begin: Begin,
  until: Until | undefined,
  hasResetPolicy: boolean,
): Promise<Ends> {
  const { flags, args, signal } = context;
  await using admin = connectAdmin(context, { isSecond: true });
  const topics = await admin.describeTopics(args, { signal });
  const partitions = [...topics.values()].flatMap((topic) =>
    topic.partitions
      .filter(({ partition }) => flags.partition === undefined || flags.partition.includes(partition))
      .map(({ partition }) => ({ topic: topic.name, partition })),
  );
  if (partitions.length === 0) throw new UsageError('there is no such partition');
  for (const wanted of flags.partition ?? []) {
    if (!partitions.some(({ partition }) => partition === wanted))
      context.output.warn(`--partition ${wanted} has no effect, because there is no such partition`);
  }
  consumer.assign(partitions);
  const logEnds = await consumer.endOffsets(partitions, { signal });
  const ends = until === undefined ? logEnds : await limitedEnds(context, consumer, logEnds, until);
  await position(context, consumer, partitions, ends, begin);
  if (typeof begin === 'object' && 'offset' in begin && !hasResetPolicy)
    consumer.seekToEnd(await endingBefore(admin, partitions, begin.offset, signal));
  return ends;
}

async function limitedEnds(
  { env, output, signal }: Context,
  consumer: Consumer,
  ends: Ends,
  until: Until,
): Promise<Ends> {
  const nowMs = env.clock.nowMs();
  if ('offset' in until) {
    if (
      isTimeAsOffset(
        until.offset,
        ends.map(({ offset }) => ({ end: offset })),
        nowMs,
      )
    )
      throw new UsageError(
        `--until ${until.offset} is after the end of the log and looks like a time: specify @${until.offset}`,
      );
    return ends.map((end) => ({ ...end, offset: Math.min(end.offset, until.offset) }));
  }
  if (until.timestampMs > nowMs)
    output.warn('--until is in the future, but consume does not wait for new records');
  const queries = ends.map(({ topic, partition }) => ({ topic, partition, timestamp: until.timestampMs }));
  const found = await consumer.offsetsForTimes(queries, { signal });
  return ends.map((end, at) => ({ ...end, offset: Math.min(end.offset, found[at]?.offset ?? end.offset) }));
}

/** Warns if the default reset policy skips the records of partitions without a committed offset. */
export async function warnOfStartAtEnd(
  { flags, output, signal }: Context,
  consumer: Consumer,
  partitions: readonly TopicPartition[],
): Promise<void> {
  if (partitions.length === 0) return;
  try {
    const committed = new Set((await consumer.committed(partitions, { signal })).map(partitionKey));
    const others = partitions.filter((partition) => !committed.has(partitionKey(partition)));
    if (others.length === 0) return;
    const ranges = await rangesOf(consumer, await consumer.endOffsets(others, { signal }), signal);
    const skipped = ranges.filter(({ start, end }) => start < end);
    const topics = [...new Set(skipped.map(({ topic }) => topic))];
    if (topics.length === 0) return;
    // A reset of the whole topic would repeat the records of partitions that have an offset.
    const scopes = topics.map(
      (topic) =>
        `-t ${topic}:${skipped.flatMap((one) => (one.topic === topic ? [one.partition] : [])).join(',')}`,
    );
    const reset = `streamkeeper group reset ${flags.group} ${scopes.join(' ')} --to earliest`;
    output.warn(
      `group ${flags.group} starts at the end of ${topics.join(', ')} where it has no committed offset, and waits for new records: for the earlier ones, use a new group with --offset beginning, or stop and run ${reset}`,
    );
  } catch (error) {
    // The consumer makes the same requests to find its position, and reports their errors.
    if (!(error instanceof KafkaError || signal.aborted)) throw error;
  }
}

/** Applies `--offset` to newly assigned partitions. A committed offset takes precedence. */
export async function positionInGroup(
  context: Context,
  consumer: Consumer,
  partitions: readonly TopicPartition[],
  begin: Begin,
): Promise<void> {
  const { flags, output, signal } = context;
  if (begin === 'stored' || partitions.length === 0) return;
  const committed = await consumer.committed(partitions, { signal });
  if (committed.length > 0) {
    const offsets = committed.map((one) => `${partitionKey(one)}@${one.offset}`).join(', ');
    output.warn(
      `--offset does not apply where group ${flags.group} has committed (${offsets}): use streamkeeper group reset to move it`,
    );
  }
  const keys = new Set(committed.map(partitionKey));
  const others = partitions.filter((partition) => !keys.has(partitionKey(partition)));
  // The reset policy handles the beginning and the end.
  if (typeof begin === 'string' || others.length === 0) return;
  const ends = await consumer.endOffsets(others, { signal });
  if (!('offset' in begin)) return position(context, consumer, others, ends, begin);
  // Stay within the log, because the default reset policy would skip the records that remain.
  for (const range of await rangesOf(consumer, ends, signal))
    consumer.seek(range, Math.max(range.start, Math.min(begin.offset, range.end)));
}

/** Returns the range from the start of each log to its offset in `ends`. */
async function rangesOf(consumer: Consumer, ends: Ends, signal: AbortSignal): Promise<OffsetRange[]> {
  const begins = await consumer.beginningOffsets(ends, { signal });
  const starts = new Map(begins.map((begin) => [partitionKey(begin), begin.offset]));
  return ends.map(({ topic, partition, offset: end }) => ({
    topic,
    partition,
    start: starts.get(partitionKey({ topic, partition })) ?? 0,
    end,
  }));
}

/** Returns the partitions whose high watermark is below the offset. A reset would read them from the beginning. */
async function endingBefore(
  admin: Admin,
  partitions: readonly TopicPartition[],
  offset: number,
  signal: AbortSignal,
): Promise<TopicPartition[]> {
  const queries = partitions.map((partition) => ({ ...partition, at: 'latest' as const }));
  const ends = await admin.listOffsets(queries, { isolationLevel: 'read_uncommitted', signal });
  return [...ends.values()].filter((end) => end.offset < offset);
}

async function position(
  context: Context,
  consumer: Consumer,
  partitions: readonly TopicPartition[],
  ends: Ends,
  begin: Begin,
): Promise<void> {
  if (begin === 'end') consumer.seekToEnd();
  else if (typeof begin === 'string') consumer.seekToBeginning();
  else if ('timestampMs' in begin) await consumer.seekToTime(begin.timestampMs, partitions);
  else if ('offset' in begin) for (const partition of partitions) consumer.seek(partition, begin.offset);
  else {
    const { seekToLast } = await import('./consume-last.ts');
    await seekToLast(context, consumer, await rangesOf(consumer, ends, context.signal), begin.beforeEnd);
  }
}
