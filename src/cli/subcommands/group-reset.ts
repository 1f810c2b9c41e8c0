import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { findGroups, isMissing } from '../../clients/kafka/admin/find-groups.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import { isTimeAsOffset, offsetsAt } from '../../clients/kafka/admin/offsets-at.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { JavaError } from '../java/java-error.ts';
import { parsePartitionList } from '../kafka/topic-partition-list.ts';
import { type ConnectionFlags, connectAdmin } from './connection.ts';
import { reportItems } from './items.ts';
import { LOOKUP_TIMEOUT_MS, suggestion } from './notices.ts';
import { parseTime } from './record-range.ts';
import { EXIT, type SubcommandContext, UsageError } from './subcommand.ts';

interface ResetFlags extends ConnectionFlags {
  readonly share?: boolean;
  readonly topic?: readonly string[];
  readonly to?: string;
  readonly dryRun?: boolean;
}

type Context = SubcommandContext<ResetFlags>;
type Target =
  | 'earliest'
  | 'latest'
  | number
  | { readonly timestampMs: number }
  | ((partition: TopicPartition) => number);

interface Group {
  readonly groupId: string;
  readonly isShare: boolean;
  readonly isNew: boolean;
  readonly hasMembers: boolean;
}

type Position = TopicPartition & { readonly offset: number | null; readonly metadata?: string };

/** `group reset`: resets the offsets of an empty group, and prints the previous ones. */
export async function resetGroup(context: Context): Promise<number> {
  const { env, output, flags, args, signal } = context;
  const [groupId = ''] = args;
  const nowMs = env.clock.nowMs();
  const given = targetOf(flags.to ?? '', nowMs);
  await using admin = connectAdmin(context);
  const group = await groupOf(admin, groupId, context);
  const previous = await positionsOf(admin, group, signal);
  const { topic: topics = [] } = flags;
  const partitions =
    topics.length > 0 ? await namedPartitions(admin, topics, signal) : [...previous.values()];
  const similar = group.isNew ? await similarGroup(admin, groupId, signal) : '';
  if (partitions.length === 0) {
    throw new UsageError(`group ${groupId} has no committed offsets: specify topics with --topic${similar}`);
  }
  const target =
    typeof given === 'object' && 'shift' in given ? shifted(groupId, previous, given.shift) : given;
  const offsets = await offsetsAt(admin, partitions, target, signal);
  if (isTimeAsOffset(target, offsets.values(), nowMs))
    throw new UsageError(
      `--to ${flags.to} is after the end of the log and looks like a time: specify @${flags.to} or latest`,
    );
  warnOfClamping(context, target, offsets);
  const rows = Array.from(offsets, ([key, { topic, partition, offset }]) => ({
    topic,
    partition,
    offset,
    previousOffset: previous.get(key)?.offset ?? null,
  }));
  if (flags.dryRun === true) {
    if (group.isNew) output.warn(`group ${groupId} does not exist, and would be created${similar}`);
    if (group.hasMembers) output.warn(`group ${groupId} has members: stop them before the reset`);
    output.result({ group: groupId, partitions: rows }, () => {
      output.table(
        ['TOPIC', 'PARTITION', 'OFFSET', 'PREVIOUS'],
        rows.map(({ topic, partition, offset, previousOffset }) => [
          topic,
          partition,
          offset,
          previousOffset,
        ]),
      );
    });
    return EXIT.ok;
  }
  const altered = group.isShare
    ? admin.alterShareGroupOffsets(
        groupId,
        rows.map(({ topic, partition, offset }) => ({ topic, partition, startOffset: offset })),
        { signal },
      )
    : admin.alterConsumerGroupOffsets(
        groupId,
        rows.map(({ topic, partition, offset, previousOffset }) => {
          // A streams application keeps its time in the metadata, which a skip over deleted records must not reset.
          const skipsGap = target === 'earliest' && offset > (previousOffset ?? Infinity);
          const metadata = skipsGap ? previous.get(partitionKey({ topic, partition }))?.metadata : undefined;
          return { topic, partition, offset, ...(metadata && { metadata }) };
        }),
        { signal },
      );
  const outcomes = await altered.settled();
  if (group.isNew && [...outcomes.values()].some((outcome) => !(outcome instanceof KafkaError)))
    output.warn(`group ${groupId} did not exist, and was created${similar}`);
  const byKey = new Map(rows.map((row) => [partitionKey(row), row]));
  const done = (key: string): string => {
    const { offset, previousOffset } = byKey.get(key) ?? {};
    return `${key} begins at offset ${offset} for ${groupId} (previously ${previousOffset ?? 'none'})`;
  };
  return reportItems(output, 'partitions', outcomes, done, (key) => byKey.get(key));
}

function shifted(groupId: string, previous: ReadonlyMap<string, Position>, shift: number): Target {
  return (partition) => {
    const key = partitionKey(partition);
    const offset = previous.get(key)?.offset ?? null;
    if (offset !== null) return offset + shift;
    throw new UsageError(
      `group ${groupId} has no offset in ${key} to shift: select other partitions with --topic TOPIC:PARTITIONS`,
    );
  };
}

