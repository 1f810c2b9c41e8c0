import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type {
  ConsumerGroupDescription,
  ShareGroupDescription,
} from '../../clients/kafka/admin/group-description.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { BrokerError, KafkaError } from '../../clients/kafka/kafka-error.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { type ConnectionFlags, connectAdmin } from './connection.ts';
import { type FoundGroup, findGroups, isMissing } from './find-groups.ts';
import { itemError } from './items.ts';
import type { Output } from './output.ts';
import { EXIT, type VerbContext } from './verb.ts';

/** `group describe`: where groups of all kinds stand, and who reads what. */
export async function describeGroups(context: VerbContext<ConnectionFlags>): Promise<number> {
  const { output, args, signal } = context;
  await using admin = connectAdmin(context);
  const outcomes = await findGroups(admin, args, signal);
  const errors = [...outcomes].flatMap(([name, outcome]) => {
    const error = itemError(
      isMissing(outcome) ? new BrokerError(ErrorCode.GROUP_ID_NOT_FOUND, `group ${name}`) : outcome,
    );
    return error === null ? [] : [{ name, error }];
  });
  const groups: Described[] = [];
  for (const outcome of outcomes.values()) {
    if (!(outcome instanceof KafkaError)) groups.push(await described(admin, outcome, signal));
  }
  output.result({ groups, errors }, () => {
    for (const [index, group] of groups.filter(({ state }) => state !== 'Dead').entries()) {
      if (index > 0) output.line();
      print(output, group);
    }
    for (const { error } of errors) output.error(error.code, error.message);
  });
  return errors.length > 0 ? EXIT.failed : EXIT.ok;
}

type Described = Awaited<ReturnType<typeof described>>;

async function described(admin: Admin, group: FoundGroup, signal: AbortSignal) {
  const { groupId, state, assignor, coordinator, members } = group;
  const facts = {
    group: groupId,
    state,
    assignor,
    coordinator: coordinator?.id ?? null,
    members: members.length,
  };
  return group.type === 'Share'
    ? { ...facts, type: group.type, partitions: await sharePartitions(admin, group, signal) }
    : { ...facts, type: group.type, partitions: await consumerPartitions(admin, group, signal) };
}

function print(output: Output, group: Described): void {
  const how = group.type === 'Share' ? 'share group' : group.assignor;
  output.line(
    `${output.style('bold', group.group)}  ${group.state}  ${how}  coordinator ${group.coordinator ?? '-'}`,
  );
  if (group.type === 'Share') {
    output.table(
      ['TOPIC', 'PARTITION', 'START', 'END', 'LAG', 'MEMBERS'],
      group.partitions.map((one) => [
        one.topic,
        one.partition,
        one.start,
        one.end,
        one.lag,
        one.members.length,
      ]),
    );
    return;
  }
  output.table(
    ['TOPIC', 'PARTITION', 'COMMITTED', 'END', 'LAG', 'MEMBER', 'HOST'],
    group.partitions.map((one) => [
      one.topic,
      one.partition,
      one.committed,
      one.end,
      one.lag,
      one.member,
      one.host,
    ]),
  );
}

async function consumerPartitions(admin: Admin, group: ConsumerGroupDescription, signal: AbortSignal) {
  const { groupId, members } = group;
  const committed = (await admin.listConsumerGroupOffsets([groupId], { signal })).get(groupId);
  const rows = await partitionRows(admin, [...(committed?.values() ?? [])], members, signal);
  return rows.map(({ topic, partition, end, readers: [owner] }) => {
    const offset = committed?.get(partitionKey({ topic, partition }))?.offset ?? null;
    const lag = end === null || offset === null ? null : Math.max(0, end - offset);
    return {
      topic,
      partition,
      committed: offset,
      end,
      lag,
      member: owner?.memberId ?? null,
      host: owner?.clientHost ?? null,
    };
  });
}

/** The lag is the broker's: records behind the start may be done with already. */
async function sharePartitions(admin: Admin, group: ShareGroupDescription, signal: AbortSignal) {
  const { groupId, members } = group;
  const starts = (await admin.listShareGroupOffsets([groupId], { includeUnread: true, signal })).get(groupId);
  const rows = await partitionRows(admin, [...(starts?.values() ?? [])], members, signal);
  return rows.map(({ topic, partition, end, readers }) => {
    const { startOffset = -1, lag = null } = starts?.get(partitionKey({ topic, partition })) ?? {};
    const start = startOffset < 0 ? null : startOffset;
    return { topic, partition, start, end, lag, members: readers.map(({ memberId }) => memberId) };
  });
}

/** The partitions that have an offset or a member, in order, with their ends and who reads them. */
async function partitionRows<Member extends { readonly assignment: readonly TopicPartition[] }>(
  admin: Admin,
  withOffsets: readonly TopicPartition[],
  members: readonly Member[],
  signal: AbortSignal,
) {
  const rows = new Map<string, TopicPartition & { readers: Member[] }>();
  const rowOf = ({ topic, partition }: TopicPartition) => {
    const key = partitionKey({ topic, partition });
    const row = rows.get(key) ?? { topic, partition, readers: [] };
    rows.set(key, row);
    return row;
  };
  for (const partition of withOffsets) rowOf(partition);
  for (const member of members)
    for (const partition of member.assignment) rowOf(partition).readers.push(member);
  const queries = Array.from(rows.values(), ({ topic, partition }) => ({
    topic,
    partition,
    at: 'latest' as const,
  }));
  const ends = await admin.listOffsets(queries, { signal }).settled();
  return Array.from(rows, ([key, row]) => {
    const found = ends.get(key);
    return { end: found === undefined || found instanceof KafkaError ? null : found.offset, ...row };
  }).sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}
