import type { Admin } from '../../../clients/kafka/admin/admin.ts';
import type { GroupListing } from '../../../clients/kafka/admin/group-description.ts';
import type { TopicPartition } from '../../../clients/kafka/cluster/cluster-metadata.ts';
import { KafkaError } from '../../../clients/kafka/common/kafka-error.ts';
import { groupMetadataTopic } from '../../../wire/kafka/topic-name.ts';
import type { Failure, Given, Taken } from '../../api/call.ts';
import type { GroupRow, groupCalls, PositionRow } from '../../api/groups.ts';
import { byText, holds, pageOf } from '../../api/lists.ts';
import { toFailure } from '../common/console-error.ts';
import { describeGroups, type Group, lagOf, positionsOf } from './groups-facts.ts';
import { FIGURES_WITHIN_MS, unlessFailed } from './topics-facts.ts';

const GROUPS_AT_ONCE = 500;

type ListCall = typeof groupCalls.groups;

export async function listGroups(
  admin: Admin,
  { search, from, topic }: Taken<ListCall>,
  signal: AbortSignal,
): Promise<Given<ListCall>> {
  const [listings, unserved] = await Promise.all([
    admin.listGroups({ signal, timeoutMs: FIGURES_WITHIN_MS }).settled(),
    withoutCoordinator(admin, signal),
  ]);
  const byBroker = [...listings.values()];
  const silent = byBroker.find((outcome) => outcome instanceof KafkaError);
  // Two brokers may list a group while its coordinator is moving.
  const byId = new Map(
    byBroker.flatMap((outcome) => unlessFailed(outcome) ?? []).map((one) => [one.groupId, one]),
  );
  const named = [...byId.values()]
    .filter(({ groupId }) => holds(search, groupId))
    .sort((a, b) => byText(a.groupId, b.groupId));
  const page = pageOf(topic === undefined ? named : await readersOf(admin, topic, named, signal), from);
  const groups = await describeGroups(
    admin,
    page.rows.map(({ groupId }) => groupId),
    signal,
  );
  const rows = page.rows.map(async (listing): Promise<GroupRow> => {
    const group = groups.get(listing.groupId);
    if (group === undefined || group instanceof KafkaError) return bareRow(listing, group);
    try {
      const positions = await positionsOf(admin, group, signal);
      return rowOf(
        group,
        positions.filter((row) => topic === undefined || row.topic === topic),
      );
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      return bareRow(listing, error);
    }
  });
  return {
    ...page,
    rows: await Promise.all(rows),
    failure: silent === undefined ? unserved : toFailure(silent),
  };
}

/** Reports offline offsets partitions. No broker lists their groups, and none returns an error. */
async function withoutCoordinator(admin: Admin, signal: AbortSignal): Promise<Failure | null> {
  const found = await admin.describeTopics([groupMetadataTopic], { signal }).settled();
  const partitions = unlessFailed(found.get(groupMetadataTopic))?.partitions ?? [];
  const offline = partitions.filter(({ leader }) => leader < 0).length;
  if (offline === 0) return null;
  const message = `${offline} of the ${partitions.length} partitions of ${groupMetadataTopic} have no leader: their groups are missing here`;
  return { code: 'COORDINATOR_NOT_AVAILABLE', message };
}

export function rowOf(
  { groupId: id, kind, state, members }: Group,
  positions: readonly PositionRow[],
): GroupRow {
  const topics = new Set(positions.map(({ topic }) => topic)).size;
  return { id, kind, state, members: members.length, topics, lag: lagOf(positions), failure: null };
}

function bareRow(
  { groupId: id, type = 'Classic', state = '' }: GroupListing,
  error: KafkaError | undefined,
): GroupRow {
  const failure = error === undefined ? null : toFailure(error);
  return { id, kind: type.toLowerCase(), state, members: null, topics: null, lag: null, failure };
}

/**
 * Finds the groups that consume a topic. Brokers have no index for this, so each group's offsets and
 * assignments are fetched.
 */
async function readersOf(admin: Admin, topic: string, all: readonly GroupListing[], signal: AbortSignal) {
  const readers = new Set<string>();
  const note = (id: string, partitions: Iterable<TopicPartition>) => {
    if ([...partitions].some((one) => one.topic === topic)) readers.add(id);
  };
  for (let at = 0; at < all.length; at += GROUPS_AT_ONCE) {
    const some = all.slice(at, at + GROUPS_AT_ONCE);
    const ids = (isMeant: (one: GroupListing) => boolean) =>
      some.filter(isMeant).map(({ groupId }) => groupId);
    const [committed, starts, groups] = await Promise.all([
      admin
        .listConsumerGroupOffsets(
          ids(({ type }) => type !== 'Share'),
          { signal },
        )
        .settled(),
      admin
        .listShareGroupOffsets(
          ids(({ type }) => type === 'Share'),
          { includeUnread: true, signal },
        )
        .settled(),
      describeGroups(
        admin,
        ids(({ state }) => state !== 'Empty'),
        signal,
      ),
    ]);
    for (const [id, offsets] of [...committed, ...starts])
      if (!(offsets instanceof KafkaError)) note(id, offsets.values());
    for (const [id, group] of groups)
      for (const { assignment } of unlessFailed(group)?.members ?? []) note(id, assignment);
  }
  return all.filter(({ groupId }) => readers.has(groupId));
}