function targetOf(text: string, nowMs: number): Target | { readonly shift: number } {
  if (text === 'earliest' || text === 'start') return 'earliest';
  if (text === 'latest' || text === 'end') return 'latest';
  if (/^\d+$/.test(text)) return Number(text);
  if (/^[+-]\d+$/.test(text)) return { shift: Number(text) };
  if (text.startsWith('@')) return { timestampMs: parseTime(text.slice(1), '--to', nowMs) };
  throw new UsageError(
    `--to ${text}: specify earliest, latest, an offset, +N, -N, or a time such as @2026-01-31T12:00:00Z, @1700000000 or @-30m`,
  );
}

function warnOfClamping(
  { output }: Context,
  target: Target,
  offsets: ReadonlyMap<string, TopicPartition & { readonly offset: number; readonly end: number }>,
): void {
  if (typeof target === 'string') return;
  const isOffset = typeof target !== 'object';
  const wanted = typeof target === 'function' ? target : () => target;
  const keys = [...offsets]
    .filter(([, one]) => (isOffset ? one.offset !== wanted(one) : one.offset === one.end && one.end > 0))
    .map(([key]) => key)
    .join(', ');
  if (isOffset) {
    const what = typeof target === 'number' ? `offset ${target}` : 'the shifted offset';
    if (keys !== '') output.warn(`${what} is outside the log of ${keys}: the nearest offset is used`);
    return;
  }
  const time = new Date(target.timestampMs).toISOString();
  output.remark(`resetting to ${time}`);
  if (keys !== '')
    output.warn(`there is no record at or after ${time} in ${keys}: the end of the log is used`);
}

/**
 * Uses the group's type, or `--share` if it does not exist. A describe error is ignored, because the reset
 * will report it.
 */
async function groupOf(admin: Admin, groupId: string, { flags, signal }: Context): Promise<Group> {
  const found = (await findGroups(admin, [groupId], signal)).get(groupId);
  const isNew = found !== undefined && isMissing(found);
  if (found === undefined || found instanceof KafkaError || isNew)
    return { groupId, isShare: flags.share === true, isNew, hasMembers: false };
  if (flags.share === true && found.type !== 'Share') {
    throw new UsageError(`${groupId} is a consumer group: omit --share, or use another name`);
  }
  return { groupId, isShare: found.type === 'Share', isNew, hasMembers: found.members.length > 0 };
}

async function similarGroup(admin: Admin, groupId: string, signal: AbortSignal): Promise<string> {
  try {
    const groups = await admin.listGroups({ signal, timeoutMs: LOOKUP_TIMEOUT_MS });
    return suggestion(
      groupId,
      groups.map((group) => group.groupId),
    );
  } catch (error) {
    // The list needs all brokers, and the reset does not.
    if (error instanceof KafkaError) return '';
    throw error;
  }
}

async function positionsOf(
  admin: Admin,
  { groupId, isShare, isNew }: Group,
  signal: AbortSignal,
): Promise<Map<string, Position>> {
  if (isNew) return new Map();
  const found = await (isShare
    ? admin.listShareGroupOffsets([groupId], { includeUnread: true, signal })
    : admin.listConsumerGroupOffsets([groupId], { signal }));
  return new Map(
    [...(found.get(groupId)?.values() ?? [])].map((one) => {
      const offset = ('offset' in one ? one.offset : one.startOffset) ?? -1;
      const metadata = ('metadata' in one && one.metadata) || '';
      return [
        partitionKey(one),
        { topic: one.topic, partition: one.partition, offset: offset < 0 ? null : offset, metadata },
      ];
    }),
  );
}

/** `topic`, or `topic:0,1`. */
async function namedPartitions(
  admin: Admin,
  topics: readonly string[],
  signal: AbortSignal,
): Promise<TopicPartition[]> {
  const listed = topics.map((text) => (text.includes(':') ? listedPartitions(text) : undefined));
  const names = topics.map((text, index) => listed[index]?.[0]?.topic ?? text);
  const described = await admin.describeTopics([...new Set(names)], { signal });
  const partitionsOf = (topic: string) =>
    (described.get(topic)?.partitions ?? []).map(({ partition }) => ({ topic, partition }));
  const partitions = names.flatMap((topic, index) => listed[index] ?? partitionsOf(topic));
  const unknown = partitions.find(
    ({ topic, partition }) => partition >= (described.get(topic)?.partitions.length ?? 0),
  );
  if (unknown === undefined) return partitions;
  throw new KafkaError(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `topic ${unknown.topic} has no partition ${unknown.partition}`,
  );
}

/** Unlike Apache's tools, this accepts spaces around a number. */
function listedPartitions(text: string): TopicPartition[] {
  try {
    return parsePartitionList(
      text,
      (partition) => partition.trim() !== '' && Number.isInteger(Number(partition)),
    );
  } catch (error) {
    if (!(error instanceof JavaError)) throw error;
    throw new UsageError(`--topic ${text}: specify a topic, or a topic and partitions such as orders:0,1`);
  }
}
