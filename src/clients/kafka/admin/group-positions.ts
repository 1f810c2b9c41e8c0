import { getOrPut } from '../../../base/collections.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import type { CallOptions } from '../common/call-options.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { Admin } from './admin.ts';
import type { MemberIdentity } from './group-description.ts';
import { partitionKey } from './item-results.ts';

/** Short, so that a partition without a leader does not delay the others. Its end offset is then null. */
const END_OFFSETS_TIMEOUT_MS = 5000;

/** A consumer group or share group with its members' assignments. */
interface Readers {
  readonly groupId: string;
  readonly members: readonly (MemberIdentity & { readonly assignment: readonly TopicPartition[] })[];
}

/**
 * Whether a group's offset is beyond the end of the log, as after a truncation or a commit of a wrong offset. Its lag is
 * 0, but if the log grows past the offset before a consumer resets it, the records in between are skipped.
 */
export function isBeyondEnd(offset: number | null, end: number | null): boolean {
  return offset !== null && end !== null && offset > end;
}

/** The committed offsets of consumer groups that are beyond the end, and the groups whose offsets could not be read. */
export async function offsetsBeyondEnd(admin: Admin, groupIds: readonly string[]) {
  const results = [...(await admin.listConsumerGroupOffsets(groupIds).settled())];
  const committed = results.flatMap(([groupId, offsets]) =>
    offsets instanceof KafkaError ? [] : Array.from(offsets.values(), (one) => ({ groupId, ...one })),
  );
  // Read the ends after the offsets, so that none is behind an offset that a consumer has reached.
  const rows = await partitionRows(admin, committed, [], {});
  const ends = new Map(rows.map((row) => [partitionKey(row), row.end]));
  return {
    beyond: committed.filter((one) => isBeyondEnd(one.offset, ends.get(partitionKey(one)) ?? null)),
    unread: results.flatMap(([groupId, error]) => (error instanceof KafkaError ? { groupId, error } : [])),
  };
}

/** Records below the log start offset can no longer be read, so they are not lag. `deletedUnread` counts them, if there are any. */
export function backlogOf(
  offset: number | null,
  start: number | null,
  end: number | null,
): { lag: number | null; deletedUnread?: number } {
  if (offset === null || start === null || end === null) return { lag: null };
  const lag = Math.max(0, end - Math.max(offset, start));
  return offset < start ? { lag, deletedUnread: start - offset } : { lag };
}

/** The start or end offsets by partition key, without the partitions whose leader does not respond. */
export async function logOffsets(
  admin: Admin,
  partitions: Iterable<TopicPartition>,
  at: 'earliest' | 'latest',
  options: CallOptions,
): Promise<Map<string, number>> {
  const queries = Array.from(partitions, ({ topic, partition }) => ({ topic, partition, at }));
  const found = await admin.listOffsets(queries, { timeoutMs: END_OFFSETS_TIMEOUT_MS, ...options }).settled();
  return new Map([...found].flatMap(([key, one]) => (one instanceof KafkaError ? [] : [[key, one.offset]])));
}

/** The committed offset, lag and owner of each partition of a consumer group. */
export async function consumerPartitions(admin: Admin, group: Readers, options: CallOptions) {
  const { groupId, members } = group;
  const committed = (await admin.listConsumerGroupOffsets([groupId], options)).get(groupId);
  const offsets = [...(committed?.values() ?? [])];
  const [rows, starts] = await Promise.all([
    partitionRows(admin, offsets, members, options),
    logOffsets(admin, offsets, 'earliest', options),
  ]);
  return rows.map(({ topic, partition, end, readers: [owner] }) => {
    const key = partitionKey({ topic, partition });
    const offset = committed?.get(key)?.offset ?? null;
    return {
      topic,
      partition,
      committed: offset,
      end,
      ...backlogOf(offset, starts.get(key) ?? null, end),
      member: owner?.memberId ?? null,
      host: owner?.clientHost ?? null,
    };
  });
}

/**
 * Uses the lag that the broker reports, because records after the start offset may already be acknowledged.
 */
export async function sharePartitions(admin: Admin, group: Readers, options: CallOptions) {
  const { groupId, members } = group;
  const starts = (await admin.listShareGroupOffsets([groupId], { includeUnread: true, ...options })).get(
    groupId,
  );
  const rows = await partitionRows(admin, [...(starts?.values() ?? [])], members, options);
  return rows.map(({ topic, partition, end, readers }) => {
    const { startOffset = -1, lag = null } = starts?.get(partitionKey({ topic, partition })) ?? {};
    const start = startOffset < 0 ? null : startOffset;
    return { topic, partition, start, end, lag, members: readers.map(({ memberId }) => memberId) };
  });
}

/** The sorted partitions that have an offset or a member, with their end offsets and members. */
async function partitionRows<Member extends { readonly assignment: readonly TopicPartition[] }>(
  admin: Admin,
  withOffsets: readonly TopicPartition[],
  members: readonly Member[],
  options: CallOptions,
) {
  const rows = new Map<string, TopicPartition & { readers: Member[] }>();
  const rowOf = ({ topic, partition }: TopicPartition) =>
    getOrPut(rows, partitionKey({ topic, partition }), () => ({ topic, partition, readers: [] }));
  for (const partition of withOffsets) rowOf(partition);
  for (const member of members)
    for (const partition of member.assignment) rowOf(partition).readers.push(member);
  const ends = await logOffsets(admin, rows.values(), 'latest', options);
  return Array.from(rows, ([key, row]) => ({ end: ends.get(key) ?? null, ...row })).sort((a, b) =>
    a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1,
  );
}
