import { byText } from '../../base/text.ts';
import {
  decodeOffset,
  memberIdsPath,
  offsetPath,
  ownerPath,
} from '../../clients/kafka/zookeeper-based/znodes.ts';
import { withoutOldLeaders } from '../../console/api/lab-display.ts';
import type { LabGroup, LabOffset, LabPartition, LabWait } from '../../console/api/lab-picture.ts';
import type { GroupShard } from '../../kafka/coordinator/group/group-shard.ts';
import { groupMetadataTopic } from '../../wire/kafka/topic-name.ts';
import { textStart } from './omissions.ts';
import { leadershipOf, type Sources } from './partitions.ts';
import { waitsOfMembers, waitsOfPartition } from './waits.ts';

const MAX_EXAMINED_GROUPS = 200;
const MAX_GROUPS = 16;
const MAX_MEMBERS = 16;
const MAX_OWNER_BYTES = 256;

/** The groups that own or have committed one of the partitions. `before` are those of the last picture. */
export function readGroups(
  sources: Sources,
  partitions: readonly LabPartition[],
  before: readonly LabGroup[],
): LabGroup[] {
  const { nodes, tree, omissions } = sources;
  const known = new Map(
    before.filter(({ storage }) => storage === 'kafka').map((group) => [group.id, group]),
  );
  const shards = nodes.blueprint.layout.brokerIds.flatMap((id) => nodes.broker(id)?.groups?.shards ?? []);
  const ids = new Set([
    ...known.keys(),
    ...shards.flatMap((shard) => shard.list().map(({ groupId }) => groupId)),
  ]);
  const inKafka = omissions.first(MAX_EXAMINED_GROUPS, [...ids]).flatMap((id): LabGroup[] => {
    const [shard, last] = [coordinatorOf(sources, id), known.get(id)];
    if (shard !== undefined) return [kafkaGroup(sources, shard, id, partitions)];
    if (last === undefined) return [];
    return [
      { ...last, state: 'noCoordinator', waits: [{ cause: 'coordinator' }, ...waitsOfOffsets(sources, id)] },
    ];
  });
  const inZooKeeper = omissions
    .first(MAX_EXAMINED_GROUPS, tree.get('/consumers')?.childNames() ?? [])
    .map((id) => zooKeeperGroup(sources, id, partitions));
  const groups = [...inKafka, ...inZooKeeper]
    .filter(({ offsets }) => offsets.length > 0)
    .sort((a, b) => byText(a.id, b.id));
  return omissions
    .first(MAX_GROUPS, groups)
    .map((group) => ({ ...group, members: omissions.first(MAX_MEMBERS, group.members.toSorted(byText)) }));
}

/** An isolated broker keeps its groups after another has taken them over, so ZooKeeper decides. */
function coordinatorOf(sources: Sources, group: string): GroupShard | undefined {
  for (const id of sources.nodes.blueprint.layout.brokerIds) {
    const groups = sources.nodes.broker(id)?.groups;
    const shard = groups?.shardOf(group);
    if (
      groups &&
      shard &&
      leadershipOf(sources, groupMetadataTopic, groups.partitionFor(group)).leader === id
    )
      return shard;
  }
  return undefined;
}

/** The waits of the group's partition of `__consumer_offsets`. Only a running broker knows which one that is. */
function waitsOfOffsets(sources: Sources, group: string): LabWait[] {
  const [partition] = sources.brokers.flatMap(
    ({ id }) => sources.nodes.broker(id)?.groups?.partitionFor(group) ?? [],
  );
  if (partition === undefined) return [];
  const topic = groupMetadataTopic;
  return withoutOldLeaders(
    waitsOfPartition(sources, { topic, partition, ...leadershipOf(sources, topic, partition) }),
  );
}

function isUsed({ owner, committed }: LabOffset): boolean {
  return owner !== null || committed !== null;
}

function kafkaGroup(
  sources: Sources,
  shard: GroupShard,
  id: string,
  partitions: readonly LabPartition[],
): LabGroup {
  const members = shard.rebalances.assignmentsOf(id)() ?? [];
  // Outside clients often share a client id.
  const nameOf = ({ clientId, memberId }: { clientId: string; memberId: string }): string =>
    clientId !== '' && !members.some((each) => each.clientId === clientId && each.memberId !== memberId)
      ? clientId
      : `${clientId}…${memberId.slice(-4)}`;
  const names = members.map(nameOf);
  const offsets = partitions.map(({ topic, partition }) => {
    const index = members.findIndex(({ assignment }) =>
      assignment.some((each) => each.topic === topic && each.partitions.includes(partition)),
    );
    const { topics } = shard.offsets.fetch(id, [{ topic, partitions: [partition] }], false, undefined);
    const offset = Number(topics[0]?.partitions[0]?.offset ?? -1);
    return { topic, partition, owner: names[index] ?? null, committed: offset < 0 ? null : offset };
  });
  const state = shard.rebalances.isOpen(id) ? 'rebalancing' : 'stable';
  const ofOffsets = waitsOfOffsets(sources, id);
  const waits: LabWait[] =
    ofOffsets.length > 0
      ? [{ cause: 'coordinator' }, ...ofOffsets]
      : sources.omissions.first(MAX_MEMBERS, waitsOfMembers(sources, shard, id, nameOf));
  return { id, storage: 'kafka', state, waits, members: names, offsets: offsets.filter(isUsed) };
}

function zooKeeperGroup(
  { tree, omissions, ensembleWaits: waits }: Sources,
  id: string,
  partitions: readonly LabPartition[],
): LabGroup {
  const offsets = partitions.map(({ topic, partition }) => {
    const stream = tree.get(ownerPath(id, topic, partition))?.data;
    const path = offsetPath(id, topic, partition);
    const node = tree.get(path);
    const committed = (node && omissions.attempt(() => decodeOffset(path, node.data))) ?? null;
    // The znode holds the member's id and the number of its stream.
    const owner = stream ? textStart(stream, MAX_OWNER_BYTES).replace(/-\d+$/, '') : null;
    return { topic, partition, owner, committed };
  });
  const members = tree.get(memberIdsPath(id))?.childNames() ?? [];
  return { id, storage: 'zookeeper', state: 'stable', waits, members, offsets: offsets.filter(isUsed) };
}
