import { byText } from '../../../../base/text.ts';
import type { EventServer, PartitionState } from '../../../../events/event.ts';
import type { ReplayedCluster, ReplayedGroup } from '../../../../events/replay.ts';
import { isInternalTopic } from '../../../../wire/kafka/topic-name.ts';
import type { Taken } from '../../../api/call.ts';
import { holds, pageOf } from '../../../api/lists.ts';
import { countTroubles, TROUBLES, troublesOf, worstOf } from '../../../api/partition-health.ts';
import type { Picture, PictureBroker, PictureGroup, PictureKeeper } from '../../../api/picture.ts';
import type { timelineCalls } from '../../../api/timeline.ts';
import { pictureGroup } from '../picture/groups.ts';

type Selection = Taken<(typeof timelineCalls)['timeline.picture']>;

/** The picture of a replayed cluster. Offsets, zxids, addresses and settings are not in events, and are left empty. */
export function pastPicture(
  cluster: ReplayedCluster,
  servers: readonly EventServer[],
  { search, from, groupsFrom, withInternal }: Selection,
): Picture {
  const all = [...cluster.topics].flatMap(([topic, partitions]) =>
    Array.from(partitions.values(), (state) => ({ topic, ...state })),
  );
  const brokers = brokersIn(cluster, all);
  const up = new Set(brokers.filter(({ state }) => state === 'up').map(({ id }) => id));
  const rated = all.map((each) => {
    const trouble = worstOf(troublesOf({ ...each, leader: each.leader ?? -1 }, null, (id) => !up.has(id)));
    const isListed = (withInternal || !isInternalTopic(each.topic)) && holds(search, each.topic);
    return { ...each, trouble, isListed, rank: trouble ? TROUBLES.indexOf(trouble) : TROUBLES.length };
  });
  const listed = rated
    .filter(({ isListed }) => isListed)
    .sort((a, b) => a.rank - b.rank || byText(a.topic, b.topic) || a.partition - b.partition);
  const partitions = pageOf(listed, from);
  const groups = pageOf(
    [...cluster.groups].filter(([id]) => holds(search, id)).sort(([a], [b]) => byText(a, b)),
    groupsFrom,
  );
  return {
    keepers: keepersIn(cluster, servers),
    brokers,
    controllerId: cluster.controller,
    partitions: {
      ...partitions,
      rows: partitions.rows.map(({ topic, partition, leader, isr, replicas }) => ({
        topic,
        partition,
        leader,
        isr,
        replicas: replicas.map((broker) => ({ broker, end: null })),
        highWatermark: null,
        minIsr: null,
      })),
    },
    troubles: countTroubles(listed.map(({ trouble }) => trouble)),
    unlistedTroubles: rated.filter(({ isListed, trouble }) => !isListed && trouble !== undefined).length,
    groups: { ...groups, rows: groups.rows.map(([id, group]) => groupOf(id, group)) },
    failures: [],
  };
}

function keepersIn({ ensemble }: ReplayedCluster, servers: readonly EventServer[]): PictureKeeper[] {
  return [...ensemble]
    .sort(([a], [b]) => Math.abs(a) - Math.abs(b))
    .map(([id, role]) => ({
      id: id < 0 ? null : id,
      address: servers.find((each) => each.kind === 'zookeeper' && each.id === id)?.address ?? '',
      isReachable: role !== 'stopped',
      role: role === 'stopped' ? 'unknown' : role,
      zxid: null,
    }));
}

function brokersIn(
  { brokers, stoppedBrokers }: ReplayedCluster,
  partitions: readonly PartitionState[],
): PictureBroker[] {
  const ids = new Set([...brokers.keys(), ...partitions.flatMap(({ replicas }) => replicas)]);
  return [...ids]
    .sort((a, b) => a - b)
    .map((id) => {
      // If the event of its registration is missing, only an ISR shows that a broker is registered.
      const isRegistered = brokers.has(id)
        ? brokers.get(id) !== 'lost'
        : partitions.some(({ leader, isr }) => leader !== null && isr.includes(id));
      return {
        id,
        address: null,
        rack: null,
        state: !isRegistered ? 'offline' : stoppedBrokers.has(id) ? 'unreachable' : 'up',
        leaders: partitions.filter(({ leader }) => leader === id).length,
        replicas: partitions.filter(({ replicas }) => replicas.includes(id)).length,
      };
    });
}

function groupOf(id: string, { rebalancing, members }: ReplayedGroup): PictureGroup {
  const state = rebalancing ? 'Rebalancing' : members.length === 0 ? 'Empty' : 'Stable';
  const assigned = members.map((member) => ({
    ...member,
    assignment: member.assignment.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    ),
  }));
  return pictureGroup({ groupId: id, state, members: assigned }, null);
}
